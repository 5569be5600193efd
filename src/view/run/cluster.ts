/**
 * The cluster's state at a point in time: value counts, faults, and each node's parent in the
 * broadcast tree. This module also finds the pairs of nodes that exchanged messages, and chooses
 * layouts for drawing the cluster.
 */

import { grid } from "../../node/topology.ts";
import { binarySearch } from "./arrays.ts";
import { type Fault, type RunView } from "./run.ts";

export interface ValueCounts {
  /** Number of values broadcast so far. */
  readonly broadcast: number;
  /** Number of those values that each node holds. */
  readonly onNode: ReadonlyMap<string, number>;
}

/**
 * Returns a function that gives the value counts at any time. Nodes gain or lose a value up to a
 * million times during a lengthy run, so the timestamps of these changes are sorted once, and each
 * call uses binary search.
 */
export function makeValueCounter({ nodes, values }: RunView): (atMs: number) => ValueCounts {
  const broadcasts: number[] = [];
  const gains = new Map(nodes.map((node) => [node, [] as number[]]));
  const losses = new Map(nodes.map((node) => [node, [] as number[]]));
  for (const { broadcastMs, changes } of values.values()) {
    // Skip values that no client broadcast. Otherwise a node's count could exceed the total.
    if (broadcastMs === undefined) continue;
    broadcasts.push(broadcastMs);
    for (const { node, timeMs, isGain } of changes) {
      (isGain ? gains : losses).get(node)?.push(timeMs);
    }
  }
  for (const times of [broadcasts, ...gains.values(), ...losses.values()]) {
    times.sort((a, b) => a - b);
  }
  return (atMs) => {
    const countSoFar = (times: readonly number[] = []): number =>
      binarySearch(times, (timeMs) => timeMs > atMs);
    return {
      broadcast: countSoFar(broadcasts),
      onNode: new Map(
        nodes.map((node) => [node, countSoFar(gains.get(node)) - countSoFar(losses.get(node))]),
      ),
    };
  };
}

export function faultsAt({ faults, endMs: runEndMs }: RunView, timeMs: number): readonly Fault[] {
  return faults.filter(
    // A fault that is never healed ends when the run does, but is still active at that instant.
    ({ startMs, endMs }) => startMs <= timeMs && (timeMs < endMs || endMs === runEndMs),
  );
}

/** Maps each node to the senders it cannot receive from. */
type Cuts = ReadonlyMap<string, ReadonlySet<string>>;

export interface ClusterStatus {
  readonly cuts: Cuts;
  readonly killed: ReadonlySet<string>;
  readonly paused: ReadonlySet<string>;
  /** The groups of nodes that can reach each other. Without a partition there is only one group. */
  readonly groups: readonly (readonly string[])[];
}

export function clusterStatusAt(run: RunView, timeMs: number): ClusterStatus {
  const faults = faultsAt(run, timeMs);
  const cuts = mergeCuts(faults);
  const nodesAffectedBy = (...kinds: readonly Fault["kind"][]): ReadonlySet<string> =>
    new Set(faults.filter(({ kind }) => kinds.includes(kind)).flatMap(({ nodes }) => nodes));
  return {
    cuts,
    killed: nodesAffectedBy("kill", "stop"),
    paused: nodesAffectedBy("pause"),
    groups: connectedComponents(run.nodes, cuts),
  };
}

export function mergeCuts(faults: readonly Fault[]): Cuts {
  const cuts = new Map<string, Set<string>>();
  for (const [receiver, sources] of faults.flatMap((fault) => fault.cuts)) {
    const blocked = cuts.get(receiver) ?? new Set();
    for (const source of sources) blocked.add(source);
    cuts.set(receiver, blocked);
  }
  return cuts;
}

/** True if `sets.get(a)` contains `b`, or `sets.get(b)` contains `a`. */
export function isRelated(
  sets: ReadonlyMap<string, ReadonlySet<string>>,
  a: string,
  b: string,
): boolean {
  return sets.get(a)?.has(b) === true || sets.get(b)?.has(a) === true;
}

/** Splits the nodes into connected components, counting only links that work in both directions. */
export function connectedComponents(
  nodes: readonly string[],
  cuts: Cuts,
): readonly (readonly string[])[] {
  const groups: string[][] = [];
  const unvisited = new Set(nodes);
  for (const first of unvisited) {
    const group = new Set([first]);
    // Breadth-first search: iterating a Set also visits the items added along the way.
    for (const node of group) {
      for (const peer of unvisited) {
        if (isRelated(cuts, node, peer)) continue;
        group.add(peer);
        unvisited.delete(peer);
      }
    }
    groups.push(nodes.filter((node) => group.has(node)));
  }
  return groups;
}

/**
 * Two nodes, or a node and a service, that exchanged messages. `a` comes before `b` in the run's
 * list of nodes, and services come last.
 */
export type Link = readonly [a: string, b: string];

export function findLinks({ messages, nodes, services }: RunView): readonly Link[] {
  const names = [...nodes, ...services];
  const targets = new Map(names.map((name) => [name, new Set<string>()]));
  for (const { src, dest } of messages) targets.get(src)?.add(dest);
  return names.flatMap((a, index) =>
    names.slice(index + 1).flatMap((b) => (isRelated(targets, a, b) ? [[a, b] as const] : [])),
  );
}

/** Maps each node to its parent in the broadcast tree, if it has one. */
export type Parents = ReadonlyMap<string, string | undefined>;

/**
 * Returns each node's parent at the given time, as inferred from the protocol's messages. If no
 * message has revealed a node's parent by that time, the earliest parent known for that node is
 * returned instead.
 *
 * If the messages reveal no parents at all, the first node of each link is taken as the parent of
 * the second.
 */
export function parentsAt(
  { parentChanges }: RunView,
  links: readonly Link[],
  atMs: number,
): Parents {
  if (!hasKnownParents(parentChanges)) return new Map(links.map(([a, b]) => [b, a]));
  const parents = new Map<string, string | undefined>();
  for (const { timeMs, node, parent } of parentChanges) {
    if (timeMs <= atMs || !parents.has(node)) parents.set(node, parent);
  }
  return parents;
}

function hasKnownParents(parentChanges: RunView["parentChanges"]): boolean {
  return parentChanges.some(({ parent }) => parent !== undefined);
}

/** Arrangement of the nodes on the map. "grid" matches Maelstrom's grid topology. */
export type Layout = "tree" | "grid" | "line" | "circle";

/**
 * Returns the layouts that suit a run, best first. A run with services always uses the circle,
 * because services are drawn in the centre of the circle.
 */
export function suitableLayouts(
  { nodes, parentChanges, services }: RunView,
  links: readonly Link[],
): readonly Layout[] {
  if (services.length > 0) return ["circle"];
  const gridNeighbours = grid(nodes);
  const isGrid = links.every(([a, b]) => gridNeighbours.get(a)?.includes(b));
  const isLine = links.every(([a, b]) => nodes.indexOf(b) === nodes.indexOf(a) + 1);
  // In a tree, every node but the root has exactly one link to a node that precedes it in `nodes`.
  const children = new Set(links.map(([, b]) => b));
  const isTree = links.length === children.size && links.length === nodes.length - 1;
  const layouts = new Set<Layout>(hasKnownParents(parentChanges) ? ["tree"] : []);
  if (isGrid) layouts.add("grid");
  if (isLine) layouts.add("line");
  if (isTree) layouts.add("tree");
  return [...layouts.add("circle")];
}
