/**
 * Generates the micro-operations (single reads and writes) of the kafka and transaction workloads,
 * as `wr-txns` in elle.txn does. Reads and writes are equally likely. Keys are chosen from a small
 * pool of active keys, with an exponential distribution. Writes to a key have the values 1, 2, 3,
 * …, and a key that reaches its write limit is replaced by a new key.
 */

import { type Random } from "../run/random.ts";
import { type KeyOptions } from "../run/runnable-workload.ts";

export interface MicroOp {
  readonly key: number;
  /** The value to write, or undefined for a read. */
  readonly value: number | undefined;
}

/** Returns a function that generates the next read or write on each call. */
export function makeMicroOpGenerator(
  random: Random,
  { keyCount, maxWritesPerKey }: KeyOptions,
): () => MicroOp {
  const keys = Array.from({ length: keyCount }, (_, key) => key);
  const writes = new Map<number, number>();
  return () => {
    for (;;) {
      const isWrite = random.chance(0.5);
      // Each key is twice as likely as the one before it.
      const index = Math.floor(Math.log2(random.float() * (2 ** keyCount - 1) + 1));
      const key = keys[index] ?? 0;
      if (!isWrite) return { key, value: undefined };
      const value = (writes.get(key) ?? 0) + 1;
      if (value <= maxWritesPerKey) {
        writes.set(key, value);
        return { key, value };
      }
      keys[index] = Math.max(...keys) + 1;
    }
  };
}
