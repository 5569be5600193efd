/** Node names: validation, ordering and the cluster's membership list. */

/** The names of a cluster's nodes, both in `init` order and as a set for lookups. */
export interface Names {
  readonly list: readonly string[];
  readonly set: ReadonlySet<string>;
}

export const NO_NAMES: Names = { list: [], set: new Set() };

export function isName(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

/** Orders names by length, then alphabetically, so that n2 sorts before n10. */
export function compareNames(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : 1);
}

/**
 * The last result of `parseNames`, shared by all nodes in this process. If each node kept its own
 * copy, a simulated cluster of 10,000 nodes would hold 100 million names.
 */
let cached = NO_NAMES;

/** Validates `node_ids`. Returns undefined unless it is a non-empty array of distinct names. */
export function parseNames(list: unknown): Names | undefined {
  if (!Array.isArray(list) || list.length === 0) return undefined;
  const known = cached.list;
  if (list.length === known.length && list.every((name, index) => name === known[index])) {
    return cached;
  }
  const set = new Set(list);
  if (!list.every(isName) || set.size !== list.length) return undefined;
  cached = { list, set };
  return cached;
}
