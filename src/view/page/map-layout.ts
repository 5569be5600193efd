/** Node positions for the cluster map. Both coordinates range from −1 to 1. */

import { hierarchy, tree } from "d3-hierarchy";

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** Places nodes in a circle, clockwise from the top. */
export function circleLayout(count: number): Point[] {
  return Array.from({ length: count }, (_, node) => fromPolar((node / count) * 2 * Math.PI, 1));
}

/** Places nodes row by row, matching Maelstrom's grid topology. */
export function gridLayout(count: number): Point[] {
  const side = Math.ceil(Math.sqrt(count));
  const rows = Math.ceil(count / side);
  return Array.from({ length: count }, (_, node) => ({
    x: gridCoordinate(node % side, side),
    y: gridCoordinate(Math.floor(node / side), rows),
  }));
}

/** Like the grid, but with every other row reversed so that consecutive nodes are adjacent. */
export function serpentineLayout(count: number): Point[] {
  const side = Math.ceil(Math.sqrt(count));
  return gridLayout(count).map(({ x, y }, node) => ({
    x: Math.floor(node / side) % 2 === 0 ? x : -x,
    y,
  }));
}

function gridCoordinate(index: number, count: number): number {
  return count === 1 ? 0 : ((index / (count - 1)) * 2 - 1) * 0.92;
}

/**
 * Places the root in the centre and each level of the tree on a ring around it. There can be
 * several roots, because any node without a parent counts as a root. Examples are a killed node,
 * and the head of a subtree that has not yet joined the tree. The root with the most children goes
 * in the centre.
 */
export function radialTreeLayout(
  nodes: readonly string[],
  parents: ReadonlyMap<string, string | undefined>,
): Point[] {
  const children = Map.groupBy(nodes, (node) =>
    isInCycle(node, parents) ? undefined : parents.get(node),
  );
  const getChildren = (node: string | undefined): readonly string[] => children.get(node) ?? [];
  const [mainRoot, ...otherRoots] = getChildren(undefined).toSorted(
    (a, b) => getChildren(b).length - getChildren(a).length,
  );
  if (mainRoot === undefined) return [];
  const root = hierarchy(mainRoot, (node) => [
    ...getChildren(node),
    ...(node === mainRoot ? otherRoots : []),
  ]);
  const laidOut = tree<string>()
    .size([2 * Math.PI, 1])
    .separation((a, b) => (a.parent === b.parent ? 1 : 2) / Math.max(1, a.depth))(root);
  const points = new Map(laidOut.descendants().map(({ data, x, y }) => [data, fromPolar(x, y)]));
  return nodes.map((node) => points.get(node) ?? { x: 0, y: 0 });
}

/**
 * True if a node is its own ancestor, which can happen briefly while the tree is being repaired.
 */
function isInCycle(node: string, parents: ReadonlyMap<string, string | undefined>): boolean {
  let next = parents.get(node);
  for (let steps = 0; next !== undefined && steps < parents.size; steps++) {
    if (next === node) return true;
    next = parents.get(next);
  }
  return false;
}

function fromPolar(angle: number, radius: number): Point {
  return { x: Math.sin(angle) * radius, y: -Math.cos(angle) * radius };
}
