/**
 * What the reads of a set showed, life by life of each node: one that was killed has forgotten
 * everything, so what it showed before says nothing about what it must show after. A read is taken as
 * what is new in it, by the numbers of the values, so that a checker needs one pass over what changed,
 * however long the reads are.
 */

import { EdnMap, itemsOf, type Edn } from "../../history/edn.ts";
import { FAULT_KINDS } from "../../run/faults/kinds.ts";
import { HistoryError, isByClient, type Operation } from "../../history/history.ts";
import { numbersIn, ReadBook, type SetRead } from "../../history/reads.ts";
import { valueText } from "../../history/text.ts";
import { type Call, type NodeName } from "../../history/calls.ts";

/** A read that was ok. */
export interface Read extends Pick<Call, "node" | "invocation" | "completion"> {
  readonly read: SetRead;
}

/** How a read differs from the one before it in the same life, by the numbers of the values. */
export interface Reading extends Read {
  /** What it shows, and the one before it did not. */
  readonly added: Int32Array;
  /** What the one before it showed, and it does not. */
  readonly removed: Int32Array;
}

export interface Life {
  readonly node: NodeName;
  /** The index of the kill that ended it; Infinity if none did. */
  readonly end: number;
  /** In the order in which they ended. */
  readonly readings: readonly Reading[];
}

/** The kill happened between these two indexes of the history, the nemesis' two entries for it. */
interface Kill {
  readonly from: number;
  readonly to: number;
  /** Empty if the history doesn't say who was killed. */
  readonly names: ReadonlySet<string>;
}

/** The reads that were ok, all of one book. Throws HistoryError if one has no list of values. */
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

/** Without kills every node has one life. A read during which its node was killed belongs to none. */
export function livesOf(
  reads: readonly Read[],
  killsOf: (node: NodeName) => readonly Kill[] = () => [],
): Life[] {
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
  const [before, now] = [last ? numbersIn(last) : new Set<number>(), numbersIn(read)];
  return {
    added: Int32Array.from(now.difference(before)),
    removed: Int32Array.from(before.difference(now)),
  };
}

/**
 * The numbers of the values that some node acknowledged or showed and was not killed after that. The
 * others are gone with their nodes, for which no protocol can be blamed that keeps values in memory. What
 * messages mention proves nothing, since a protocol may count and number in them as it likes.
 */
export function heldIn(
  adds: readonly Call[],
  lives: readonly Life[],
  killsOf: ReturnType<typeof killsIn>,
  book: ReadBook,
): ReadonlySet<number> {
  const held = new Set<number>();
  for (const { node, type, invocation, completion } of adds) {
    // If a node was killed while it answered, nobody knows which came first.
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
 * By node, also those kills that may have hit another one: better to overlook a loss than to accuse a
 * killed node.
 */
export function killsIn(history: readonly Operation[]): (node: NodeName) => readonly Kill[] {
  const entries = history.filter(
    (operation) => !isByClient(operation) && operation.f === FAULT_KINDS.kill.startName,
  );
  const kills = entries.flatMap((begun, index): Kill[] => {
    if (index % 2 === 1) return [];
    const ended = entries[index + 1];
    // A third of three nodes is none: that kill hit nobody.
    if (ended?.value instanceof EdnMap && ended.value.entries.length === 0) return [];
    const names = namesIn([begun.value, ended?.value ?? null]);
    // Without its second entry a kill may have happened at any time until the end.
    return [{ from: begun.index, to: ended?.index ?? Number.MAX_SAFE_INTEGER, names }];
  });
  return (node) =>
    kills.filter(({ names }) => typeof node === "number" || names.size === 0 || names.has(node));
}

/** All strings in a value: Jepsen writes `{"n1" :killed}`, and a list of names is as good. */
function namesIn(value: Edn): ReadonlySet<string> {
  if (typeof value === "string") return new Set([value]);
  const items = value instanceof EdnMap ? value.entries.map(([key]) => key) : itemsOf(value);
  return new Set((items ?? []).flatMap((item) => [...namesIn(item)]));
}
