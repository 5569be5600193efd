import { type Log } from "./logs.ts";

/** This node's view of a peer: the peer's replication progress and liveness. */
export class Peer {
  readonly name: string;

  /**
   * For each log, the length up to which values count as sent to the peer. A push may have been
   * lost, so the peer does not necessarily have all of those values.
   */
  readonly sent: Map<Log, number> = new Map();
  /** The peer's version vector: for each log, the number of values that the peer has reported. */
  readonly has: Map<Log, number> = new Map();
  /**
   * Invariant: a log whose `grewAtTotal` is at most this has neither values nor an acknowledgement
   * due to the peer, so a delta need not look at it. A push raises this to the node's total, and
   * `unsettle` lowers it.
   */
  settledTotal = 0;
  /**
   * The number of values in all of the peer's logs, as reported in the peer's last push. A peer
   * that does not relay other nodes' values always reports 0.
   */
  total = 0;
  /**
   * The root of the peer's spanning tree, as advertised in the peer's last push. Undefined if this
   * node must not adopt the peer as its parent.
   */
  root: string | undefined;

  /** True if this node expects the peer to acknowledge values. */
  mustAck: boolean;
  /** True if the peer expects this node to acknowledge values. */
  wantsAcks = false;
  /** Ticks spent waiting for an acknowledgement, counting the current one. 0 if none is pending. */
  ackWaitTicks = 0;
  /** Ticks spent waiting for a sync response, counting the current one. 0 if none is pending. */
  syncWaitTicks = 0;

  lastReceivedMs: number;
  lastSentMs: number;
  /** The timestamp of the peer's last push, minus the local time at which that push arrived. */
  clockOffsetMs: number | undefined;
  /** True once the peer has sent a push whose protocol version differs from this node's. */
  isIncompatible = false;

  /** Logs with values that were sent to the peer and not yet acknowledged. */
  readonly #unackedLogs = new Set<Log>();
  /**
   * Logs that may be longer at the peer than here, tracked so that `isAhead` need not scan every
   * log.
   */
  readonly #longerLogs = new Set<Log>();

  constructor(name: string, mustAck: boolean, nowMs: number) {
    this.name = name;
    this.mustAck = mustAck;
    this.lastReceivedMs = nowMs;
    this.lastSentMs = nowMs;
  }

  /** True while a sync request to the peer is unanswered. */
  get isSyncPending(): boolean {
    return this.syncWaitTicks > 0;
  }

  /**
   * Index of the next value in `log` to send. Values are skipped if the peer has them, or if they
   * have already been sent to the peer.
   */
  nextIndex(log: Log): number {
    return Math.max(this.sent.get(log) ?? 0, this.has.get(log) ?? 0);
  }

  /** Makes the next delta consider `log` even if it has not grown. Call this if it may be due. */
  unsettle(log: Log): void {
    if ((this.sent.get(log) ?? 0) >= log.length) return;
    this.settledTotal = Math.min(this.settledTotal, log.grewAtTotal - 1);
  }

  /** True if the peer has reported values that this node lacks. */
  isAhead(localTotal: number): boolean {
    if (this.total > localTotal) return true;
    for (const log of this.#longerLogs) {
      if ((this.has.get(log) ?? 0) > log.length) return true;
      this.#longerLogs.delete(log);
    }
    return false;
  }

  /**
   * Records that a push covered `log`. `hadValues` is false if the log had no values left to send,
   * so that the push only reported the log's length.
   */
  recordSent(log: Log, hadValues: boolean): void {
    this.sent.set(log, log.length);
    if (!hadValues || !this.mustAck) return;
    this.#unackedLogs.add(log);
    this.ackWaitTicks ||= 1;
  }

  /** Records that the peer has the first `length` values of `log`. They count as acknowledged. */
  recordHas(log: Log, length: number): void {
    if (length <= (this.has.get(log) ?? 0)) return;
    this.has.set(log, length);
    this.unsettle(log);
    if (length > log.length) this.#longerLogs.add(log);
    if (!this.#unackedLogs.has(log)) return;
    if (length >= (this.sent.get(log) ?? 0)) this.#unackedLogs.delete(log);
    // An acknowledgement shows that messages get through in both directions. So restart the wait
    // for any remaining acknowledgements, and stop waiting for a sync response.
    this.ackWaitTicks = this.#unackedLogs.size > 0 ? 1 : 0;
    this.syncWaitTicks = 0;
  }

  /**
   * Treats the unacknowledged values in `logs` as lost, so that the next push resends them. A value
   * that was in fact still in flight arrives twice, which is harmless.
   */
  rewindToAcked(logs: Iterable<Log> = this.#unackedLogs): void {
    for (const log of logs) this.sent.set(log, this.has.get(log) ?? 0);
    this.#unackedLogs.clear();
    this.ackWaitTicks = 0;
  }
}
