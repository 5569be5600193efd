/**
 * Set checks that Maelstrom lacks, reported under `:eddy` in results.edn. Phantom, duplicated and
 * vanished values make a run invalid. The other results are only informational: the number of
 * server messages per broadcast, the time to converge after each heal, and the values that are
 * missing from the final reads.
 */

import { EdnList, EdnMap, compare, ednMap, singleFloat, type Edn } from "../../history/edn.ts";
import { valueIds, type ReadStore } from "../../history/reads.ts";
import { compareNodes, type NodeName } from "../../history/calls.ts";
import { type Heal } from "./heals.ts";
import { type Incarnation, type Read, type ReadDelta } from "./incarnations.ts";
import { getElements, type Timeline, type Timelines } from "./set-full.ts";

export interface ExtraResults {
  /** Values that a read returned before any client had broadcast them, sorted. */
  readonly phantoms: readonly Phantom[];
  /** Values that appear more than once in a single read, sorted. */
  readonly duplicates: readonly Duplicate[];
  readonly vanished: readonly VanishedValue[];
  /** Values that were lost when every node that held them was killed. */
  readonly lostWithNode: readonly Edn[];
  readonly heals: readonly Heal[];
  readonly missing: readonly MissingValues[];
  /** Undefined if messages were not counted or nothing was broadcast. */
  readonly serverMessagesPerBroadcast: number | undefined;
}

interface Phantom {
  readonly element: Edn;
  /** The first read that returned the value. */
  readonly read: Read;
}

interface Duplicate {
  readonly element: Edn;
  /** The first read with the most copies, and their number. */
  readonly read: Read;
  readonly count: number;
}

/**
 * A value that one read of a node returned and a later read of the same node omitted, that is, a
 * non-monotonic read. The second read was invoked after the first completed. Unless the node is
 * durable, a kill between the two reads excuses the omission.
 */
export interface VanishedValue {
  readonly element: Edn;
  readonly node: NodeName;
  readonly presentIn: Read;
  readonly missingFrom: Read;
}

/** Acknowledged or observed values that are absent from a node's final read. */
interface MissingValues {
  readonly node: NodeName;
  readonly read: Read;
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
    phantoms: new EdnList(getElements(phantoms.slice(0, MAX_VALUE_EXAMPLES))),
    "duplicate-count": duplicates.length,
    duplicates: new EdnMap(
      duplicates.slice(0, MAX_VALUE_EXAMPLES).map(({ element, count }) => [element, count]),
    ),
    "vanished-count": vanished.length,
    vanished: new EdnList(
      vanished.slice(0, MAX_VANISHED_EXAMPLES).map(({ element, node, presentIn, missingFrom }) =>
        ednMap({
          element,
          [typeof node === "string" ? "node" : "worker"]: node,
          "shown-at": presentIn.completion.index,
          "missing-at": missingFrom.completion.index,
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
): Phantom[] {
  const phantoms = new Map<number, Read>();
  for (const read of nodes.flatMap(({ deltas }) => deltas)) {
    const { index } = read.completion;
    for (const id of read.added) {
      const attemptIndex = timelines[id]?.firstAttempt.index ?? Infinity;
      const isFirst = index < (phantoms.get(id)?.completion.index ?? Infinity);
      if (attemptIndex > index && isFirst) phantoms.set(id, read);
    }
  }
  return Array.from(phantoms, ([id, read]) => ({ element: store.getValue(id), read })).toSorted(
    byElement,
  );
}

export function findDuplicates(reads: readonly Read[], store: ReadStore): Duplicate[] {
  const duplicates = new Map<number, Duplicate>();
  for (const read of reads) {
    for (const [id, count] of read.read.repeats) {
      if (count <= (duplicates.get(id)?.count ?? 0)) continue;
      duplicates.set(id, { element: store.getValue(id), read, count });
    }
  }
  return [...duplicates.values()].toSorted(byElement);
}

function byElement(a: { readonly element: Edn }, b: { readonly element: Edn }): number {
  return compare(a.element, b.element);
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
      for (const id of missing) {
        const seen = firstSeen.get(id);
        if (seen === undefined || seen.completion.index > delta.invocation.index) continue;
        found.push({ element: store.getValue(id), node, presentIn: seen, missingFrom: delta });
        firstSeen.delete(id);
        missing.delete(id);
      }
    }
    return found;
  });
  return vanished.toSorted(
    (a, b) => a.missingFrom.completion.index - b.missingFrom.completion.index || byElement(a, b),
  );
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
      const read = deltas.findLast(({ completion }) => completion.isFinal);
      if (read === undefined) return [];
      const present = valueIds(read.read);
      const values = getElements(expected.filter(({ id }) => !present.has(id)));
      return values.length === 0 ? [] : [{ node, read, values }];
    })
    .toSorted((a, b) => compareNodes(a.node, b.node));
}
