/**
 * Whether the operations on one register are linearizable: whether each can be given a moment
 * between its request and its answer so that, one after the other, they do what they answered.
 *
 * This is Wing and Gong's search with Lowe's memoization (G. Lowe, "Testing for linearizability",
 * 2017), just in time, as in knossos.linear. It goes through the history and keeps every
 * configuration that is possible so far: the value of the register, and which of the pending
 * operations have taken effect. An operation takes effect as late as possible: a search over the
 * pending ones is made only when one of them completes. Where no configuration is left, no order is.
 *
 * Four things keep the configurations few. A read that fits takes effect at once, since that
 * changes nothing. A write may take effect just before another one, where nobody sees it, so that
 * after a write the other pending ones are free: they have taken effect or not, as is needed later.
 * Among doubtful operations that do the same, the older takes effect first. And a configuration is
 * dropped if another one can do all that it can.
 *
 * With dozens of doubtful operations on a key there can still be too many. Then the search goes on with
 * the few that have used up the least. If these reach the end, there is an order. If not, nobody knows.
 */

import { distinct, keyOf, type Edn } from "../history/edn.ts";

export type RegisterCall =
  /** Null if nothing was there, or nobody knows what was read: Knossos lets that fit always. */
  | { readonly kind: "read"; readonly value: Edn }
  | { readonly kind: "write"; readonly value: Edn }
  | { readonly kind: "cas"; readonly from: Edn; readonly to: Edn };

/** An operation that has not failed. */
export interface RegisterOperation {
  readonly call: RegisterCall;
  /** The indices of request and answer in the history. */
  readonly invoked: number;
  /** Undefined if it is doubtful: it may take effect at any time after its request, or never. */
  readonly completed: number | undefined;
}

export type RegisterVerdict<Operation extends object = RegisterOperation> =
  | { readonly validity: true }
  | {
      readonly validity: false;
      /** The first operation at whose answer no order is left. It is a read or a cas. */
      readonly operation: Operation;
      /** What a read in its place could have returned. */
      readonly possible: readonly Edn[];
    }
  | {
      readonly validity: "unknown";
      /** The operation at whose answer no order was found, and how many were pending then. */
      readonly operation: Operation;
      readonly pendingCount: number;
    };

/**
 * How often two configurations may be compared before the search becomes narrow, and as often again
 * before it ends: some seconds in all. The limit is a count, not a time, so that a history always gets
 * the same verdict. Several keys share it.
 */
interface Comparisons {
  left: number;
}

const COMPARISONS_AT_MOST = 10_000_000;

export function newComparisons(): Comparisons {
  return { left: COMPARISONS_AT_MOST };
}

/** Configurations that a narrow search keeps, and how many it looks at before each answer. */
const NARROW = { kept: 30, searched: 600 } as const;

/** Judges the operations, in any order, on one register, which holds nil at first. */
export function judgeRegister<Operation extends RegisterOperation>(
  operations: readonly Operation[],
  comparisons: Comparisons = newComparisons(),
): RegisterVerdict<Operation> {
  const search = new Search(comparisons);
  const operation = search.run(operations);
  if (operation === undefined) return { validity: true };
  const { isNarrow, pendingCount } = search;
  if (isNarrow) return { validity: "unknown", operation, pendingCount };
  const named = operations.flatMap(({ call }) =>
    call.kind === "cas" ? [call.from, call.to] : [call.value],
  );
  const values = distinct([null, ...named]);
  const possible = values.filter((value) => couldRead(operations, operation, value));
  return { validity: false, operation, possible };
}

/** Whether there would be an order up to the answer of `failed` if that had read `value`. */
function couldRead(
  operations: readonly RegisterOperation[],
  failed: RegisterOperation,
  value: Edn,
): boolean {
  const end = failed.completed ?? Infinity;
  const past = operations
    .filter((operation) => operation !== failed && operation.invoked < end)
    .map((operation) =>
      operation.completed !== undefined && operation.completed > end
        ? { ...operation, completed: undefined }
        : operation,
    );
  // A read of nil fits always, so the register is asked by a cas that changes nothing.
  const call: RegisterCall = { kind: "cas", from: value, to: value };
  const search = new Search({ left: COMPARISONS_AT_MOST / 10 });
  return search.run([...past, { ...failed, call }]) === undefined || search.isNarrow;
}

