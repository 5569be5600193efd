/**
 * Maelstrom's broadcast topologies (see Maelstrom's workload/broadcast.clj). Each function maps
 * every node to its neighbours, listed in the same order as in Maelstrom.
 */

export type Topology = ReadonlyMap<string, readonly string[]>;

const NO_NEIGHBOUR = -1;

/** A square of side ⌈√n⌉, filled row by row. Neighbour order: below, above, right, left. */
export function grid(names: readonly string[]): Topology {
  const side = Math.ceil(Math.sqrt(names.length));
  return fromIndices(names, (index) => [
    index + side,
    index - side,
    (index + 1) % side > 0 ? index + 1 : NO_NEIGHBOUR,
    index % side > 0 ? index - 1 : NO_NEIGHBOUR,
  ]);
}

/** Each node is linked to the next. A one-node cluster gets an empty map, as in Maelstrom. */
export function line(names: readonly string[]): Topology {
  if (names.length === 1) return new Map();
  return fromIndices(names, (index) => [index - 1, index + 1]);
}

/** Each node is linked to all others. */
export function total(names: readonly string[]): Topology {
  return fromIndices(names, (index) => [...names.keys()].filter((other) => other !== index));
}

/** The parent of node i is node ⌊(i−1)/fanout⌋. Neighbour order: parent, then children. */
export function tree(names: readonly string[], fanout: number): Topology {
  return fromIndices(names, (index) => [
    Math.floor((index - 1) / fanout),
    ...Array.from({ length: fanout }, (_, child) => fanout * index + 1 + child),
  ]);
}

/** Builds a topology from neighbour indices, ignoring any that are out of range. */
function fromIndices(names: readonly string[], neighbours: (index: number) => number[]): Topology {
  return new Map(
    names.map((name, index) => [name, neighbours(index).flatMap((other) => names[other] ?? [])]),
  );
}
