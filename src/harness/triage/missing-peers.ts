/** A node may have the base test's node names built in. It is not at fault if a run lacks some. */

import { type Trial } from "../pool/pool.ts";
import { type RunSpec } from "../spec.ts";
import { type TestOptions } from "../workloads/test-options.ts";
import { onNodes } from "./mild.ts";

export interface MissingPeer {
  readonly name: string;
  /** The first nodes of the base test, enough to include the peer. */
  readonly cluster: readonly string[];
}

/** Finds a peer that a node wrote to, and that only the base test has. */
export function findMissingPeer(
  { outcome }: Trial,
  { nodes }: TestOptions,
): MissingPeer | undefined {
  const index = Math.max(...outcome.violations.map(({ dest = "" }) => nodes.indexOf(dest)));
  const name = nodes[index];
  if (name === undefined) return undefined;
  // A run stops at its first missing peer, so round up to a power of two to take few steps.
  return { name, cluster: nodes.slice(0, 2 ** Math.ceil(Math.log2(index + 1))) };
}

/** Remembers the smallest cluster that is worth trying in one search or replay. */
export class ClusterFloor {
  /** The peer that last raised the floor. */
  peer: MissingPeer | undefined;
  readonly #base: TestOptions;

  constructor(base: TestOptions) {
    this.#base = base;
  }

  /** Returns true if the trial lacked a peer, and so has to be repeated with `fit`. */
  learnFrom(trial: Trial): boolean {
    const peer = findMissingPeer(trial, this.#base);
    if (peer === undefined) return false;
    if (!this.peer?.cluster.includes(peer.name)) this.peer = peer;
    return true;
  }

  /** Moves the run to a cluster with every peer that has been missed, unless it is on one. */
  fit(run: RunSpec): RunSpec {
    const needed = new Set(this.peer?.cluster);
    if (needed.isSubsetOf(new Set(run.nodes))) return run;
    return onNodes(run, this.#base.nodes.slice(0, Math.max(needed.size, run.nodes.length)));
  }
}
