/** Node positions for the cluster map. Both coordinates range from −1 to 1. */

import { hierarchy, tree } from "d3-hierarchy";

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** Places nodes in a circle, clockwise from the top. */
export function circle(count: number): Point[] {
  return Array.from({ length: count }, (_, node) => at((node / count) * 2 * Math.PI, 1));
}

/** Places nodes row by row, matching Maelstrom's grid topology. */
export function square(count: number): Point[] {
  const side = Math.ceil(Math.sqrt(count));
  const rows = Math.ceil(count / side);
  return Array.from({ length: count }, (_, node) => ({
    x: between(node % side, side),
    y: between(Math.floor(node / side), rows),
  }));
}

/** Like the grid, but with every other row reversed so that consecutive nodes are adjacent. */
export function winding(count: number): Point[] {
  const side = Math.ceil(Math.sqrt(count));
  return square(count).map(({ x, y }, node) => ({
    x: Math.floor(node / side) % 2 === 0 ? x : -x,
    y,
  }));
}

function between(index: number, among: number): number {
  return among === 1 ? 0 : ((index / (among - 1)) * 2 - 1) * 0.92;
}

/**
 * Places the root in the centre and each level of the tree on a ring around it. If there are several roots (killed
 * nodes, or subtrees that have not joined yet), the one with the most children takes the centre.
 */
export function radialTree(
  nodes: readonly string[],
  parents: ReadonlyMap<string, string | undefined>,
): Point[] {
  const children = Map.groupBy(nodes, (node) =>
    isInLoop(node, parents) ? undefined : parents.get(node),
  );
  const childrenOf = (node: string | undefined): readonly string[] => children.get(node) ?? [];
  const [top, ...others] = childrenOf(undefined).toSorted(
    (one, other) => childrenOf(other).length - childrenOf(one).length,
  );
  if (top === undefined) return [];
  const root = hierarchy(top, (node) => [...childrenOf(node), ...(node === top ? others : [])]);
  const laidOut = tree<string>()
    .size([2 * Math.PI, 1])
    .separation((one, other) => (one.parent === other.parent ? 1 : 2) / Math.max(1, one.depth))(
    root,
  );
  const points = new Map(laidOut.descendants().map(({ data, x, y }) => [data, at(x, y)]));
  return nodes.map((node) => points.get(node) ?? { x: 0, y: 0 });
}

/** True if a node is its own ancestor, which can happen briefly while the tree is being repaired. */
function isInLoop(node: string, parents: ReadonlyMap<string, string | undefined>): boolean {
  let next = parents.get(node);
  for (let steps = 0; next !== undefined && steps < parents.size; steps++) {
    if (next === node) return true;
    next = parents.get(next);
  }
  return false;
}

function at(angle: number, radius: number): Point {
  return { x: Math.sin(angle) * radius, y: -Math.cos(angle) * radius };
}
