/**
 * Compact storage for the reads of a set. Every read returns the whole set, so storing reads in full
 * takes memory quadratic in the length of the run. Instead, each value gets a small integer ID in
 * order of first appearance, and each read is stored as a delta from its node's previous read.
 */

import { EdnMap, SharedVector, Tagged, ednMap, itemsOf, keyOf, type Edn } from "./edn.ts";

/** The difference between a read and its node's previous read, in value IDs. */
interface Change {
  /** Values in this read but not in the previous one, in the order returned. */
  readonly added: Int32Array;
  /** Values in the previous read but not in this one. */
  readonly removed: Int32Array;
  /** True if the values were not returned in the order in which they first appeared on the node. */
  readonly isReordered: boolean;
  /** The number of occurrences of each duplicated value. */
  readonly repeats: ReadonlyMap<number, number>;
}

// Shared empty collections, to save allocations in the common case.
const NONE = new Int32Array(0);
const NO_REPEATS: ReadonlyMap<number, number> = new Map();

/** The state of one node as of its latest read. */
interface NodeReads {
  last: SetRead | undefined;
  /** The latest read's vector, if it has no duplicates and a later read may extend it. */
  shared: SharedVector | undefined;
  /** Per value ID, its order of appearance on this node, from 1; 0 if it is absent. */
  readonly ranks: number[];
  lastRank: number;
  shownCount: number;
}

export class ReadBook {
  readonly #values: Edn[] = [];
  readonly #numbers = new Map<number | string, number>();
  readonly #nodes = new Map<number | string, NodeReads>();
  /** IDs of the values whose add was invoked, but not yet confirmed by an ack or a read. */
  readonly #unproved = new Set<number>();
  /** Per value ID, the number of the last full scan, on any node, that contained it. */
  readonly #lastShown: number[] = [];
  #wholeReadCount = 0;

  get values(): readonly Edn[] {
    return this.#values;
  }

  valueOf(number: number): Edn {
    return this.#values[number] ?? null;
  }

  numberOf(value: Edn): number {
    const key = keyOf(value);
    let number = this.#numbers.get(key);
    if (number === undefined) {
      number = this.#values.push(value) - 1;
      this.#numbers.set(key, number);
    }
    return number;
  }

  /** Records the invocation or completion of an add. */
  noteAdd(type: string, value: Edn): void {
    const number = this.numberOf(value);
    if (type === "invoke") this.#unproved.add(number);
    else if (type === "ok") this.#unproved.delete(number);
  }

  /**
   * Records a read. `node` can be any key that identifies the node. Null counts as an empty list; for
   * any other value that is not a list, the result is undefined.
   */
  keep(node: number | string, value: Edn): SetRead | undefined {
    const reads = this.#readsOf(node);
    const change = this.#growthTo(value, reads) ?? this.#changeTo(value, reads);
    return change && this.#take(change, value, reads);
  }

  /** Records a read whose delta is already known. */
  restore(node: number | string, change: Change): SetRead {
    return this.#take(change, null, this.#readsOf(node));
  }

  #readsOf(node: number | string): NodeReads {
    return this.#nodes.getOrInsertComputed(node, () => {
      return { last: undefined, shared: undefined, ranks: [], lastRank: 0, shownCount: 0 };
    });
  }

  /** The fast path for a read that only appends new values to the previous one; otherwise undefined. */
  #growthTo(value: Edn, { last, shared, ranks }: NodeReads): Change | undefined {
    if (!(value instanceof SharedVector) || value.list !== shared?.list) return undefined;
    if (value.length < shared.length) return undefined;
    const more = value.list.items
      .slice(shared.length, value.length)
      .map((item) => this.numberOf(item));
    const isNew = more.every((number) => !ranks[number]) && new Set(more).size === more.length;
    if (!isNew) return undefined;
    const isReordered = last?.isReordered ?? false;
    return { added: toNumbers(more), removed: NONE, isReordered, repeats: NO_REPEATS };
  }

  #changeTo(value: Edn, { ranks, shownCount }: NodeReads): Change | undefined {
    const items = value === null ? [] : itemsOf(value);
    if (items === undefined) return undefined;
    const added: number[] = [];
    const removed: number[] = [];
    const repeats = new Map<number, number>();
    const read = ++this.#wholeReadCount;
    let distinctCount = 0;
    let previousRank = 0;
    let isReordered = false;
    for (const item of items) {
      const number = this.numberOf(item);
      if (this.#lastShown[number] === read) {
        repeats.set(number, (repeats.get(number) ?? 1) + 1);
        continue;
      }
      this.#lastShown[number] = read;
      distinctCount++;
      const rank = ranks[number] || Infinity;
      if (rank === Infinity) added.push(number);
      if (rank < previousRank) isReordered = true;
      previousRank = rank;
    }
    if (distinctCount - added.length < shownCount) {
      for (const [number, rank] of ranks.entries()) {
        if (rank > 0 && this.#lastShown[number] !== read) removed.push(number);
      }
    }
    return {
      added: toNumbers(added),
      removed: toNumbers(removed),
      isReordered,
      repeats: repeats.size === 0 ? NO_REPEATS : repeats,
    };
  }

  #take(change: Change, value: Edn, reads: NodeReads): SetRead {
    const { added, removed, isReordered, repeats } = change;
    for (const number of removed) reads.ranks[number] = 0;
    for (const number of added) reads.ranks[number] = ++reads.lastRank;
    reads.shownCount += added.length - removed.length;
    const isShared = value instanceof SharedVector && repeats.size === 0;
    reads.shared = isShared ? value : undefined;
    const proved = [...this.#unproved].filter((number) => reads.ranks[number]);
    for (const number of proved) this.#unproved.delete(number);
    const isExact = proved.length > 0 && (isReordered || repeats.size > 0) && value !== null;
    const exact = isExact ? value : undefined;
    reads.last = { ...change, book: this, previous: reads.last, exact };
    return reads.last;
  }
}

