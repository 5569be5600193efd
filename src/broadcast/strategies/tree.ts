/**
 * Values go up a tree at once, and down in batches, so that few messages carry many values. Nobody is
 * elected: the parent of a node is the one that the sorted names give it or, while that does not answer,
 * the one that leads to the earliest root.
 */

import { compareNames } from "../../node/names.ts";
import { Gossip } from "../gossip/gossip.ts";
import { type Peer } from "../gossip/peer.ts";
import { Usual } from "../gossip/usual.ts";
import { type Timer } from "../../node/timers.ts";
import { type Verbs } from "../strategy.ts";

/** Up to so many nodes the tree is a star: two hops to each node, and one node makes the batches. */
const STAR_NODES_AT_MOST = 64;
const FANOUT_BEYOND = 32;

/** Somebody waits for a value in a window. */
const WINDOW_AT_MOST_MS = 1000;

/** When there was no batch for so long, a parent asks whether its children got the last one. */
const QUIET_MS = 2000;

/** A parent tells each child something at least so often: a restarted node speaks only when it is spoken to. */
const HEARTBEAT_MS = 8000;

/** A parent that was not heard for so long is asked. */
const SILENT_MS = 10_000;

/** A node without a parent asks so many of the first names. */
const FIRST_NAMES = 4;

export interface TreeOptions {
  /** How long a node collects values before it sends them down; by default a round trip. */
  readonly flushMs?: number | undefined;
  /** Children of each node; the default depends on the number of nodes. */
  readonly fanout?: number | undefined;
}

export const tree = (verbs: Verbs, { flushMs, fanout }: TreeOptions = {}): Gossip => {
  const { node } = verbs;
  const plan = { relays: true, ackDelayMs: flushMs ?? 0, root, news, answered, tick };
  const gossip = new Gossip(verbs, plan);

  const names = node.nodeIds.toSorted(compareNames);
  const index = names.indexOf(node.id);
  const width = fanout ?? (names.length <= STAR_NODES_AT_MOST ? names.length : FANOUT_BEYOND);
  const preferredName = names[Math.floor((index - 1) / width)];
  const preferred = preferredName === undefined ? undefined : gossip.peer(preferredName);
  const firstChildren = names
    .slice(index * width + 1, (index + 1) * width + 1)
    .map((name) => gossip.peer(name));

  let parent: Peer | undefined;
  /** When the parent sent its last batch, and how long it usually takes to the next one. */
  let batchMs = node.now();
  const batchPause = new Usual(0);
  /** When the parent is asked if there is no further batch. */
  let batchDueMs = Infinity;
  /** It rings when the window closes; undefined while none is open. */
  let window: Timer | undefined;
  let flushedMs = -Infinity;

  for (const child of firstChildren) child.wantsAcks = true;
  follow(preferred);
  node.onUp(() => {
    const first = parent ?? firstChildren[0];
    if (first !== undefined) gossip.ask(first);
  });

  /** The preferred parent goes on being asked: so the end of a cut is noticed. */
  function follow(peer: Peer | undefined): void {
    const left = parent;
    if (peer !== undefined) peer.mustAck = true;
    parent = peer;
    if (left === undefined || left === preferred || left === peer) return;
    left.mustAck = false;
    // Else it would go on sending batches.
    gossip.tell(left);
  }

  /** News goes up at once, and down when a window closes. A batch of the parent closes it. */
  function news(source?: Peer): void {
    if (source !== undefined && source === parent) {
      const now = node.now();
      batchPause.add(Math.min(now - batchMs, SILENT_MS));
      batchMs = now;
      batchDueMs = now + batchPause.atMostMs;
      return flush();
    }
    if (parent !== undefined && gossip.hasNewsFor(parent)) gossip.tell(parent);
    if (window !== undefined) return;
    // A batch makes clients go on: what they say next is here a round trip later, and is let in.
    const roundTripMs = 1.04 * gossip.roundTrip.averageMs + 2;
    const windowMs = flushMs ?? Math.min(roundTripMs, WINDOW_AT_MOST_MS);
    const isIdle = node.now() - flushedMs > 2 * windowMs;
    window = node.after(isIdle ? 0 : parent === undefined ? windowMs : 2 * windowMs, flush);
  }

  function flush(): void {
    window?.cancel();
    window = undefined;
    flushedMs = node.now();
    for (const peer of gossip.peers.values()) {
      if (isChild(peer) && !gossip.seemsDead(peer) && gossip.hasNewsFor(peer)) gossip.tell(peer);
    }
  }

  /**
   * The root of the tree in which others may follow this node. There is none while it has another parent
   * than the names give it: so there are no circles.
   */
  function root(): string | undefined {
    if (parent === undefined) return node.id;
    return parent === preferred ? parent.root : undefined;
  }

  function isBetter(peer: Peer): boolean {
    if (peer === parent || parent === preferred) return false;
    if (peer === preferred) return true;
    if (isChild(peer) || peer.root === undefined) return false;
    return compareNames(peer.root, parent?.root ?? node.id) < 0;
  }

  /** Who answers may be a better parent, or lack something. */
  function answered(peer: Peer): void {
    if (isBetter(peer)) follow(peer);
    else if (!gossip.hasNewsFor(peer)) return;
    gossip.tell(peer);
  }

  function tick(): void {
    const now = node.now();
    const isAstray = parent !== preferred && parent?.root === undefined;
    if (parent !== undefined && (isAstray || gossip.isLate(parent))) {
      follow(undefined);
      search();
    }
    if (preferred !== undefined && parent !== preferred) {
      if (preferred.silentTicks === 0) gossip.ask(preferred);
      else if (parent === undefined && gossip.isRetryDue(preferred)) search();
    }
    const isQuiet = now - flushedMs > QUIET_MS;
    for (const peer of gossip.peers.values()) {
      if (peer.silentTicks > 0 || (peer !== parent && !isChild(peer))) continue;
      const isOverdue = now > batchDueMs && peer.heardMs < batchDueMs;
      const isSilent = peer === parent && (isOverdue || now - peer.heardMs > SILENT_MS);
      if (isSilent || (isQuiet && peer.total < gossip.logs.total)) gossip.ask(peer);
      else if (peer !== parent && now - peer.toldMs > HEARTBEAT_MS) gossip.tell(peer);
    }
  }

  /** Asks the first names and a random one: whoever has a root may be the parent. */
  function search(): void {
    const asked = new Set([...names.slice(0, FIRST_NAMES), names[node.random() % names.length]]);
    for (const name of asked) {
      if (name === undefined || name === node.id || name === preferredName) continue;
      const peer = gossip.peer(name);
      if (!isChild(peer)) gossip.ask(peer);
    }
  }

  return gossip;
};

/** Only children want acknowledgements. */
function isChild(peer: Peer): boolean {
  return peer.wantsAcks;
}
