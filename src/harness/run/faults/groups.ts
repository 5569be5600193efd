/**
 * Chooses the targets of a fault: the links to cut for Maelstrom's four kinds of partition
 * (jepsen.nemesis.combined/partition-specs) and for one-way partitions, and the nodes to kill or
 * pause (jepsen.nemesis.combined/db-nodes).
 */

import { type Cuts } from "../network.ts";
import { type Random } from "../random.ts";

export const PARTITION_KINDS = ["one", "majority", "minority-third", "majorities-ring"] as const;
export type PartitionKind = (typeof PARTITION_KINDS)[number];

/**
 * The kinds of group that a one-way partition can cut off. Each kind cuts off as many nodes as the
 * two-way partition of the same name.
 */
export const GROUP_KINDS = ["one", "majority", "minority-third"] as const;
export type GroupKind = (typeof GROUP_KINDS)[number];

/**
 * The largest cluster for which Jepsen builds a majorities ring as `perfectRing` does. Larger
 * clusters use `stochasticRing`.
 */
const MAX_PERFECT_RING_SIZE = 5;

export function partition(kind: PartitionKind, nodes: readonly string[], random: Random): Cuts {
  if (kind !== "majorities-ring") return cutLinks(nodes, pickGroup(kind, nodes, random), "rest");
  return nodes.length <= MAX_PERFECT_RING_SIZE
    ? perfectRing(nodes, random)
    : stochasticRing(nodes, random);
}

/**
 * Picks a random group to cut off. A "majority" partition splits the cluster into a majority and a
 * minority, and this function returns the minority.
 */
export function pickGroup(
  kind: GroupKind,
  nodes: readonly string[],
  random: Random,
): readonly string[] {
  return pickTargets(kind === "majority" ? "minority" : kind, nodes, random);
}

/**
 * Cuts the links between `group` and `others`. A "deaf" group cannot receive from the others, and a
 * "mute" group cannot send to them. By default, both directions are cut.
 */
export function cutLinks(
  nodes: readonly string[],
  group: readonly string[],
  others: readonly string[] | "rest",
  direction: "deaf" | "mute" | "both" = "both",
): Cuts {
  const inside = new Set(group);
  const outside = others === "rest" ? new Set(nodes).difference(inside) : new Set(others);
  return cutWhere(nodes, (receiver, source) => {
    const isInbound = inside.has(receiver) && outside.has(source);
    const isOutbound = inside.has(source) && outside.has(receiver);
    return (isInbound && direction !== "mute") || (isOutbound && direction !== "deaf");
  });
}

/**
 * Arranges the nodes in a random ring. Each node receives only from a window of ⌊n/2⌋ + 1 nodes
 * that is centred on the node itself. Every node therefore receives from a majority, and no two
 * nodes receive from the same majority (Jepsen's majorities-ring-perfect).
 */
function perfectRing(nodes: readonly string[], random: Random): Cuts {
  const ring = random.shuffle(nodes);
  const majority = Math.floor(ring.length / 2) + 1;
  const middle = Math.floor(majority / 2);
  const indices = new Map(ring.map((name, index) => [name, index]));
  return cutWhere(nodes, (receiver, source) => {
    const first = (indices.get(receiver) ?? 0) - middle;
    const distance = (indices.get(source) ?? 0) - first;
    return (distance + ring.length) % ring.length >= majority;
  });
}

/**
 * Builds a partition in which every node can reach a majority, counting itself (Jepsen's
 * majorities-ring-stochastic). Starting with no links, the algorithm repeatedly takes the node with
 * the fewest links, and links it to the least-connected node that is not yet its neighbour. Ties
 * are broken at random.
 */
function stochasticRing(nodes: readonly string[], random: Random): Cuts {
  const majority = Math.floor(nodes.length / 2) + 1;
  const links = new Map(nodes.map((name) => [name, new Set([name])]));
  const degree = (name: string): number => links.get(name)?.size ?? 0;
  for (;;) {
    const byDegree = random.shuffle(nodes).toSorted((a, b) => degree(a) - degree(b));
    const [first] = byDegree;
    if (first === undefined || degree(first) >= majority) break;
    const second = byDegree.find((name) => links.get(first)?.has(name) === false);
    if (second === undefined) break;
    links.get(first)?.add(second);
    links.get(second)?.add(first);
  }
  return cutWhere(nodes, (receiver, source) => links.get(receiver)?.has(source) === false);
}

/**
 * Cuts every link for which `isCut` returns true. Receivers with no cut links are omitted from the
 * result.
 */
function cutWhere(
  nodes: readonly string[],
  isCut: (receiver: string, source: string) => boolean,
): Cuts {
  const cuts = new Map<string, ReadonlySet<string>>();
  for (const receiver of nodes) {
    const sources = nodes.filter((source) => source !== receiver && isCut(receiver, source));
    if (sources.length > 0) cuts.set(receiver, new Set(sources));
  }
  return cuts;
}

/**
 * Each kind says how many nodes to kill or pause. `some`, which Jepsen writes as nil, means a
 * random, non-zero number of nodes.
 */
export const TARGET_KINDS = [
  "some",
  "one",
  "minority-third",
  "minority",
  "majority",
  "all",
] as const;
export type TargetKind = (typeof TARGET_KINDS)[number];

/** Picks a random group whose size is set by `kind`. The result is in the same order as `nodes`. */
export function pickTargets(
  kind: TargetKind,
  nodes: readonly string[],
  random: Random,
): readonly string[] {
  const shuffled = random.shuffle(nodes);
  const picked = new Set(shuffled.slice(0, targetCount(kind, nodes.length, random)));
  return nodes.filter((name) => picked.has(name));
}

function targetCount(kind: TargetKind, nodeCount: number, random: Random): number {
  switch (kind) {
    case "some":
      return 1 + random.below(nodeCount);
    case "one":
      return 1;
    case "minority-third":
      return Math.floor((nodeCount - 1) / 3);
    case "minority":
      return Math.floor(nodeCount / 2);
    case "majority":
      return Math.floor(nodeCount / 2) + 1;
    case "all":
      return nodeCount;
  }
}
