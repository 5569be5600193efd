import { type Log } from "./logs.ts";

/**
 * This node's view of a peer: the peer's replication progress and liveness. The two nodes exchange
 * `push` messages, and timeouts are counted in ticks of the gossip timer (see gossip.ts).
 */
export class Peer {
  readonly name: string;

  /**
   * The length of each log when it was last sent to the peer. The push may have been lost, so the
   * peer does not necessarily have these values.
   */
  readonly sent: Map<Log, number> = new Map();
  /** The peer's version vector: the length of each log that it has reported having. */
  readonly has: Map<Log, number> = new Map();
  /**
   * The number of values in all of the peer's logs, as reported in its last push. A peer that does
   * not relay other nodes' values always reports 0.
   */
  total = 0;
  /**
   * The tree root that the peer advertised in its last push. Undefined if the peer must not be
   * adopted as a parent.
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
  /** True once the peer has sent a push of another protocol version. */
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

  /** True if the peer has reported values that this node lacks. */
  isAhead(localTotal: number): boolean {
    if (this.total > localTotal) return true;
    for (const log of this.#longerLogs) {
      if ((this.has.get(log) ?? 0) > log.length) return true;
      this.#longerLogs.delete(log);
    }
    return false;
  }

  /** Records that a push carried values from `log`, or only the log's length. */
  recordSent(log: Log, hadValues: boolean): void {
    this.sent.set(log, log.length);
    if (!hadValues || !this.mustAck) return;
    this.#unackedLogs.add(log);
    this.ackWaitTicks ||= 1;
  }

  /** Records that the peer has the first `length` values of `log`, which also acknowledges them. */
  recordHas(log: Log, length: number): void {
    if (length <= (this.has.get(log) ?? 0)) return;
    this.has.set(log, length);
    if (length > log.length) this.#longerLogs.add(log);
    if (!this.#unackedLogs.has(log)) return;
    if (length >= (this.sent.get(log) ?? 0)) this.#unackedLogs.delete(log);
    // Progress shows that the link works in both directions, so both timeouts start over.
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
