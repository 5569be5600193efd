/**
 * Chooses seeds for the challenges that inject partitions. With some seeds, no partition cuts any
 * network link, so the run would not test fault tolerance.
 */

import { willPartition } from "../run/faults/nemesis.ts";
import { type TestOptions } from "./test-options.ts";

/**
 * The maximum number of seeds to try. A limit is needed because with some options, such as a
 * cluster of one node, no seed partitions the network.
 */
export const MAX_SEED_ATTEMPTS = 100;

/**
 * The fraction of the test for which the network must be partitioned. A shorter partition may end
 * before it affects any request.
 */
const MIN_PARTITIONED_FRACTION = 0.1;

/** True if the nemesis cuts at least one link in a run with these options and `options.seed`. */
export function partitionsNetwork(options: TestOptions): boolean {
  return willPartition(options, options.timeLimitSeconds * 1000, 0);
}

/**
 * Searches upwards from `options.seed` for a seed that partitions the network for more than a tenth
 * of the test.
 */
export function findPartitioningSeed(options: TestOptions): number | undefined {
  const endMs = options.timeLimitSeconds * 1000;
  for (let attempt = 0; attempt < MAX_SEED_ATTEMPTS; attempt++) {
    const seed = options.seed + attempt;
    if (!Number.isSafeInteger(seed)) break;
    if (willPartition({ ...options, seed }, endMs, endMs * MIN_PARTITIONED_FRACTION)) return seed;
  }
  return undefined;
}

/**
 * Returns the seed of test number `index` in a series that starts with `first`, counting from 1.
 * The seeds are consecutive, unless each has to partition the network.
 */
export function nthSeed(first: TestOptions, index: number, mustPartition: boolean): number {
  if (!mustPartition || index === 1) return first.seed + index - 1;
  // Each test searches its own range of seeds, so that no two tests end up with the same seed.
  const seed = first.seed + (index - 1) * MAX_SEED_ATTEMPTS;
  return findPartitioningSeed({ ...first, seed }) ?? seed;
}