/** An operation that may yet take effect, with the keys of its values. */
interface Pending {
  readonly operation: RegisterOperation;
  /** Its bit in a set of operations. */
  readonly bit: bigint;
  /** The value that it needs; undefined if it takes any. */
  readonly from: Key | undefined;
  /** The value that it leaves. */
  readonly to: Key;
  /** The bit of the doubtful operation that does the same and comes before it, else 0. */
  readonly twin: bigint;
}

/** By which values are compared. */
type Key = ReturnType<typeof keyOf>;

interface Configuration {
  /** What the register holds. */
  readonly value: Key;
  /** The pending operations that have taken effect. */
  readonly done: bigint;
  /** The pending writes that may count as done or not; they are not in `done`. */
  readonly free: bigint;
  /** How many doubtful operations are done. */
  readonly usedCount: number;
}

class Search {
  readonly #comparisons: Comparisons;
  readonly #pending = new Map<RegisterOperation, Pending>();
  readonly #freeBits: bigint[] = [];
  /** The pending operations that are doubtful, and the writes that are not. */
  #doubtful = 0n;
  #writes = 0n;
  /** The pending reads of each value. */
  readonly #reads = new Map<Key, bigint>();
  #configurations: readonly Configuration[] = [
    { value: keyOf(null), done: 0n, free: 0n, usedCount: 0 },
  ];

  constructor(comparisons: Comparisons) {
    this.#comparisons = comparisons;
  }

  /** Whether there were too many configurations to keep them all. */
  get isNarrow(): boolean {
    return this.#comparisons.left <= 0;
  }

  get pendingCount(): number {
    return this.#pending.size;
  }

  /** Returns the first operation at whose answer no configuration is left, or the search is given up. */
  run<Operation extends RegisterOperation>(
    operations: readonly Operation[],
  ): Operation | undefined {
    // A read of nil, or one without an answer, fits in any order.
    const telling = operations.filter(
      ({ call, completed }) =>
        call.kind !== "read" || (call.value !== null && completed !== undefined),
    );
    const events = telling.flatMap((operation) =>
      [operation.invoked, operation.completed ?? []].flat().map((index) => ({ index, operation })),
    );
    for (const { index, operation } of events.toSorted((one, other) => one.index - other.index)) {
      if (index === operation.invoked) this.#invoke(operation);
      else if (!this.#complete(operation)) return operation;
    }
    return undefined;
  }

  #invoke(operation: RegisterOperation): void {
    const { call, completed } = operation;
    const needed = call.kind === "read" ? call.value : call.kind === "cas" ? call.from : undefined;
    const from = needed === undefined ? undefined : keyOf(needed);
    const to = keyOf(call.kind === "cas" ? call.to : call.value);
    const bit = this.#freeBits.pop() ?? 1n << BigInt(this.#pending.size);
    let twin = 0n;
    if (completed === undefined) {
      const isTwin = (other: Pending): boolean =>
        (other.bit & this.#doubtful) !== 0n && other.from === from && other.to === to;
      twin = [...this.#pending.values()].findLast(isTwin)?.bit ?? 0n;
      this.#doubtful |= bit;
    } else if (from === undefined) this.#writes |= bit;
    else if (from === to) this.#reads.set(from, (this.#reads.get(from) ?? 0n) | bit);
    this.#pending.set(operation, { operation, bit, from, to, twin });
  }

  /** Goes on to the answer of an operation, which must have taken effect by then. */
  #complete(operation: RegisterOperation): boolean {
    const completed = this.#pending.get(operation);
    if (completed === undefined)
      throw new Error("Cannot complete an operation that is not pending");
    if (this.isNarrow) {
      const byUse = this.#configurations.toSorted((one, other) => one.usedCount - other.usedCount);
      this.#configurations = byUse.slice(0, NARROW.kept);
    }
    this.#configurations = this.#after(completed.bit);
    const isGivenUp = this.#comparisons.left < -COMPARISONS_AT_MOST;
    if (isGivenUp || this.#configurations.length === 0) return false;
    this.#forget(completed);
    return true;
  }

  /** The configurations in which the operation with this bit has taken effect. */
  #after(bit: bigint): readonly Configuration[] {
    const searched: Groups = new Map();
    const left: Groups = new Map();
    // Configurations that used up few operations come first: only they can make others needless.
    const byUsedCount: Configuration[][] = [];
    for (const configuration of this.#configurations) {
      const { free } = configuration;
      if ((free & bit) !== 0n) this.#add(left, { ...configuration, free: free & ~bit });
      this.#put(byUsedCount, configuration);
    }
    let count = 0;
    for (let usedCount = 0; usedCount < byUsedCount.length; usedCount++) {
      for (const configuration of byUsedCount[usedCount] ?? []) {
        const { done } = configuration;
        if ((done & bit) !== 0n) {
          this.#add(left, { ...configuration, done: done & ~bit });
        } else if (this.#add(searched, configuration)) {
          if (this.isNarrow && ++count > NARROW.searched) break;
          this.#expand(configuration, byUsedCount);
        }
      }
    }
    return [...left.values()].flat();
  }

  /** Puts what follows if one more pending operation takes effect. */
  #expand({ value, done, free, usedCount }: Configuration, byUsedCount: Configuration[][]): void {
    for (const { bit, from, to, twin } of this.#pending.values()) {
      if ((done & bit) !== 0n || (done & twin) !== twin) continue;
      if (from !== undefined && from !== value) continue;
      const freeNow = from === undefined ? this.#writes & ~done & ~bit : free;
      const isDoubtful = (this.#doubtful & bit) !== 0n;
      if (isDoubtful && to === value && free === freeNow) continue;
      const after = { value: to, done: done | bit, free: freeNow };
      this.#put(byUsedCount, { ...after, usedCount: usedCount + (isDoubtful ? 1 : 0) });
    }
  }

  /** Pending reads of its value have taken effect. */
  #put(byUsedCount: Configuration[][], configuration: Configuration): void {
    const { value, done, usedCount } = configuration;
    const reads = this.#reads.get(value) ?? 0n;
    (byUsedCount[usedCount] ??= []).push({ ...configuration, done: done | reads });
  }

  #forget({ operation, bit, from, to }: Pending): void {
    this.#pending.delete(operation);
    this.#freeBits.push(bit);
    this.#writes &= ~bit;
    if (from === to) this.#reads.set(to, (this.#reads.get(to) ?? 0n) & ~bit);
  }

  /** Adds a configuration, but for one that can do no more than another. Returns whether it did. */
  #add(groups: Groups, configuration: Configuration): boolean {
    const { value, done } = configuration;
    const key = `${value} ${done & ~this.#writes & ~this.#doubtful}`;
    const group = groups.get(key) ?? [];
    this.#comparisons.left -= group.length + 1;
    if (group.some((known) => this.#canDoAll(known, configuration))) return false;
    groups.set(key, [
      ...group.filter((known) => !this.#canDoAll(configuration, known)),
      configuration,
    ]);
    return true;
  }

  /** Whether one can do all that another of its group can: of doubtful operations it has used no others. */
  #canDoAll(one: Configuration, other: Configuration): boolean {
    return (
      isWithin(one.done, other.done | one.free) &&
      isWithin(other.done, one.done | one.free | this.#doubtful) &&
      isWithin(other.free, one.free)
    );
  }
}

function isWithin(some: bigint, all: bigint): boolean {
  return (some | all) === all;
}

/**
 * By value, and by which reads and compare-and-sets are done: only where these are the same can one do
 * all that another can.
 */
type Groups = Map<string, Configuration[]>;
