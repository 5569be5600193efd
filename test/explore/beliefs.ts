/**
 * Corrupts what a `tree` node believes about a peer, as a bug or a forged message might. This is the only part of
 * the explorer that depends on protocol internals.
 */

import { type Gossip } from "../../src/broadcast/gossip/gossip.ts";

export type BeliefName = "sent" | "unsent" | "has" | "lacks";

interface Belief {
  /** Completes the sentence "The node now believes that the sender…". */
  readonly text: string;
  readonly err: (gossip: Gossip, about: string) => void;
}

const FAR = 2 ** 40;

export const BELIEFS: Readonly<Record<BeliefName, Belief>> = {
  sent: {
    text: "was sent far more values than exist",
    err: (gossip, about) => fill(gossip, gossip.peer(about).sent, FAR),
  },
  unsent: {
    text: "was sent nothing",
    err: (gossip, about) => gossip.peer(about).sent.clear(),
  },
  has: {
    text: "has far more values than exist",
    err: (gossip, about) => fill(gossip, gossip.peer(about).has, FAR),
  },
  lacks: {
    text: "has nothing",
    err: (gossip, about) => gossip.peer(about).has.clear(),
  },
};

function fill(gossip: Gossip, lengths: Map<unknown, number>, length: number): void {
  for (const log of gossip.logs) lengths.set(log, length);
}
