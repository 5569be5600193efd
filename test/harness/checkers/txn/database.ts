/**
 * A toy database that runs random transactions at a given isolation level and records the history.
 * A write locks its key until the transaction ends. Any other transaction that tries to write a
 * locked key aborts. The levels differ in what a read sees:
 *
 * - read uncommitted: all writes, including those that are rolled back later;
 * - read committed: the latest committed writes;
 * - snapshot isolation: the writes committed before the transaction began (first committer wins);
 * - strict serializable: the transaction runs atomically between its invocation and completion.
 *
 * At every level, a transaction sees its own writes.
 */

import { Keyword, type Edn } from "../../../../src/harness/history/edn.ts";
import { type Operation } from "../../../../src/harness/history/history.ts";
import { type Random } from "../../../../src/harness/run/random.ts";

export const LEVELS = [
  "read-uncommitted",
  "read-committed",
  "snapshot-isolation",
  "strict-serializable",
] as const;

export type Level = (typeof LEVELS)[number];

export interface DatabaseOptions {
  readonly level: Level;
  /** The kind of write: "append" adds to a list, and "w" overwrites a register. */
  readonly write: "append" | "w";
  readonly transactionCount: number;
  readonly processCount: number;
  readonly keyCount: number;
  /** If true, some replies are lost, which makes their transactions indeterminate. */
  readonly losesReplies: boolean;
}

type MicroOp = readonly [f: string, key: number, value: number | undefined];

interface ActiveTransaction {
  readonly process: number;
  /** The transaction's micro-operations, which are its individual reads and writes. */
  readonly mops: readonly MicroOp[];
  /** One result for each micro-operation that has been executed so far. */
  readonly results: Edn[];
  readonly snapshot: ReadonlyMap<number, readonly number[]>;
  readonly ownWrites: Map<number, number[]>;
  status: "running" | "ok" | "fail";
}

export function generateHistory(random: Random, options: DatabaseOptions): Operation[] {
  return new Database(random, options).run();
}

class Database {
  readonly #random: Random;
  readonly #options: DatabaseOptions;
  /** The committed writes of each key, in commit order. */
  readonly #committed = new Map<number, readonly number[]>();
  readonly #locks = new Map<number, ActiveTransaction>();
  /** The last value generated for a write to each key. */
  readonly #lastValues = new Map<number, number>();
  readonly #operations: Operation[] = [];
  readonly #running: ActiveTransaction[] = [];

  constructor(random: Random, options: DatabaseOptions) {
    this.#random = random;
    this.#options = options;
  }

  run(): Operation[] {
    const { transactionCount, processCount } = this.#options;
    let started = 0;
    let nextProcess = processCount;
    const free = Array.from({ length: processCount }, (_, process) => process);
    while (started < transactionCount || this.#running.length > 0) {
      const process = free[0];
      if (started < transactionCount && process !== undefined && this.#random.chance(0.4)) {
        free.shift();
        started++;
        this.#begin(process);
      } else if (this.#running.length > 0) {
        const running = this.#random.pick(this.#running);
        this.#step(running);
        if (running.status === "running") continue;
        this.#running.splice(this.#running.indexOf(running), 1);
        // As in Jepsen, a process whose reply was lost is replaced by a new process.
        free.push(this.#reply(running) ? running.process : nextProcess++);
      }
    }
    return this.#operations;
  }

  #begin(process: number): void {
    const { keyCount, write } = this.#options;
    const mops = Array.from({ length: 1 + this.#random.below(4) }, () => {
      const key = this.#random.below(keyCount);
      if (this.#random.chance(0.5)) return ["r", key, undefined] as const;
      const value = (this.#lastValues.get(key) ?? 0) + 1;
      this.#lastValues.set(key, value);
      return [write, key, value] as const;
    });
    const snapshot = new Map(this.#committed);
    this.#running.push({
      process,
      mops,
      results: [],
      snapshot,
      ownWrites: new Map(),
      status: "running",
    });
    this.#record("invoke", process, mops.map(toEdn));
  }

  #step(running: ActiveTransaction): void {
    const mop = running.mops[running.results.length];
    if (mop === undefined) this.#commit(running);
    else this.#execute(running, mop);
    const isAtomic = this.#options.level === "strict-serializable";
    if (isAtomic && running.status === "running") this.#step(running);
  }

  #execute(running: ActiveTransaction, [f, key, value]: MicroOp): void {
    const ownWrites = running.ownWrites.get(key) ?? [];
    if (value === undefined) {
      const seen = [...this.#visibleTo(running, key), ...ownWrites];
      const isList = this.#options.write === "append";
      running.results.push([
        Keyword.of(f),
        key,
        seen.length === 0 ? null : isList ? seen : (seen.at(-1) ?? null),
      ]);
      return;
    }
    const holder = this.#locks.get(key) ?? running;
    if (holder !== running) return this.#abort(running);
    this.#locks.set(key, running);
    running.ownWrites.set(key, [...ownWrites, value]);
    running.results.push([Keyword.of(f), key, value]);
  }

  #visibleTo(running: ActiveTransaction, key: number): readonly number[] {
    if (this.#options.level === "snapshot-isolation") return running.snapshot.get(key) ?? [];
    const committed = this.#committed.get(key) ?? [];
    const holder = this.#locks.get(key);
    const isDirty = this.#options.level === "read-uncommitted" && holder !== running;
    return isDirty ? [...committed, ...(holder?.ownWrites.get(key) ?? [])] : committed;
  }

  #commit(running: ActiveTransaction): void {
    const isStale = [...running.ownWrites.keys()].some(
      (key) => running.snapshot.get(key) !== this.#committed.get(key),
    );
    if (isStale && this.#options.level === "snapshot-isolation") return this.#abort(running);
    if (this.#random.chance(0.1)) return this.#abort(running);
    for (const [key, values] of running.ownWrites) {
      this.#committed.set(key, [...(this.#committed.get(key) ?? []), ...values]);
    }
    this.#end(running, "ok");
  }

  #abort(running: ActiveTransaction): void {
    this.#end(running, "fail");
  }

  #end(running: ActiveTransaction, status: "ok" | "fail"): void {
    running.status = status;
    for (const key of running.ownWrites.keys()) this.#locks.delete(key);
  }

  /**
   * Records the completion, and returns false if the reply was lost. A failed transaction's reply
   * is never lost if other transactions might have read the failed writes. Losing that reply would
   * make those writes indeterminate. The checker treats an indeterminate write as committed once
   * the write has been read, and so would report false anomalies.
   */
  #reply({ process, mops, results, status }: ActiveTransaction): boolean {
    const { level, losesReplies } = this.#options;
    const mayBeObserved = status === "fail" && level === "read-uncommitted";
    const isLost = losesReplies && !mayBeObserved && this.#random.chance(0.1);
    const isOk = status === "ok" && !isLost;
    const type = isLost ? "info" : status === "ok" ? "ok" : "fail";
    this.#record(type, process, isOk ? results : mops.map(toEdn));
    return !isLost;
  }

  #record(type: Operation["type"], process: number, value: Edn): void {
    const index = this.#operations.length;
    this.#operations.push({ index, timeNs: 1e6 * index, type, process, f: "txn", value });
  }
}

function toEdn([f, key, value]: MicroOp): Edn {
  return [Keyword.of(f), key, value ?? null];
}
