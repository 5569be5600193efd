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

/**
 * A run stops at its first missing peer, so a long list would take a run for each. A floor of at
 * least MIN_MULTIPLIED_SIZE therefore grows by this factor. A smaller one grows only as needed.
 */
const GROWTH_FACTOR = 3;
const MIN_MULTIPLIED_SIZE = 3;

/** Finds a peer that a node wrote to, and that only the base test has. */
export function findMissingPeer({ outcome }: Trial, { nodes }: TestOptions): string | undefined {
  return nodes.findLast((name) => outcome.violations.some(({ dest }) => dest === name));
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
    const name = findMissingPeer(trial, this.#base);
    if (name === undefined) return false;
    const { nodes } = this.#base;
    const size = this.peer?.cluster.length ?? 0;
    const needed = nodes.indexOf(name) + 1;
    const grown = Math.max(needed, size < MIN_MULTIPLIED_SIZE ? 0 : GROWTH_FACTOR * size);
    if (needed > size) this.peer = { name, cluster: nodes.slice(0, grown) };
    return true;
  }

  /** Moves the run to a cluster with every peer that has been missed, unless it is on one. */
  fit(run: RunSpec): RunSpec {
    const needed = new Set(this.peer?.cluster);
    if (needed.isSubsetOf(new Set(run.nodes))) return run;
    return onNodes(run, this.#base.nodes.slice(0, Math.max(needed.size, run.nodes.length)));
  }
}
