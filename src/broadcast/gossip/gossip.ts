/**
 * Anti-entropy with version vectors, after Scuttlebutt (van Renesse et al., "Efficient
 * Reconciliation and Flow Control for Anti-Entropy Protocols", 2008).
 *
 * Each node appends its clients' values to a log, and every log is replicated to all nodes. A
 * node's version vector lists how many values of each log the node has.
 *
 * Nodes exchange one type of message, `push`. New values travel in a kind of push called a delta.
 * A delta is never retransmitted. If a peer reports values that this node lacks, or if an
 * acknowledgement is overdue, the two nodes sync: they exchange version vectors, and each sends
 * what the other is missing. Only sync requests are retried. Timeouts are counted in ticks of a
 * periodic timer, and each tick lasts one retransmission timeout.
 *
 * This file is the mechanism. Which peers get deltas, and when, is decided by a `GossipPolicy`: see
 * strategies/tree.ts and strategies/direct.ts.
 */

import { malformed } from "../../node/errors.ts";
import { type Message } from "../../node/message.ts";
import { type Node } from "../../node/node.ts";
import { type StrategyContext } from "../strategy.ts";
import {
  ACK_TIMEOUT_TICKS,
  BACKOFF_DIVISOR,
  DEAD_TICKS,
  EAGER_RETRY_TICKS,
  INITIAL_RTT_MS,
  MAX_BACKOFF_MS,
  MAX_PUSH_CHARS,
  MAX_SYNC_REQUEST_CHARS,
  MAX_TICK_MS,
  MIN_RTT_SAMPLES,
  MIN_TICK_MS,
  STALL_THRESHOLD_MS,
  SUSPECT_TICKS,
} from "./config.ts";
import { type Log, LogStore } from "./logs.ts";
import { Peer } from "./peer.ts";
import { RttEstimator } from "./rtt-estimator.ts";
import {
  decodePush,
  encodePush,
  type LogSegment,
  PROTOCOL_VERSION,
  type PushHeader,
  type PushKind,
} from "./wire.ts";

export interface GossipPolicy {
  /** True if deltas include values from other nodes, and not just from this node's own clients. */
  readonly relays: boolean;
  /** How long a peer may delay an acknowledgement in order to piggyback it on a delta. */
  readonly ackDelayMs: number;
  /**
   * Returns the root of this node's spanning tree, to be advertised in every push. Returns
   * undefined if peers must not adopt this node as their parent.
   */
  advertisedRoot?(): string | undefined;
  /** Called after new values were stored. `source` is undefined if they came from a client. */
  onNewValues(source?: Peer): void;
  /** Called when a sync response arrives, which proves that the link works in both directions. */
  onSynced(peer: Peer): void;
  onTick(): void;
}

export class Gossip {
  /**
   * The round-trip time estimate. One estimate covers all peers, so that even a rarely contacted
   * peer gets a sensible timeout.
   */
  readonly rtt: RttEstimator = new RttEstimator(INITIAL_RTT_MS);
  readonly peers: Map<string, Peer> = new Map();
  readonly #node: Node;
  readonly #policy: GossipPolicy;
  readonly #store: LogStore;
  #nextTickMs = Infinity;

  constructor(context: StrategyContext, policy: GossipPolicy) {
    this.#node = context.node;
    this.#policy = policy;
    this.#store = new LogStore(context);
    context.ignoreTopology();
    context.onValue((value, isNew) => {
      if (!isNew) return;
      this.#store.appendLocal(value);
      policy.onNewValues();
    });
    this.#node.on("push", (message) => this.#receive(message));
    this.#node.onUp(() => this.#tick());
  }

  get logs(): readonly Log[] {
    return this.#store.logs;
  }

  /** Number of values in all logs. */
  get total(): number {
    return this.#store.total;
  }

  /** Returns the state for a peer, creating it on first use. */
  peer(name: string): Peer {
    let peer = this.peers.get(name);
    if (peer === undefined) {
      // When nodes relay values, every push reports how many values its sender has in total. A peer
      // that missed a delta therefore notices that it is behind. Without relaying, the reported
      // total is always 0. The delta's sender then has to detect the loss, so it requires
      // acknowledgements.
      const mustAck = !this.#policy.relays;
      peer = new Peer(name, mustAck, this.#node.now());
      this.peers.set(name, peer);
    }
    return peer;
  }

  // Sending

  /** True if a delta to the peer would contain values. */
  hasValuesFor(peer: Peer): boolean {
    return this.#unsettledLogs(peer).some((log) => this.#hasUnsentValues(log, peer));
  }

  /** True if the peer is waiting for this node to acknowledge values. */
  hasAcksFor(peer: Peer): boolean {
    return this.#unsettledLogs(peer).some((log) => this.#needsAck(log, peer));
  }

  /**
   * Sends the peer any values and acknowledgements that are due to be sent to it. If there are
   * none, the empty delta serves as a heartbeat.
   */
  sendDelta(peer: Peer): void {
    this.#push(peer, "delta");
  }

  /** Starts a sync, or retries a pending one. The request resends unacknowledged values. */
  requestSync(peer: Peer): void {
    peer.syncWaitTicks ||= 1;
    peer.rewindToAcked();
    this.#push(peer, "syncRequest");
  }

  /** The logs that may have something due to the peer, however many finished logs there are. */
  #unsettledLogs(peer: Peer): Log[] {
    return this.#store.grownSince(peer.settledTotal);
  }

