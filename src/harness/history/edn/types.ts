/**
 * EDN values (https://github.com/edn-format/edn) as Jepsen writes them. Native types are used where
 * they fit: null for nil, number for integers (bigint beyond 2^53) and arrays for vectors. Other
 * EDN types have small wrapper classes, so that `1.0` prints as `1.0` and lists stay distinct from
 * vectors.
 */

import { SharedVector } from "./long-lists.ts";

export type Edn =
  | null
  | boolean
  | number
  | bigint
  | string
  | Float
  | Keyword
  | EdnSymbol
  | readonly Edn[]
  | SharedVector
  | EdnList
  | EdnSet
  | EdnMap
  | Tagged;

export type EdnEntry = readonly [key: Edn, value: Edn];

/** A floating-point number; a plain `number` is always an integer. */
export class Float {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** A keyword, such as `:ok`. Keywords are interned, so they can be compared with `===`. */
export class Keyword {
  static readonly #interned = new Map<string, Keyword>();
  /** The name without the colon, including any namespace. */
  readonly name: string;

  private constructor(name: string) {
    this.name = name;
  }

  static of(name: string): Keyword {
    return Keyword.#interned.getOrInsertComputed(name, () => new Keyword(name));
  }
}

export class EdnSymbol {
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }
}

class Items {
  readonly items: readonly Edn[];

  constructor(items: readonly Edn[]) {
    this.items = items;
  }
}

export class EdnList extends Items {}

/** A set that preserves the order of its items. */
export class EdnSet extends Items {}

/** A map that preserves the order of its entries. */
export class EdnMap {
  readonly entries: readonly EdnEntry[];

  constructor(entries: readonly EdnEntry[]) {
    this.entries = entries;
  }

  /**
   * Returns the value whose key is the keyword with this name. A linear scan is fine, because a
   * history's maps are small.
   */
  get(name: string): Edn | undefined {
    for (const [key, value] of this.entries) {
      if (key instanceof Keyword && key.name === name) return value;
    }
    return undefined;
  }

  /** Like `get`, but returns undefined unless the value is a map. */
  mapAt(name: string): EdnMap | undefined {
    const value = this.get(name);
    return value instanceof EdnMap ? value : undefined;
  }
}

/** A tagged literal: `#inst "…"`, `#jepsen.history.Op{…}`. */
export class Tagged {
  readonly tag: string;
  readonly value: Edn;

  constructor(tag: string, value: Edn) {
    this.tag = tag;
    this.value = value;
  }
}

/** Builds a map with keyword keys, in the object's order. Undefined fields are omitted. */
export function ednMap(fields: Readonly<Record<string, Edn | undefined>>): EdnMap {
  const entries: EdnEntry[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (value !== undefined) entries.push([Keyword.of(name), value]);
  }
  return new EdnMap(entries);
}

/**
 * Rounds a number to a 32-bit float, as Maelstrom does with the ratios in its results. For example,
 * 609 / 647 then prints as 0.9412674 rather than as 0.9412673879443585.
 */
export function singleFloat(value: number): Float {
  const single = Math.fround(value);
  let digits = 1;
  // Nine significant digits distinguish any two 32-bit floats.
  while (digits < 9 && Math.fround(Number(single.toPrecision(digits))) !== single) digits++;
  return new Float(Number(single.toPrecision(digits)));
}

/** A type guard, needed because `Array.isArray` does not narrow to readonly arrays. */
export function isVector(value: Edn): value is readonly Edn[] {
  return Array.isArray(value);
}

/** The items of a vector, a list or a set; undefined for anything else. */
export function getItems(value: Edn): readonly Edn[] | undefined {
  if (isVector(value)) return value;
  return value instanceof Items || value instanceof SharedVector ? value.items : undefined;
}

/** Returns a key for a Map or a Set. Two values get the same key if and only if they are equal. */
export function toMapKey(value: Edn): number | string {
  return typeof value === "number" ? value : toStringKey(value);
}

function toStringKey(value: Edn): string {
  if (value === null || typeof value === "boolean" || typeof value === "number") return `${value}`;
  if (typeof value === "bigint") return `${value}`;
  if (typeof value === "string") return JSON.stringify(value);
  if (value instanceof EdnSet) return `#{${value.items.map(toStringKey).toSorted().join(" ")}}`;
  if (value instanceof EdnMap) {
    const entries = value.entries.map(([key, item]) => `${toStringKey(key)} ${toStringKey(item)}`);
    return `{${entries.toSorted().join(" ")}}`;
  }
  if (value instanceof Float) return `float ${value.value}`;
  if (value instanceof Keyword) return `:${JSON.stringify(value.name)}`;
  if (value instanceof EdnSymbol) return `symbol ${JSON.stringify(value.name)}`;
  if (value instanceof Tagged) return `#${JSON.stringify(value.tag)} ${toStringKey(value.value)}`;
  return `[${(getItems(value) ?? []).map(toStringKey).join(" ")}]`;
}

/** Removes duplicates, keeping the order of first occurrence. */
export function distinct(values: readonly Edn[]): Edn[] {
  return [...new Map(values.map((value) => [toMapKey(value), value])).values()];
}

export function isEqual(left: Edn, right: Edn): boolean {
  return toMapKey(left) === toMapKey(right);
}

/**
 * Compares like Clojure's `compare`: nil first, numbers numerically, false before true, strings and
 * keywords lexicographically, vectors by length and then item by item.
 *
 * Clojure throws on values of different types, and on types that have no order. This function never
 * throws, so that any history can be checked. It orders such values by the rank of their type (see
 * `sortKey`), then by `toMapKey`.
 */
export function compare(left: Edn, right: Edn): number {
  if (typeof left === "number" && typeof right === "number") return left - right;
  const [rank, order] = sortKey(left);
  const [otherRank, otherOrder] = sortKey(right);
  if (rank !== otherRank) return rank - otherRank;
  if (order < otherOrder) return -1;
  if (order > otherOrder) return 1;
  const others = isVector(right) ? right : [];
  const results = isVector(left) ? left.map((item, at) => compare(item, others[at] ?? null)) : [];
  return results.find((result) => result !== 0) ?? 0;
}

/** Returns false if Clojure's `compare` would throw on these values. */
export function areComparable(left: Edn, right: Edn): boolean {
  const [rank, length] = sortKey(left);
  const [otherRank, otherLength] = sortKey(right);
  if (rank === 0 || otherRank === 0) return true;
  if (rank !== otherRank || rank === UNORDERED) return false;
  if (!isVector(left) || !isVector(right) || length !== otherLength) return true;
  // Vectors of equal length are compared item by item, up to the first difference.
  const pair = left
    .map((item, at) => [item, right[at] ?? null] as const)
    .find((items) => compare(...items) !== 0 || !areComparable(...items));
  return pair === undefined || areComparable(...pair);
}

/** The rank of types that Clojure cannot order, such as maps. */
const UNORDERED = 6;

/** The rank of a value's type, and its order within that type. All numeric types share a rank. */
function sortKey(value: Edn): readonly [rank: number, order: number | bigint | string] {
  if (value === null) return [0, 0];
  if (typeof value === "boolean") return [1, Number(value)];
  if (typeof value === "number" || typeof value === "bigint") return [2, value];
  if (value instanceof Float) return [2, value.value];
  if (typeof value === "string") return [3, value];
  if (value instanceof Keyword) return [4, value.name];
  return isVector(value) ? [5, value.length] : [UNORDERED, toStringKey(value)];
}
