/** Cluster state at a point in time (value counts, partitions, tree parents) and the links between nodes. */

import { grid } from "../../node/topology.ts";
import { firstWhere } from "./lists.ts";
import { type Fault, type Run } from "./run.ts";

export interface Counts {
  /** Number of values broadcast so far. */
  readonly broadcast: number;
  /** Number of those values that each node holds. */
  readonly onNode: ReadonlyMap<string, number>;
}

/** Returns a function that counts values at any time. A long run has a million changes, so they are sorted once up front. */
export function countsOf({ nodes, values }: Run): (atMs: number) => Counts {
  const broadcasts: number[] = [];
  const gains = new Map(nodes.map((node) => [node, [] as number[]]));
  const losses = new Map(nodes.map((node) => [node, [] as number[]]));
  for (const { broadcastMs, moments } of values.values()) {
    // Skip values that no client broadcast, or a node's count could exceed the total.
    if (broadcastMs === undefined) continue;
    broadcasts.push(broadcastMs);
    for (const { node, timeMs, isGain } of moments) {
      (isGain ? gains : losses).get(node)?.push(timeMs);
    }
  }
  for (const times of [broadcasts, ...gains.values(), ...losses.values()]) {
    times.sort((one, other) => one - other);
  }
  return (atMs) => {
    const until = (times: readonly number[] = []): number =>
      firstWhere(times, (timeMs) => timeMs > atMs);
    return {
      broadcast: until(broadcasts),
      onNode: new Map(
        nodes.map((node) => [node, until(gains.get(node)) - until(losses.get(node))]),
      ),
    };
  };
}

export function faultsAt({ faults, endMs: lastMs }: Run, timeMs: number): readonly Fault[] {
  return faults.filter(
    // A fault that is never healed is still active at the final instant.
    ({ startMs, endMs }) => startMs <= timeMs && (timeMs < endMs || endMs === lastMs),
  );
}

/** Maps each node to the senders it cannot receive from. */
type Cuts = ReadonlyMap<string, ReadonlySet<string>>;

export interface Hearing {
  readonly cuts: Cuts;
  readonly killed: ReadonlySet<string>;
  readonly paused: ReadonlySet<string>;
  readonly groups: readonly (readonly string[])[];
}

export function hearingAt(run: Run, timeMs: number): Hearing {
  const faults = faultsAt(run, timeMs);
  const cuts = cutsOf(faults);
  const hitBy = (...kinds: readonly Fault["kind"][]): ReadonlySet<string> =>
    new Set(faults.filter(({ kind }) => kinds.includes(kind)).flatMap(({ nodes }) => nodes));
  return {
    cuts,
    killed: hitBy("kill", "stop"),
    paused: hitBy("pause"),
    groups: groupsOf(run.nodes, cuts),
  };
}

export function cutsOf(faults: readonly Fault[]): Cuts {
  const cuts = new Map<string, Set<string>>();
  for (const [receiver, sources] of faults.flatMap((fault) => fault.cuts)) {
    const unheard = cuts.get(receiver) ?? new Set();
    for (const source of sources) unheard.add(source);
    cuts.set(receiver, unheard);
  }
  return cuts;
}

/** True if the relation holds between `a` and `b` in either direction. */
export function isPair(
  sets: ReadonlyMap<string, ReadonlySet<string>>,
  one: string,
  other: string,
): boolean {
  return sets.get(one)?.has(other) === true || sets.get(other)?.has(one) === true;
}

/** Splits the nodes into connected components, counting only links that work in both directions. */
export function groupsOf(nodes: readonly string[], cuts: Cuts): readonly (readonly string[])[] {
  const groups: string[][] = [];
  const left = new Set(nodes);
  for (const first of left) {
    const group = new Set([first]);
    // Breadth-first search: iterating a Set also visits the items added along the way.
    for (const node of group) {
      for (const other of left) {
        if (isPair(cuts, node, other)) continue;
        group.add(other);
        left.delete(other);
      }
    }
    groups.push(nodes.filter((node) => group.has(node)));
  }
  return groups;
}

/** Two nodes, or a node and a service, that exchanged messages. Ordered as in the run's node list. */
export type Link = readonly [one: string, other: string];

export function linksOf({ messages, nodes, services }: Run): readonly Link[] {
  const names = [...nodes, ...services];
  const targets = new Map(names.map((name) => [name, new Set<string>()]));
  for (const { src, dest } of messages) targets.get(src)?.add(dest);
  return names.flatMap((one, index) =>
    names
      .slice(index + 1)
      .flatMap((other) => (isPair(targets, one, other) ? [[one, other] as const] : [])),
  );
}

/** Maps each node to its parent in the broadcast tree, if it has one. */
export type Parents = ReadonlyMap<string, string | undefined>;

/**
 * Each node's parent at the given time, taken from the protocol's messages or, failing that, from the links. A
 * node's first known parent also applies to earlier times.
 */
export function parentsAt({ places }: Run, links: readonly Link[], atMs: number): Parents {
  if (!isTold(places)) return new Map(links.map(([one, other]) => [other, one]));
  const parents = new Map<string, string | undefined>();
  for (const { timeMs, node, parent } of places) {
    if (timeMs <= atMs || !parents.has(node)) parents.set(node, parent);
  }
  return parents;
}

function isTold(places: Run["places"]): boolean {
  return places.some(({ parent }) => parent !== undefined);
}

/** Arrangement of the nodes on the map. "grid" matches Maelstrom's grid topology. */
export type Layout = "tree" | "grid" | "line" | "circle";

/** The layouts that suit a run, best first. Services go in the centre of the circle, so they rule out the others. */
export function layoutsOf(
  { nodes, places, services }: Run,
  links: readonly Link[],
): readonly Layout[] {
  if (services.length > 0) return ["circle"];
  const beside = grid(nodes);
  const isGrid = links.every(([one, other]) => beside.get(one)?.includes(other));
  const isLine = links.every(([one, other]) => nodes.indexOf(other) === nodes.indexOf(one) + 1);
  // In a tree, every node but the root has exactly one link to an earlier node.
  const children = new Set(links.map(([, other]) => other));
  const isTree = links.length === children.size && links.length === nodes.length - 1;
  const found = new Set<Layout>(isTold(places) ? ["tree"] : []);
  if (isGrid) found.add("grid");
  if (isLine) found.add("line");
  if (isTree) found.add("tree");
  return [...found.add("circle")];
}
