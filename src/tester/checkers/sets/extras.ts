/**
 * Set checks that Maelstrom lacks, reported under `:eddy` in results.edn. Phantom, duplicated and
 * vanished values make a run invalid. Server messages per broadcast, convergence times after heals
 * and values missing from the final reads are informational.
 */

import { EdnList, EdnMap, compare, ednMap, singleFloat, type Edn } from "../../history/edn.ts";
import { type Operation } from "../../history/history.ts";
import { numbersIn, type ReadBook } from "../../history/reads.ts";
import { compareNodes, type NodeName } from "../../history/calls.ts";
import { type Heal } from "./heals.ts";
import { type Life, type Read, type Reading } from "./lives.ts";
import { type Timeline, type Timelines } from "./set-full.ts";

export interface Extras {
  /** Values that a read returned before any client had broadcast them, sorted. */
  readonly phantoms: readonly Edn[];
  /** Values that occur more than once in a single read, with their highest count, sorted. */
  readonly duplicates: readonly (readonly [value: Edn, count: number])[];
  readonly vanished: readonly Vanishing[];
  /** Lost values that were held only by nodes that were later killed. */
  readonly lostWithNode: readonly Edn[];
  readonly heals: readonly Heal[];
  readonly missing: readonly Missing[];
  /** Undefined if messages were not counted or nothing was broadcast. */
  readonly serverMessagesPerBroadcast: number | undefined;
}

/**
 * A non-monotonic read: a node returned a value, then omitted it from a read invoked after the first
 * one completed, without having been killed in between.
 */
interface Vanishing {
  readonly element: Edn;
  readonly node: NodeName;
  /** The completions of the two reads. */
  readonly shownAt: Operation;
  readonly missingAt: Operation;
}

/** Acknowledged or observed values that are absent from a node's final read. */
interface Missing {
  readonly node: NodeName;
  readonly values: readonly Edn[];
}

export function areExtrasValid({ phantoms, duplicates, vanished }: Extras): boolean {
  return phantoms.length + duplicates.length + vanished.length === 0;
}

// A few examples are enough. A node that forgets or invents values in bulk would otherwise flood
// results.edn and the terminal.
const VANISHED_EXAMPLES = 8;
const VALUE_EXAMPLES = 1000;

/** The map under `:eddy` in results.edn. */
export function extrasToEdn(extras: Extras, isDurable = false): EdnMap {
  const { phantoms, duplicates, vanished, missing, heals } = extras;
  const perBroadcast = extras.serverMessagesPerBroadcast;
  return ednMap({
    "valid?": areExtrasValid(extras),
    "phantom-count": phantoms.length,
    phantoms: new EdnList(phantoms.slice(0, VALUE_EXAMPLES)),
    "duplicate-count": duplicates.length,
    duplicates: new EdnMap(duplicates.slice(0, VALUE_EXAMPLES)),
    "vanished-count": vanished.length,
    vanished: new EdnList(
      vanished.slice(0, VANISHED_EXAMPLES).map(({ element, node, shownAt, missingAt }) =>
        ednMap({
          element,
          [typeof node === "string" ? "node" : "worker"]: node,
          "shown-at": shownAt.index,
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
      heals.map(({ index, timeNs, knownCount, atLeastMs, atMostMs = null }) =>
        ednMap({
          index,
          time: timeNs,
          "known-count": knownCount,
          "at-least-ms": atLeastMs,
          "at-most-ms": atMostMs,
        }),
      ),
    ),
  });
}

export function phantomsIn(nodes: readonly Life[], timelines: Timelines, book: ReadBook): Edn[] {
  const phantoms = new Set<number>();
  for (const { added, completion } of nodes.flatMap(({ readings }) => readings)) {
    for (const number of added) {
      const attempted = timelines[number]?.attempted;
      if (attempted === undefined || attempted.index > completion.index) phantoms.add(number);
    }
  }
  return Array.from(phantoms, (number) => book.valueOf(number)).toSorted(compare);
}

export function duplicatesIn(reads: readonly Read[], book: ReadBook): Extras["duplicates"] {
  const counts = new Map<number, number>();
  for (const [number, count] of reads.flatMap(({ read }) => [...read.repeats])) {
    counts.set(number, Math.max(count, counts.get(number) ?? 0));
  }
  return [...counts]
    .map(([number, count]) => [book.valueOf(number), count] as const)
    .toSorted(([left], [right]) => compare(left, right));
}

/** A value that reappears and vanishes again is reported twice. */
export function vanishedFrom(lives: readonly Life[], book: ReadBook): Vanishing[] {
  const vanished = lives.flatMap(({ node, readings }) => {
    const found: Vanishing[] = [];
    /** The first read that returned each value, by value ID. */
    const first = new Map<number, Reading>();
    const missing = new Set<number>();
    for (const reading of readings) {
      for (const number of reading.added) {
        first.getOrInsert(number, reading);
        missing.delete(number);
      }
      for (const number of reading.removed) missing.add(number);
      for (const number of [...missing].toSorted((one, other) => one - other)) {
        const shown = first.get(number);
        if (shown === undefined || shown.completion.index > reading.invocation.index) continue;
        found.push({
          element: book.valueOf(number),
          node,
          shownAt: shown.completion,
          missingAt: reading.completion,
        });
        first.delete(number);
        missing.delete(number);
      }
    }
    return found;
  });
  return vanished.toSorted((one, other) => one.missingAt.index - other.missingAt.index);
}

/**
 * Finds values that are absent from a node's final read; empty if no read is marked `:final?`.
 *
 * Maelstrom counts a value as lost only if a read without it was invoked after every read with it.
 * Final reads are concurrent, so a value that one node never receives can still count as stable.
 */
export function missingAtEnd(nodes: readonly Life[], expected: readonly Timeline[]): Missing[] {
  return nodes
    .flatMap(({ node, readings }) => {
      const last = readings.findLast(({ completion }) => completion.isFinal);
      const shown = last && numbersIn(last.read);
      const missing = expected.filter(({ number }) => shown?.has(number) === false);
      return missing.length === 0 ? [] : [{ node, values: missing.map(({ element }) => element) }];
    })
    .toSorted((one, other) => compareNodes(one.node, other.node));
}
