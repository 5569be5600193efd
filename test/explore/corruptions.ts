/**
 * Corrupts a node's beliefs about a peer under the `tree` strategy, as a bug or a forged message
 * might. This is the only part of the schedule explorer that depends on protocol internals.
 */

import { type Gossip } from "../../src/broadcast/gossip/gossip.ts";

export type CorruptionKind = "sent" | "unsent" | "has" | "lacks";

interface Corruption {
  /**
   * Completes the sentence "The node now believes that the sender…". A corruption is applied when a
   * message arrives, and the sender of that message is the peer in question.
   */
  readonly text: string;
  readonly corrupt: (gossip: Gossip, peer: string) => void;
}

/** A log length far beyond that of any real log. */
const HUGE_LENGTH = 2 ** 40;

export const CORRUPTIONS: Readonly<Record<CorruptionKind, Corruption>> = {
  sent: {
    text: "was sent far more values than exist",
    corrupt: (gossip, peer) => fill(gossip, gossip.peer(peer).sent, HUGE_LENGTH),
  },
  unsent: {
    text: "was sent nothing",
    corrupt: (gossip, peer) => gossip.peer(peer).sent.clear(),
  },
  has: {
    text: "has far more values than exist",
    corrupt: (gossip, peer) => fill(gossip, gossip.peer(peer).has, HUGE_LENGTH),
  },
  lacks: {
    text: "has nothing",
    corrupt: (gossip, peer) => gossip.peer(peer).has.clear(),
  },
};

/** Sets the entry in `lengths` for each of the node's logs to `length`. */
function fill(gossip: Gossip, lengths: Map<unknown, number>, length: number): void {
  for (const log of gossip.logs) lengths.set(log, length);
}
