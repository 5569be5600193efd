/**
 * Gossip over a self-healing spanning tree. Each value is sent up to the root immediately. The root
 * collects values during a batching window and sends them down in batches, so a few messages carry
 * many values.
 *
 * There is no election. Every node derives the same tree from the sorted node IDs, and that tree
 * gives each node a preferred parent. Each node also advertises the root of its current tree. While
 * a node cannot reach its preferred parent, the node adopts a substitute parent: the peer whose
 * advertised root has the lowest ID. A node that finds no substitute becomes a root itself.
 *
 * This strategy uses deltas, which carry new values, and syncs, which repair losses and test
 * whether a peer is alive. Both are sent as `push` messages. See gossip/gossip.ts for details.
 */

import { compareNames } from "../../node/names.ts";
import { type Node } from "../../node/node.ts";
import { type Timer } from "../../node/timers.ts";
import {
  HEARTBEAT_MS,
  LARGE_CLUSTER_FANOUT,
  MAX_STAR_NODES,
  MAX_WINDOW_MS,
  PARENT_TIMEOUT_MS,
  ROOT_CANDIDATES,
  TAIL_LOSS_PROBE_MS,
  WINDOW_RTT_FACTOR,
  WINDOW_SLACK_MS,
} from "../gossip/config.ts";
import { Gossip, type GossipPolicy } from "../gossip/gossip.ts";
import { type Peer } from "../gossip/peer.ts";
import { RttEstimator } from "../gossip/rtt-estimator.ts";
import { type StrategyContext } from "../strategy.ts";

export interface TreeOptions {
  /** Batching window for parent-to-child gossip. Defaults to about one round-trip time (RTT). */
  readonly flushMs?: number | undefined;
  /** Children per node. The default depends on the size of the cluster. */
  readonly fanout?: number | undefined;
}

/** Starts the strategy. Returns the protocol state, for tests that inspect it. */
export function tree(context: StrategyContext, options: TreeOptions = {}): Gossip {
  return new Tree(context, options).gossip;
}

class Tree implements GossipPolicy {
  readonly relays = true;
  readonly ackDelayMs: number;
  readonly gossip: Gossip;
  readonly #node: Node;
  readonly #sortedIds: readonly string[];

  /** The parent in the tree of sorted IDs. Undefined for the node with the lowest ID. */
  readonly #preferredParent: Peer | undefined;
  /** Undefined while this node is a root. */
  #parent: Peer | undefined;

  /** The configured batching window, if any. */
  readonly #flushMs: number | undefined;
  /** Fires at the end of the batching window. Undefined while no window is open. */
  #flushTimer: Timer | undefined;
  #lastFlushMs = -Infinity;

  /**
   * Estimates the interval between the parent's batches, so that this node notices when the batches
   * stop. It reuses RttEstimator, with those intervals as the samples instead of RTTs.
   */
  readonly #batchInterval = new RttEstimator(0);
  #lastBatchMs: number;
  #nextBatchDeadlineMs = Infinity;

  constructor(context: StrategyContext, { flushMs, fanout }: TreeOptions) {
    const { node } = context;
    this.#node = node;
    this.#flushMs = flushMs;
    this.ackDelayMs = flushMs ?? 0;
    this.gossip = new Gossip(context, this);
    this.#lastBatchMs = node.now();

    // The sorted IDs form a tree in the same way as an array-backed heap, with `width` children per
    // node.
    const ids = node.nodeIds.toSorted(compareNames);
    const index = ids.indexOf(node.id);
    const width = fanout ?? (ids.length <= MAX_STAR_NODES ? ids.length : LARGE_CLUSTER_FANOUT);
    const parentId = ids[Math.floor((index - 1) / width)];
    const childIds = ids.slice(index * width + 1, (index + 1) * width + 1);

    this.#sortedIds = ids;
    this.#preferredParent = parentId === undefined ? undefined : this.gossip.peer(parentId);
    this.#setParent(this.#preferredParent);
    const children = childIds.map((id) => this.gossip.peer(id));
    // A peer counts as a child if it wants acknowledgements (see `isChild`).
    for (const child of children) child.wantsAcks = true;

    // An initial sync measures the RTT, and lets a restarted node catch up.
    node.onUp(() => {
      const peer = this.#parent ?? children[0];
      if (peer !== undefined) this.gossip.requestSync(peer);
    });
  }

  // Dissemination

  onNewValues(source?: Peer): void {
    const parent = this.#parent;
    if (parent !== undefined && source === parent) {
      this.#onParentBatch();
      return;
    }
    if (parent !== undefined && this.gossip.hasValuesFor(parent)) this.gossip.sendDelta(parent);
    this.#flushTimer ??= this.#node.after(this.#flushDelayMs(), () => this.#flush());
  }

