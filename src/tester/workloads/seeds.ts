/** Chooses seeds for challenges. With some seeds every partition is empty, so the run tests no faults. */

import { willPartition } from "../run/faults/nemesis.ts";
import { type TestOptions } from "./test-options.ts";

/** Bounds the search, because some options never partition: a single node, for example. */
export const MAX_SEED_ATTEMPTS = 100;

/** A shorter partition may end before it affects any request. */
const MIN_PARTITIONED_FRACTION = 0.1;

/** True if the nemesis cuts any link with these options and their seed. */
export function partitionsNetwork(options: TestOptions): boolean {
  return willPartition(options, options.timeLimitSeconds * 1000, 0);
}

/** Searches upwards from `options.seed` for a seed that partitions the network for a tenth of the test. */
export function findPartitioningSeed(options: TestOptions): number | undefined {
  const endMs = options.timeLimitSeconds * 1000;
  for (let attempt = 0; attempt < MAX_SEED_ATTEMPTS; attempt++) {
    const seed = options.seed + attempt;
    if (!Number.isSafeInteger(seed)) break;
    if (willPartition({ ...options, seed }, endMs, endMs * MIN_PARTITIONED_FRACTION)) return seed;
  }
  return undefined;
}
