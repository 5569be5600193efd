/**
 * Measures convergence: the time from each heal until every node holds every value that was known
 * before the heal. A heal is the end of a partition or of a period of message loss. A value is
 * known once it has been acknowledged or read.
 *
 * Reads only sample a node's state, so the result is an interval. A read is complete if it returns
 * every value known before the heal, and stale otherwise. The lower bound is the time at which the
 * last stale read was invoked. The upper bound is the time by which every node had returned a
 * complete read.
 */

import { EdnMap, isVector, getItems, type Edn } from "../../history/edn.ts";
import { HEALED } from "../../run/faults/kinds.ts";
import { isClientOperation, type Operation } from "../../history/history.ts";
import { type NodeName } from "../../history/calls.ts";
import { type Incarnation } from "./incarnations.ts";
import { type Timeline } from "./set-full.ts";

export interface Heal {
  /** The history index of the nemesis operation that ended the fault. */
  readonly index: number;
  readonly timeNs: number;
  /** The number of values known before the heal. */
  readonly knownCount: number;
  /** The lower bound on the time to converge. */
  readonly lowerBoundMs: number;
  /** The upper bound. It is undefined if some node never returned a complete read. */
  readonly upperBoundMs: number | undefined;
}

/**
 * Returns the convergence time after each heal. `expected` lists the known values, except those
 * that were lost when a node was killed.
 */
export function measureConvergence(
  history: readonly Operation[],
  incarnations: readonly Incarnation[],
  expected: readonly Timeline[],
  nodeCount: number = Infinity,
): Heal[] {
  const heals = findHeals(history);
  if (heals.length === 0) return [];
  // Sort the values by when they became known. The values known before a given heal are then a
  // prefix of the list, so one pass over the reads is enough for all heals.
  const ordered = expected.toSorted((a, b) => knownAt(a) - knownAt(b));
  const ranks = new Map(ordered.map(({ id }, rank) => [id, rank]));
  const prefixes = incarnations.map((incarnation) => longestPrefixes(incarnation, ranks));
  return heals.map(({ index, timeNs }) => {
    const knownCount = countLeading(ordered, (value) => knownAt(value) < index);
    if (knownCount === 0) return { index, timeNs, knownCount, lowerBoundMs: 0, upperBoundMs: 0 };
    const lastStaleNs = new Map<NodeName, number>();
    const completeNs = new Map<NodeName, number>();
    for (const [position, { node, end, deltas }] of incarnations.entries()) {
      if (end < index || completeNs.has(node)) continue;
      const staleCount = countLeading(prefixes[position] ?? [], (length) => length < knownCount);
      const lastStale = deltas[staleCount - 1];
      const complete = deltas[staleCount];
      if (lastStale) lastStaleNs.set(node, lastStale.invocation.timeNs - timeNs);
      if (complete) completeNs.set(node, complete.completion.timeNs - timeNs);
    }
    const hasConverged = completeNs.size >= nodeCount;
    return {
      index,
      timeNs,
      knownCount,
      lowerBoundMs: Math.floor(Math.max(0, ...lastStaleNs.values()) / 1e6),
      upperBoundMs: hasConverged ? Math.ceil(Math.max(0, ...completeNs.values()) / 1e6) : undefined,
    };
  });
}

/** The history index at which a value became known. */
function knownAt({ known }: Timeline): number {
  return known?.index ?? Number.MAX_SAFE_INTEGER;
}

/**
 * For each read of one incarnation (a node between restarts), returns the length of the longest
 * prefix of the sorted values that any single read so far has returned in full. The lengths never
 * decrease, so they can be binary-searched. `ranks` maps a value's ID to the value's position in
 * the sorted list.
 */
function longestPrefixes({ deltas }: Incarnation, ranks: ReadonlyMap<number, number>): number[] {
  const isPresent = new Uint8Array(ranks.size);
  let longest = 0;
  /** The number of values that are in the longest prefix but missing from the current read. */
  let gapCount = 0;
  const update = (id: number, present: 0 | 1): void => {
    const rank = ranks.get(id);
    if (rank === undefined) return;
    isPresent[rank] = present;
    if (rank < longest) gapCount += present === 1 ? -1 : 1;
  };
  return deltas.map(({ added, removed }) => {
    for (const id of added) update(id, 1);
    for (const id of removed) update(id, 0);
    if (gapCount === 0) while (isPresent[longest] === 1) longest++;
    return longest;
  });
}

/**
 * Uses binary search to count the items that satisfy `predicate`. Those items must precede all the
 * others.
 */
function countLeading<Item>(items: readonly Item[], predicate: (item: Item) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item !== undefined && predicate(item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Finds the nemesis operations that were heals. A `stop` operation does not count if its fault was
 * not in effect. That can happen at the end of the test, when the nemesis stops even inactive
 * faults, or after a partition that cut no links.
 */
function findHeals(history: readonly Operation[]): Operation[] {
  const started = new Set<string>();
  return history.filter((operation) => {
    const { f, value } = operation;
    if (isClientOperation(operation)) return false;
    if (isEmptyPartition(value)) started.delete(f);
    else started.add(f);
    return value === HEALED && started.delete(f.replace(/^stop/u, "start"));
  });
}

/**
 * Detects a partition that cut no links: `[:isolated {}]`, or `[:isolated {"n0" #{} …}]` in Jepsen.
 * Such a partition occurs if it should isolate a minority, but the cluster is so small that the
 * minority rounds down to zero nodes.
 */
function isEmptyPartition(value: Edn): boolean {
  const cuts = isVector(value) ? value[1] : undefined;
  return cuts instanceof EdnMap && cuts.entries.every(([, from]) => getItems(from)?.length === 0);
}
