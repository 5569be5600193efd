/**
 * Groups the reads of a set by incarnation. An incarnation is the period from a node's start until
 * the node is killed. A killed node loses its memory, so its earlier reads imply nothing about its
 * later ones. Each read is represented by the IDs of the values that changed since the previous
 * read. The checkers' running time is therefore proportional to the number of changes rather than
 * to the size of the reads.
 */

import { EdnMap, getItems, type Edn } from "../../history/edn.ts";
import { FAULT_KINDS } from "../../run/faults/kinds.ts";
import { HistoryError, isClientOperation, type Operation } from "../../history/history.ts";
import { valueIds, ReadStore, type SetRead } from "../../history/reads.ts";
import { formatValue } from "../../history/text.ts";
import { type Call, type NodeName } from "../../history/calls.ts";

/** A successful read. */
export interface Read extends Pick<Call, "node" | "invocation" | "completion"> {
  readonly read: SetRead;
}

/** A read, with its difference from the previous read of the same incarnation. */
export interface ReadDelta extends Read {
  /** IDs of the values in this read but not in the previous one. */
  readonly added: Int32Array;
  /** IDs of the values in the previous read but not in this one. */
  readonly removed: Int32Array;
}

export interface Incarnation {
  readonly node: NodeName;
  /** The history index of the kill that ended this incarnation, or Infinity if no kill did. */
  readonly end: number;
  /** The incarnation's reads, in completion order. */
  readonly deltas: ReadDelta[];
}

/**
 * A kill by the nemesis. `from` and `to` are the history indexes of the kill's start and end. The
 * kill took effect at some point between them.
 */
interface Kill {
  readonly from: number;
  readonly to: number;
  /** The killed nodes. Empty if the history does not name them. */
  readonly names: ReadonlySet<string>;
}

/** Returns the kills that may have hit a node, in history order. */
type KillLookup = (node: NodeName) => readonly Kill[];

/**
 * Returns the successful reads, and a ReadStore that holds their values. Throws HistoryError if a
 * read's value is not a list.
 */
export function collectReads(calls: readonly Call[]): { store: ReadStore; reads: readonly Read[] } {
  const ok = calls.filter(({ type, completion }) => type === "ok" && completion.f === "read");
  const store = ok[0]?.completion.read?.store ?? new ReadStore();
  const reads = ok.map(({ node, invocation, completion }) => {
    const { index, value, read = store.recordRead(node, value) } = completion;
    if (read !== undefined) return { node, invocation, completion, read };
    throw new HistoryError(
      `Read ${index} is :ok, but its value is not a list: ${formatValue(value)}`,
    );
  });
  return { store, reads };
}

/**
 * Groups reads by the incarnation that served them. A read is dropped if it is concurrent with a
 * kill of its node, because the incarnation that served it is then unknown. If `findKills` is
 * omitted, each node has a single incarnation.
 */
export function groupByIncarnation(
  reads: readonly Read[],
  findKills: KillLookup = () => [],
): Incarnation[] {
  const incarnations = new Map<string, Incarnation>();
  for (const read of reads) {
    const { node, invocation, completion } = read;
    const kill = findKills(node).find(({ to }) => to > invocation.index);
    if (kill !== undefined && kill.from < completion.index) continue;
    const end = kill?.to ?? Infinity;
    const { deltas } = incarnations.getOrInsertComputed(`${node} ${end}`, (): Incarnation => ({
      node,
      end,
      deltas: [],
    }));
    const { added, removed } = diffReads(deltas.at(-1)?.read, read.read);
    deltas.push({ ...read, added, removed });
  }
  return [...incarnations.values()];
}

function diffReads(last: SetRead | undefined, read: SetRead): Pick<ReadDelta, "added" | "removed"> {
  if (read.previous === last) return read;
  const before = last ? valueIds(last) : new Set<number>();
  const now = valueIds(read);
  return {
    added: Int32Array.from(now.difference(before)),
    removed: Int32Array.from(before.difference(now)),
  };
}

/**
 * Returns the IDs of the values that were acknowledged or read on a node that was not killed
 * afterwards. Any other value may have been lost when a node was killed, and no in-memory protocol
 * can prevent such a loss. Messages between nodes are not used as evidence that a node held a
 * value. A number in such a message may be a counter that only happens to equal the value.
 */
export function survivingValues(
  adds: readonly Call[],
  incarnations: readonly Incarnation[],
  findKills: KillLookup,
  store: ReadStore,
): ReadonlySet<number> {
  const surviving = new Set<number>();
  for (const { node, type, invocation, completion } of adds) {
    // An add that is concurrent with a kill may have been applied before the kill, so only adds
    // invoked after the node's last kill count.
    const hasSurvived = type === "ok" && (findKills(node).at(-1)?.to ?? -1) <= invocation.index;
    if (hasSurvived) surviving.add(store.getId(completion.value));
  }
  const survivors = incarnations.filter(({ end }) => end === Infinity);
  for (const { added } of survivors.flatMap(({ deltas }) => deltas)) {
    for (const id of added) surviving.add(id);
  }
  return surviving;
}

/**
 * Returns a function that lists the kills that may have hit a node. If it is unclear which nodes a
 * kill hit, the kill is attributed to every node. That can hide a real loss of values, which is
 * better than blaming a node for a loss that a kill caused.
 */
export function makeKillLookup(history: readonly Operation[]): KillLookup {
  const entries = history.filter(
    (operation) => !isClientOperation(operation) && operation.f === FAULT_KINDS.kill.startName,
  );
  // The nemesis records each kill as two entries: the kill's start, and then its end.
  const kills = entries.flatMap((started, index): Kill[] => {
    if (index % 2 === 1) return [];
    const ended = entries[index + 1];
    // A kill can hit no nodes at all. For example, `minority-third` picks none out of three nodes.
    if (ended?.value instanceof EdnMap && ended.value.entries.length === 0) return [];
    const names = extractNodeNames([started.value, ended?.value ?? null]);
    // If the end of the kill was not recorded, the kill may have taken effect at any later time.
    return [{ from: started.index, to: ended?.index ?? Number.MAX_SAFE_INTEGER, names }];
  });
  // Cache the result for each node, because the lookup is called for every operation.
  const byNode = new Map<NodeName, readonly Kill[]>();
  // A node is identified by a number if its name is unknown. Any kill may have hit such a node.
  return (node) =>
    byNode.getOrInsertComputed(node, () =>
      kills.filter(({ names }) => typeof node === "number" || names.size === 0 || names.has(node)),
    );
}

/** Extracts node names from Jepsen's `{"n1" :killed}` or from a plain list of names. */
function extractNodeNames(value: Edn): ReadonlySet<string> {
  if (typeof value === "string") return new Set([value]);
  const items = value instanceof EdnMap ? value.entries.map(([key]) => key) : getItems(value);
  return new Set((items ?? []).flatMap((item) => [...extractNodeNames(item)]));
}
