/** One node's replica of a set of last-writer-wins registers. The txn-rw-register nodes use it. */

import { cluster } from "./runtime.ts";

export type MicroOperation = [kind: "r" | "w", key: number, value: number | null];

export interface Write {
  readonly key: number;
  readonly value: number | null;
  /** The transaction's Lamport timestamp. `origin` breaks ties. */
  readonly time: number;
  readonly origin: string;
}

export class Registers {
  readonly #latest = new Map<number, Write>();
  #clock = 0;

  /**
   * Runs a transaction atomically. Returns the transaction with its reads filled in, and a list of
   * its writes in order.
   */
  execute(operations: readonly MicroOperation[]): { txn: MicroOperation[]; writes: Write[] } {
    const time = ++this.#clock;
    const writes: Write[] = [];
    const txn = operations.map(([kind, key, value]): MicroOperation => {
      if (kind === "r") return [kind, key, this.#latest.get(key)?.value ?? null];
      const write = { key, value, time, origin: cluster.id };
      this.#latest.set(key, write);
      writes.push(write);
      return [kind, key, value];
    });
    return { txn, writes };
  }

  /**
   * Applies a peer's writes. If one transaction wrote a key twice, both writes have the same
   * timestamp, and the later one in `writes` wins.
   */
  merge(writes: readonly Write[]): void {
    for (const write of writes) {
      this.#clock = Math.max(this.#clock, write.time);
      const current = this.#latest.get(write.key);
      if (current === undefined || !isOlder(write, current)) this.#latest.set(write.key, write);
    }
  }

  snapshot(): Write[] {
    return [...this.#latest.values()];
  }
}

function isOlder(write: Write, other: Write): boolean {
  return write.time === other.time ? write.origin < other.origin : write.time < other.time;
}
