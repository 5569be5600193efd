/**
 * Set checks that Maelstrom lacks, reported under `:eddy` in results.edn. Phantom, duplicated and
 * vanished values make a run invalid. The other results are only informational: the number of
 * server messages per broadcast, the time to converge after each heal, and the values that are
 * missing from the final reads.
 */

import { EdnList, EdnMap, compare, ednMap, singleFloat, type Edn } from "../../history/edn.ts";
import { type Operation } from "../../history/history.ts";
import { valueIds, type ReadStore } from "../../history/reads.ts";
import { compareNodes, type NodeName } from "../../history/calls.ts";
import { type Heal } from "./heals.ts";
import { type Incarnation, type Read, type ReadDelta } from "./incarnations.ts";
import { type Timeline, type Timelines } from "./set-full.ts";

export interface ExtraResults {
  /** Values that a read returned before any client had broadcast them, sorted. */
  readonly phantoms: readonly Edn[];
  /**
   * Values that appear more than once in a single read, sorted. `count` is the largest number of
   * copies in any one read.
   */
  readonly duplicates: readonly (readonly [value: Edn, count: number])[];
  readonly vanished: readonly VanishedValue[];
  /** Values that were lost when every node that held them was killed. */
  readonly lostWithNode: readonly Edn[];
  readonly heals: readonly Heal[];
  readonly missing: readonly MissingValues[];
  /** Undefined if messages were not counted or nothing was broadcast. */
  readonly serverMessagesPerBroadcast: number | undefined;
}

/**
 * A value that one read of a node returned and a later read of the same node omitted, that is, a
 * non-monotonic read. The second read was invoked after the first completed. Unless the node is
 * durable, a kill between the two reads excuses the omission.
 */
interface VanishedValue {
  readonly element: Edn;
  readonly node: NodeName;
  /** The completions of the two reads. */
  readonly presentAt: Operation;
  readonly missingAt: Operation;
}

/** Acknowledged or observed values that are absent from a node's final read. */
interface MissingValues {
  readonly node: NodeName;
  readonly values: readonly Edn[];
}

export function areExtrasValid({ phantoms, duplicates, vanished }: ExtraResults): boolean {
  return phantoms.length + duplicates.length + vanished.length === 0;
}

// A few examples are enough. A node that forgets or invents values in bulk would otherwise flood
// results.edn and the terminal.
const MAX_VANISHED_EXAMPLES = 8;
const MAX_VALUE_EXAMPLES = 1000;

/** The map under `:eddy` in results.edn. */
export function extrasToEdn(extras: ExtraResults, isDurable = false): EdnMap {
  const { phantoms, duplicates, vanished, missing, heals } = extras;
  const perBroadcast = extras.serverMessagesPerBroadcast;
  return ednMap({
    "valid?": areExtrasValid(extras),
    "phantom-count": phantoms.length,
    phantoms: new EdnList(phantoms.slice(0, MAX_VALUE_EXAMPLES)),
    "duplicate-count": duplicates.length,
    duplicates: new EdnMap(duplicates.slice(0, MAX_VALUE_EXAMPLES)),
    "vanished-count": vanished.length,
    vanished: new EdnList(
      vanished.slice(0, MAX_VANISHED_EXAMPLES).map(({ element, node, presentAt, missingAt }) =>
        ednMap({
          element,
          [typeof node === "string" ? "node" : "worker"]: node,
          "shown-at": presentAt.index,
          "missing-at": missingAt.index,
        }),
      ),
    ),
    "missing-at-end":
      missing.length === 0
        ? undefined
        : new EdnMap(missing.map(({ node, values }) => [node, values.length])),
    "lost-with-node": new EdnList(extras.lostWithNode),
    "durable?": isDurable,
    "server-msgs-per-broadcast": perBroadcast === undefined ? undefined : singleFloat(perBroadcast),
    heals: new EdnList(
      heals.map(({ index, timeNs, knownCount, lowerBoundMs, upperBoundMs = null }) =>
        ednMap({
          index,
          time: timeNs,
          "known-count": knownCount,
          "at-least-ms": lowerBoundMs,
          "at-most-ms": upperBoundMs,
        }),
      ),
    ),
  });
}

/**
 * Finds values that a read returned before any client had broadcast them. `nodes` has one entry per
 * node, with the node's reads from before and after every restart.
 */
export function findPhantoms(
  nodes: readonly Incarnation[],
  timelines: Timelines,
  store: ReadStore,
): Edn[] {
  const phantoms = new Set<number>();
  for (const { added, completion } of nodes.flatMap(({ deltas }) => deltas)) {
    for (const id of added) {
      const attempted = timelines[id]?.firstAttempt;
      if (attempted === undefined || attempted.index > completion.index) phantoms.add(id);
    }
  }
  return Array.from(phantoms, (id) => store.getValue(id)).toSorted(compare);
}

export function findDuplicates(
  reads: readonly Read[],
  store: ReadStore,
): ExtraResults["duplicates"] {
  const counts = new Map<number, number>();
  for (const [id, count] of reads.flatMap(({ read }) => [...read.repeats])) {
    counts.set(id, Math.max(count, counts.get(id) ?? 0));
  }
  return [...counts]
    .map(([id, count]) => [store.getValue(id), count] as const)
    .toSorted(([left], [right]) => compare(left, right));
}

/** Finds vanished values. A value that reappears and then vanishes again is reported twice. */
export function findVanished(
  incarnations: readonly Incarnation[],
  store: ReadStore,
): VanishedValue[] {
  const vanished = incarnations.flatMap(({ node, deltas }) => {
    const found: VanishedValue[] = [];
    /** The first read that returned each value, by value ID. */
    const firstSeen = new Map<number, ReadDelta>();
    const missing = new Set<number>();
    for (const delta of deltas) {
      for (const id of delta.added) {
        firstSeen.getOrInsert(id, delta);
        missing.delete(id);
      }
      for (const id of delta.removed) missing.add(id);
      for (const id of [...missing].toSorted((a, b) => a - b)) {
        const seen = firstSeen.get(id);
        if (seen === undefined || seen.completion.index > delta.invocation.index) continue;
        found.push({
          element: store.getValue(id),
          node,
          presentAt: seen.completion,
          missingAt: delta.completion,
        });
        firstSeen.delete(id);
        missing.delete(id);
      }
    }
    return found;
  });
  return vanished.toSorted((a, b) => a.missingAt.index - b.missingAt.index);
}

/**
 * Finds the `expected` values that are absent from a node's final read. The result is empty if no
 * read is marked `:final?`.
 *
 * Maelstrom can overlook these values. It counts a value as lost only if a read that omits the
 * value was invoked after every read that returns it. The final reads are concurrent, so another
 * node's read can be invoked last and return the value. Maelstrom then counts the value as stable,
 * even though one node never received it.
 */
export function findMissingAtEnd(
  nodes: readonly Incarnation[],
  expected: readonly Timeline[],
): MissingValues[] {
  return nodes
    .flatMap(({ node, deltas }) => {
      const last = deltas.findLast(({ completion }) => completion.isFinal);
      const present = last && valueIds(last.read);
      const missing = expected.filter(({ id }) => present?.has(id) === false);
      return missing.length === 0 ? [] : [{ node, values: missing.map(({ element }) => element) }];
    })
    .toSorted((a, b) => compareNodes(a.node, b.node));
}