  /** The logs that a delta to the peer covers, in the same order as in a sync. */
  #dueLogs(peer: Peer): Log[] {
    return this.#unsettledLogs(peer)
      .filter((log) => this.#hasUnsentValues(log, peer) || this.#needsAck(log, peer))
      .toSorted((a, b) => a.position - b.position);
  }

  #hasUnsentValues(log: Log, peer: Peer): boolean {
    return peer.nextIndex(log) < log.length && (this.#policy.relays || log === this.#store.local);
  }

  /**
   * True if this node should acknowledge `log` to the peer. An acknowledgement reports the log's
   * current length. One is needed if the peer wants acknowledgements and already has the whole log,
   * and this node has not yet reported that length to the peer.
   */
  #needsAck(log: Log, peer: Peer): boolean {
    if (!peer.wantsAcks || (peer.sent.get(log) ?? 0) >= log.length) return false;
    return (peer.has.get(log) ?? 0) >= log.length;
  }

  #push(peer: Peer, kind: PushKind): void {
    const segments = this.#takeSegments(peer, kind);
    const now = this.#node.now();
    const body = encodePush(segments, {
      kind,
      total: this.#policy.relays ? this.total : 0,
      at: Math.round(now),
      echo: peer.clockOffsetMs === undefined ? undefined : Math.round(now + peer.clockOffsetMs),
      root: this.#policy.advertisedRoot?.(),
      ack: peer.mustAck,
    });
    peer.lastSentMs = now;
    this.#node.send(peer.name, body);
  }

  /** Encodes the segments for the next push to a peer, and records them as sent. */
  #takeSegments(peer: Peer, kind: PushKind): string[] {
    const segments: string[] = [];
    let budget = kind === "syncRequest" ? MAX_SYNC_REQUEST_CHARS : MAX_PUSH_CHARS;
    for (const log of kind === "delta" ? this.#dueLogs(peer) : this.logs) {
      if (log.length === 0) continue;
      const first = peer.nextIndex(log);
      const segment = first < log.length ? log.encodeFrom(first) : undefined;
      const fits = segment !== undefined && segment.json.length <= budget;
      if (fits) {
        segments.push(segment.json);
        budget -= segment.json.length;
      }
      // Report the log's full length even if some of its values did not fit. The peer then sees
      // that it is behind, and starts a sync to get the remaining values.
      if (!fits || segment.end < log.length) segments.push(log.encodeLength());
      peer.recordSent(log, segment !== undefined);
    }
    peer.settledTotal = this.total;
    return segments;
  }

  // Receiving

  #receive({ src, body }: Message): void {
    if (!this.#node.isOther(src)) throw malformed("push is only accepted from other nodes");
    const peer = this.peer(src);
    if (body["v"] !== PROTOCOL_VERSION) {
      this.#onVersionMismatch(peer);
      return;
    }
    const push = decodePush(body, this.#node);
    this.#onHeader(peer, push);
    switch (push.kind) {
      case "delta":
        this.#onDelta(peer, push.segments);
        break;
      case "syncRequest":
        this.#onSyncRequest(peer, push.segments);
        break;
      case "syncResponse":
        this.#onSyncResponse(peer, push.segments);
        break;
    }
  }

  #onVersionMismatch(peer: Peer): void {
    if (peer.isIncompatible) return;
    peer.isIncompatible = true;
    this.#node.log(
      "warn",
      `Ignoring ${peer.name}: it uses a different protocol version. Run the same version of eddy on all nodes.`,
    );
  }

  #onHeader(peer: Peer, { at, echo, total, root, ack }: PushHeader): void {
    const now = this.#node.now();
    peer.lastReceivedMs = now;
    peer.clockOffsetMs = at - now;
    peer.total = total;
    peer.root = root;
    if (ack && !peer.wantsAcks) this.#unsettleAll(peer);
    peer.wantsAcks = ack;
    if (echo !== undefined) this.#sampleRtt(now, echo);
  }

  #sampleRtt(nowMs: number, echoMs: number): void {
    // If the next tick is long overdue, this process has stalled. The sample would then measure the
    // stall rather than the network.
    if (nowMs > this.#nextTickMs + STALL_THRESHOLD_MS) return;
    // An echoed timestamp that lies in the future came from the clock of an earlier incarnation of
    // this node, that is, from before a restart.
    if (echoMs > nowMs) return;
    this.rtt.addSample(Math.min(nowMs - echoMs, MAX_TICK_MS));
  }

  #onDelta(peer: Peer, segments: readonly LogSegment[]): void {
    if (this.#merge(peer, segments)) this.#policy.onNewValues(peer);
  }

  #onSyncRequest(peer: Peer, segments: readonly LogSegment[]): void {
    if (this.#reconcile(peer, segments)) this.#policy.onNewValues(peer);
    this.#push(peer, "syncResponse");
  }

  #onSyncResponse(peer: Peer, segments: readonly LogSegment[]): void {
    const hasNewValues = this.#reconcile(peer, segments);
    peer.syncWaitTicks = 0;
    this.#policy.onSynced(peer);
    if (hasNewValues) this.#policy.onNewValues(peer);
  }

  /**
   * Merges a peer's segments into this node's logs, and advances the version vector that is
   * recorded for the peer. Returns true if any log grew.
   */
  #merge(peer: Peer, segments: readonly LogSegment[]): boolean {
    let hasNewValues = false;
    for (const segment of segments) {
      const log = this.#store.logFor(segment);
      if (this.#store.merge(log, segment)) hasNewValues = true;
      peer.recordHas(log, segment.first + segment.values.length);
    }
    return hasNewValues;
  }

  /**
   * Like `#merge`, but for the segments of a sync, which carry the peer's complete version vector.
   * The recorded vector is replaced rather than advanced, because a peer that has restarted may
   * have fewer values than it reported before.
   */
  #reconcile(peer: Peer, segments: readonly LogSegment[]): boolean {
    peer.has.clear();
    const hasNewValues = this.#merge(peer, segments);
    peer.rewindToAcked(peer.sent.keys());
    this.#unsettleAll(peer);
    return hasNewValues;
  }

  #unsettleAll(peer: Peer): void {
    for (const log of this.logs) peer.unsettle(log);
  }

  // Timeouts and failure detection

  /**
   * True if the peer is suspected of having failed. Either the peer is presumed dead, or its sync
   * response is overdue and nothing has arrived from it for a whole tick.
   */
  isSuspect(peer: Peer): boolean {
    if (this.isDead(peer)) return true;
    return (
      peer.syncWaitTicks > SUSPECT_TICKS &&
      this.#node.now() - peer.lastReceivedMs >= this.#tickMs &&
      this.rtt.sampleCount >= MIN_RTT_SAMPLES
    );
  }

  /**
   * True if the peer is presumed dead. Sync requests may still be retried, and the peer counts as
   * alive again as soon as it responds.
   */
  isDead(peer: Peer): boolean {
    return peer.syncWaitTicks > DEAD_TICKS;
  }

  /**
   * Exponential backoff: true if a pending sync request should be retried on this tick.
   *
   * Every interval is a power of two, so a retry that is due on some tick under a longer interval
   * is also due on that tick under every shorter interval. When the interval changes, the gap
   * between two retries therefore never exceeds the longer of the two intervals.
   */
  isRetryDue({ syncWaitTicks }: Peer): boolean {
    if (syncWaitTicks <= EAGER_RETRY_TICKS) return true;
    const targetTicks = clamp(syncWaitTicks / BACKOFF_DIVISOR, 2, MAX_BACKOFF_MS / this.#tickMs);
    const intervalTicks = 2 ** Math.floor(Math.log2(targetTicks));
    return (syncWaitTicks - 1) % intervalTicks === 0;
  }

  get #tickMs(): number {
    return clamp(this.rtt.timeoutMs, MIN_TICK_MS, MAX_TICK_MS);
  }

  #tick(): void {
    const tickMs = this.#tickMs;
    this.#nextTickMs = this.#node.now() + tickMs;
    this.#node.after(tickMs, () => this.#tick());
    for (const peer of this.peers.values()) {
      if (peer.ackWaitTicks > 0) peer.ackWaitTicks++;
      if (peer.isSyncPending) peer.syncWaitTicks++;
      if (this.#isSyncDue(peer)) this.requestSync(peer);
    }
    this.#policy.onTick();
  }

  #isSyncDue(peer: Peer): boolean {
    const isAhead = peer.isAhead(this.total);
    if (peer.isSyncPending) {
      // Retry only if this node still needs to reach the peer. That is the case if the peer has
      // values that this node lacks, or if either node expects acknowledgements from the other.
      return (isAhead || peer.mustAck || peer.wantsAcks) && this.isRetryDue(peer);
    }
    const ackTimeoutTicks = ACK_TIMEOUT_TICKS + Math.ceil(this.#policy.ackDelayMs / this.#tickMs);
    return isAhead || peer.ackWaitTicks > ackTimeoutTicks;
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}