  /**
   * Forwards the parent's batch at once. On its way down, a value therefore waits for a batching
   * window only at the root, rather than at every level.
   */
  #onParentBatch(): void {
    const now = this.#node.now();
    this.#batchInterval.addSample(Math.min(now - this.#lastBatchMs, PARENT_TIMEOUT_MS));
    this.#lastBatchMs = now;
    this.#nextBatchDeadlineMs = now + this.#batchInterval.timeoutMs;
    this.#flush();
  }

  #flushDelayMs(): number {
    const adaptiveMs = WINDOW_RTT_FACTOR * this.gossip.rtt.smoothedMs + WINDOW_SLACK_MS;
    const windowMs = this.#flushMs ?? Math.min(adaptiveMs, MAX_WINDOW_MS);
    // After an idle period, send at once. Waiting would gain little, because more values are
    // unlikely to arrive within the window.
    const wasIdle = this.#node.now() - this.#lastFlushMs > 2 * windowMs;
    if (wasIdle) return 0;
    // A node that has a parent normally flushes when the parent's next batch arrives. The node's
    // own timer is only a fallback, so it is set to two windows to let the batch arrive first.
    return this.#parent === undefined ? windowMs : 2 * windowMs;
  }

  /** Closes the batching window, and sends each live child the values that it lacks. */
  #flush(): void {
    const { gossip } = this;
    this.#flushTimer?.cancel();
    this.#flushTimer = undefined;
    this.#lastFlushMs = this.#node.now();
    for (const peer of gossip.peers.values()) {
      if (isChild(peer) && !gossip.isDead(peer) && gossip.hasValuesFor(peer))
        gossip.sendDelta(peer);
    }
  }

  // Tree maintenance

  /**
   * Returns the root of this node's tree, or undefined if this node has a substitute parent. A node
   * that advertises no root is never adopted as a substitute, which keeps the tree free of cycles.
   */
  advertisedRoot(): string | undefined {
    if (this.#parent === undefined) return this.#node.id;
    return this.#parent === this.#preferredParent ? this.#parent.root : undefined;
  }

  onSynced(peer: Peer): void {
    if (this.#isBetterParent(peer)) {
      this.#setParent(peer);
      // Send a delta even if it is empty, because the delta's `ack` flag tells the peer that this
      // node is now its child.
      this.gossip.sendDelta(peer);
    } else if (this.gossip.hasValuesFor(peer)) {
      this.gossip.sendDelta(peer);
    }
  }

  onTick(): void {
    this.#checkParent();
    this.#probeLinks();
  }

  /**
   * Leaves a parent that has failed. While this node is not attached to its preferred parent, it
   * keeps trying to reach that parent. If the node has no parent, it also looks for a substitute.
   */
  #checkParent(): void {
    const preferred = this.#preferredParent;
    if (this.#parent !== undefined && this.#shouldLeave(this.#parent)) {
      this.#setParent(undefined);
      this.#searchForParent();
    }
    if (preferred === undefined || this.#parent === preferred) return;
    if (!preferred.isSyncPending) {
      this.gossip.requestSync(preferred);
    } else if (this.#parent === undefined && this.gossip.isRetryDue(preferred)) {
      this.#searchForParent();
    }
  }

  #shouldLeave(parent: Peer): boolean {
    const isRootless = parent !== this.#preferredParent && parent.root === undefined;
    return isRootless || this.gossip.isSuspect(parent);
  }

  /**
   * Sends a sync request to the first few nodes in ID order. In case they are all unreachable, also
   * sends one to a random node. `onSynced` then decides whether to adopt a node that responds.
   */
  #searchForParent(): void {
    const ids = this.#sortedIds;
    const randomId = ids[this.#node.random() % ids.length];
    const candidates = new Set([...ids.slice(0, ROOT_CANDIDATES), randomId]);
    for (const id of candidates) {
      if (id === undefined || id === this.#node.id || id === this.#preferredParent?.name) continue;
      const peer = this.gossip.peer(id);
      if (!isChild(peer)) this.gossip.requestSync(peer);
    }
  }

  #isBetterParent(peer: Peer): boolean {
    if (peer === this.#parent || this.#parent === this.#preferredParent) return false;
    if (peer === this.#preferredParent) return true;
    if (isChild(peer) || peer.root === undefined) return false;
    return compareNames(peer.root, this.#parent?.root ?? this.#node.id) < 0;
  }

  #setParent(parent: Peer | undefined): void {
    const previous = this.#parent;
    this.#parent = parent;
    if (parent !== undefined) parent.mustAck = true;
    // If the previous parent is the preferred one, leave its `mustAck` set. Sync requests to that
    // parent are then retried until the parent is reachable again.
    if (previous === undefined || previous === this.#preferredParent || previous === parent) return;
    // Otherwise the previous parent was a substitute. Send it a delta without the `ack` flag. The
    // substitute then no longer counts this node as a child, and stops sending batches to it.
    previous.mustAck = false;
    this.gossip.sendDelta(previous);
  }

  /** Syncs over tree links that may have lost a message, and sends heartbeats to idle children. */
  #probeLinks(): void {
    const now = this.#node.now();
    const isQuiet = now - this.#lastFlushMs > TAIL_LOSS_PROBE_MS;
    for (const peer of this.gossip.peers.values()) {
      const isParent = peer === this.#parent;
      if (peer.isSyncPending || !(isParent || isChild(peer))) continue;
      const mayHaveLostTail = isQuiet && peer.total < this.gossip.total;
      if (mayHaveLostTail || (isParent && this.#isOverdue(peer, now))) {
        this.gossip.requestSync(peer);
      } else if (!isParent && now - peer.lastSentMs > HEARTBEAT_MS) {
        this.gossip.sendDelta(peer);
      }
    }
  }

  /** True if the next batch or the next heartbeat from the parent is overdue. */
  #isOverdue(parent: Peer, nowMs: number): boolean {
    const deadlineMs = this.#nextBatchDeadlineMs;
    const missedBatch = nowMs > deadlineMs && parent.lastReceivedMs < deadlineMs;
    return missedBatch || nowMs - parent.lastReceivedMs > PARENT_TIMEOUT_MS;
  }
}

/**
 * True if the peer is a child of this node. There is no join message. Instead, a node declares
 * itself a child by setting the `ack` flag in the pushes that it sends to its parent.
 */
function isChild(peer: Peer): boolean {
  return peer.wantsAcks;
}