function toNumbers(numbers: readonly number[]): Int32Array {
  return numbers.length === 0 ? NONE : Int32Array.from(numbers);
}

/** A read of a set, stored as a delta from its node's previous read. */
export interface SetRead extends Change {
  readonly book: ReadBook;
  /** Undefined for a node's first read. */
  readonly previous: SetRead | undefined;
  /**
   * The original list, kept only if the delta cannot reproduce it (it is reordered or has duplicates)
   * and results.edn may quote it (it was the first to confirm some value).
   */
  readonly exact: Edn | undefined;
}

/** Replays the deltas to recover the IDs of all values in a read, in order of appearance. */
export function numbersIn(last: SetRead): Set<number> {
  const reads: SetRead[] = [];
  for (let read: SetRead | undefined = last; read !== undefined; read = read.previous) {
    reads.push(read);
  }
  const numbers = new Set<number>();
  for (const { added, removed } of reads.toReversed()) {
    for (const number of removed) numbers.delete(number);
    for (const number of added) numbers.add(number);
  }
  return numbers;
}

/** Returns the original list if it was kept, or else the distinct values in order of appearance. */
export function readToEdn(read: SetRead): Edn {
  return read.exact ?? [...numbersIn(read)].map((number) => read.book.valueOf(number));
}

/**
 * The tag of a read in a compact history file:
 *
 *     :value #eddy/read{:since 17, :new [5 6], :gone [3], :reordered true, :repeated {5 2}}
 *
 * This read returned the values of the read at index 17, plus 5 and 6, minus 3, out of order, with
 * 5 occurring twice. Empty and false fields are omitted, as is `:since` in a node's first read.
 */
const TAG = "eddy/read";

/** Returns a function that encodes each read, given in history order, in the compact form. */
export function makeCompactWriter(): (read: SetRead, index: number) => Edn {
  /** The history index of each node's latest read. */
  const indexes = new Map<SetRead, number>();
  return (read, index) => {
    const { book, previous, added, removed, isReordered, repeats } = read;
    const since = previous && indexes.get(previous);
    if (previous !== undefined) indexes.delete(previous);
    indexes.set(read, index);
    const valuesOf = (numbers: Int32Array): Edn[] | undefined =>
      numbers.length === 0 ? undefined : Array.from(numbers, (number) => book.valueOf(number));
    const repeated = [...repeats].map(([number, count]) => [book.valueOf(number), count] as const);
    const change = ednMap({
      since,
      new: valuesOf(added),
      gone: valuesOf(removed),
      reordered: isReordered ? true : undefined,
      repeated: repeated.length === 0 ? undefined : new EdnMap(repeated),
    });
    return new Tagged(TAG, change);
  };
}

/** Returns a function that decodes a compact read, or returns undefined for any other value. */
export function makeCompactReader(
  book: ReadBook,
): (value: Edn, index: number) => SetRead | undefined {
  /** Maps the index of a node's latest read to that of its first read, which identifies the node. */
  const nodes = new Map<number, number>();
  return (value, index) => {
    const isCompact = value instanceof Tagged && value.tag === TAG;
    if (!isCompact || !(value.value instanceof EdnMap)) return undefined;
    const map = value.value;
    const since = map.get("since");
    const node = since === undefined ? index : nodes.get(Number(since));
    if (node === undefined) return undefined;
    nodes.delete(Number(since));
    nodes.set(index, node);
    const numbersAt = (name: string): Int32Array =>
      toNumbers((itemsOf(map.get(name) ?? null) ?? []).map((item) => book.numberOf(item)));
    const repeated = map.mapAt("repeated")?.entries ?? [];
    return book.restore(`read ${node}`, {
      added: numbersAt("new"),
      removed: numbersAt("gone"),
      isReordered: map.get("reordered") === true,
      repeats: new Map(repeated.map(([item, count]) => [book.numberOf(item), Number(count)])),
    });
  };
}
