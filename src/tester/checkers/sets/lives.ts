/**
 * Groups the reads of a set by node incarnation. A killed node loses its memory, so its earlier
 * reads imply nothing about its later ones. Each read is represented as a delta of value IDs, which
 * lets the checkers run in time proportional to the changes rather than to the size of the reads.
 */

import { EdnMap, itemsOf, type Edn } from "../../history/edn.ts";
import { FAULT_KINDS } from "../../run/faults/kinds.ts";
import { HistoryError, isByClient, type Operation } from "../../history/history.ts";
import { numbersIn, ReadBook, type SetRead } from "../../history/reads.ts";
import { valueText } from "../../history/text.ts";
import { type Call, type NodeName } from "../../history/calls.ts";

/** A successful read. */
export interface Read extends Pick<Call, "node" | "invocation" | "completion"> {
  readonly read: SetRead;
}

/** A read, with its difference from the previous read of the same incarnation. */
export interface Reading extends Read {
  /** IDs of the values in this read but not in the previous one. */
  readonly added: Int32Array;
  /** IDs of the values in the previous read but not in this one. */
  readonly removed: Int32Array;
}

export interface Life {
  readonly node: NodeName;
  /** The history index of the kill that ended this incarnation, or Infinity if it survived. */
  readonly end: number;
  /** In completion order. */
  readonly readings: readonly Reading[];
}

/** A kill took effect between two history indexes, those of the nemesis's two entries for it. */
interface Kill {
  readonly from: number;
  readonly to: number;
  /** The killed nodes. Empty if the history does not name them. */
  readonly names: ReadonlySet<string>;
}

/** Returns the kills that may have hit a node, in history order. */
type KillLookup = (node: NodeName) => readonly Kill[];

/** Collects the successful reads in one store. Throws HistoryError if a read is not a list. */
export function readsIn(calls: readonly Call[]): { book: ReadBook; reads: readonly Read[] } {
  const ok = calls.filter(({ type, completion }) => type === "ok" && completion.f === "read");
  const book = ok[0]?.completion.read?.book ?? new ReadBook();
  const reads = ok.map(({ node, invocation, completion }) => {
    const { index, value, read = book.keep(node, value) } = completion;
    if (read !== undefined) return { node, invocation, completion, read };
    throw new HistoryError(
      `Read ${index} is :ok, but its value is not a list: ${valueText(value)}`,
    );
  });
  return { book, reads };
}

/** Without kills, each node has one incarnation. A read concurrent with a kill is dropped. */
export function livesOf(reads: readonly Read[], killsOf: KillLookup = () => []): Life[] {
  const lives = new Map<string, Life & { readonly readings: Reading[] }>();
  for (const read of reads) {
    const { node, invocation, completion } = read;
    const kill = killsOf(node).find(({ to }) => to > invocation.index);
    if (kill !== undefined && kill.from < completion.index) continue;
    const end = kill?.to ?? Infinity;
    const { readings } = lives.getOrInsertComputed(`${node} ${end}`, () => {
      return { node, end, readings: [] };
    });
    const { added, removed } = changeFrom(readings.at(-1)?.read, read.read);
    readings.push({ ...read, added, removed });
  }
  return [...lives.values()];
}

function changeFrom(last: SetRead | undefined, read: SetRead): Pick<Reading, "added" | "removed"> {
  if (read.previous === last) return read;
  const before = last ? numbersIn(last) : new Set<number>();
  const now = numbersIn(read);
  return {
    added: Int32Array.from(now.difference(before)),
    removed: Int32Array.from(before.difference(now)),
  };
}

/**
 * Returns the IDs of the values that were acknowledged or read on a node that was not killed
 * afterwards. Any other value may have died with its node, which no in-memory protocol can prevent.
 * Messages between nodes are not used as evidence: a number in one may be a counter, not a value.
 */
export function heldIn(
  adds: readonly Call[],
  lives: readonly Life[],
  killsOf: KillLookup,
  book: ReadBook,
): ReadonlySet<number> {
  const held = new Set<number>();
  for (const { node, type, invocation, completion } of adds) {
    // An add that is concurrent with a kill may have been applied before it.
    const isAlive = type === "ok" && !killsOf(node).some(({ to }) => to > invocation.index);
    if (isAlive) held.add(book.numberOf(completion.value));
  }
  const last = lives.filter(({ end }) => end === Infinity);
  for (const { added } of last.flatMap(({ readings }) => readings)) {
    for (const number of added) held.add(number);
  }
  return held;
}

/**
 * Returns a lookup of the kills that may have hit a node. Ambiguous kills are attributed to every
 * node: overlooking a loss is better than blaming a node that was killed.
 */
export function killsIn(history: readonly Operation[]): KillLookup {
  const entries = history.filter(
    (operation) => !isByClient(operation) && operation.f === FAULT_KINDS.kill.startName,
  );
  const kills = entries.flatMap((begun, index): Kill[] => {
    if (index % 2 === 1) return [];
    const ended = entries[index + 1];
    // The target group can be empty, such as a minority third of three nodes.
    if (ended?.value instanceof EdnMap && ended.value.entries.length === 0) return [];
    const names = namesIn([begun.value, ended?.value ?? null]);
    // Without its second entry, the kill may have happened at any later time.
    return [{ from: begun.index, to: ended?.index ?? Number.MAX_SAFE_INTEGER, names }];
  });
  return (node) =>
    kills.filter(({ names }) => typeof node === "number" || names.size === 0 || names.has(node));
}

/** Extracts node names from Jepsen's `{"n1" :killed}` or from a plain list of names. */
function namesIn(value: Edn): ReadonlySet<string> {
  if (typeof value === "string") return new Set([value]);
  const items = value instanceof EdnMap ? value.entries.map(([key]) => key) : itemsOf(value);
  return new Set((items ?? []).flatMap((item) => [...namesIn(item)]));
}
