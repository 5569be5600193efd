/**
 * Finds and classifies cycles in a transaction dependency graph. A consistency model is violated if
 * the subgraph of the edge types it constrains has a strongly connected component, which takes linear
 * time to detect. A breadth-first search then extracts a shortest cycle as the witness.
 *
 * The anomaly names are those of elle.txn. Adya (1999) defines G0 (ww edges only), G1c (ww and wr),
 * G-single (one anti-dependency, or rw edge) and G2-item (several). Snapshot isolation allows only
 * cycles with two adjacent rw edges (Cerone and Gotsman 2016), hence G-nonadjacent.
 */

import { ALL_EDGES, Graph, EDGE_TYPES, cyclicComponents, type EdgeType } from "./graph.ts";
import { CYCLE_TESTS, violatedModels, type CycleTest } from "./models.ts";

type BaseCycleType = "G0" | "G1c" | "G-single-item" | "G-nonadjacent-item" | "G2-item";

/** The suffix `-process` or `-realtime` means that the cycle includes an edge of that order. */
type CycleType = `${BaseCycleType}${"" | "-process" | "-realtime"}`;

export interface Witness {
  /** `cycle-search-timeout` means that the search for a G-single-item cycle was inconclusive. */
  readonly type: CycleType | "cycle-search-timeout";
  /** The edges of the cycle. The last one leads back to the first. */
  readonly steps: readonly Step[];
  /** The size of the component, if the search timed out. */
  readonly componentSize?: number;
}

export interface Step {
  readonly edgeType: EdgeType;
  readonly source: number;
  readonly target: number;
}

/** The budget of edge traversals for improving on a cycle that has already been found. */
const SHORTEST_CYCLE_BUDGET = 1_000_000;
/** The budget of edge traversals for finding a cycle with exactly one rw edge. */
const SINGLE_RW_BUDGET = 20_000_000;

/** Finds, in each strongly connected component, a cycle for each of the weakest models it violates. */
export function findWitnesses(graph: Graph): Witness[] {
  // As in Elle, a self-loop counts only within a larger component.
  const components = cyclicComponents(graph, ALL_EDGES).filter(({ length }) => length > 1);
  return components.flatMap((nodes) => {
    const component = graph.subgraph(nodes);
    const found: Witness[] = [];
    for (const test of CYCLE_TESTS) {
      if (violatedModels(found.map(({ type }) => type)).has(test.model)) continue;
      const cycle = findViolation(component, test);
      if (cycle === undefined) continue;
      const witness = toWitness(component, cycle, test);
      found.push(witness);
      // Models such as consistent view forbid only cycles with a single rw edge.
      if (witness.type === "G-nonadjacent-item") found.push(...findSingleRwCycle(component, test));
    }
    return found.map(({ steps, ...witness }) => ({
      ...witness,
      steps: steps.map(({ edgeType, source, target }) => {
        return { edgeType, source: nodes[source] ?? 0, target: nodes[target] ?? 0 };
      }),
    }));
  });
}

/** Returns a shortest cycle of the smallest component that violates the model, if there is one. */
function findViolation(
  graph: Graph,
  { mask, allowsNonAdjacentRw }: CycleTest,
): number[] | undefined {
  const searched = allowsNonAdjacentRw ? withNonAdjacentRw(graph, mask) : graph;
  const searchMask = allowsNonAdjacentRw ? ALL_EDGES : mask;
  const components = cyclicComponents(searched, searchMask);
  const [smallest] = components.toSorted((left, right) => left.length - right.length);
  if (smallest === undefined) return undefined;
  const cycle = shortestCycle(searched.subgraph(smallest), searchMask);
  return cycle.map((index) => (smallest[index] ?? 0) % graph.size);
}

/**
 * Builds a graph of the given edge types plus rw edges, in which no path has two adjacent rw edges.
 * Each node is duplicated; rw edges lead into a node's copy, and the copy has no outgoing rw edges.
 */
function withNonAdjacentRw(graph: Graph, mask: number): Graph {
  const result = new Graph(2 * graph.size);
  for (let source = 0; source < graph.size; source++) {
    for (const [target] of graph.edgesFrom(source, EDGE_TYPES.rw)) {
      result.add(source, graph.size + target, EDGE_TYPES.rw);
    }
    for (const [target, edgeType] of graph.edgesFrom(source, mask)) {
      result.add(source, target, edgeType);
      result.add(graph.size + source, target, edgeType);
    }
  }
  return result;
}

/** The graph must be strongly connected by the given edge types. */
function shortestCycle(graph: Graph, mask: number): number[] {
  const budget = { left: SHORTEST_CYCLE_BUDGET };
  let shortest: number[] = [];
  for (let start = 0; start < graph.size; start++) {
    if (shortest.length > 0 && budget.left <= 0) break;
    const cycle = shortestPath(graph, mask, start, start, budget);
    if (shortest.length === 0 || cycle.length < shortest.length) shortest = cycle;
  }
  return shortest;
}

/** Searches for a cycle with exactly one rw edge. */
function findSingleRwCycle(graph: Graph, test: CycleTest): Witness[] {
  const budget = { left: SINGLE_RW_BUDGET };
  for (let source = 0; source < graph.size; source++) {
    for (const [target] of graph.edgesFrom(source, EDGE_TYPES.rw)) {
      if (budget.left <= 0) {
        return [{ type: "cycle-search-timeout", steps: [], componentSize: graph.size }];
      }
      const path = shortestPath(graph, test.mask, target, source, budget);
      if (path.length > 0) return [toWitness(graph, [source, ...path], test)];
    }
  }
  return [];
}

/** Breadth-first search. Returns a shortest path without its last node; empty if there is none. */
function shortestPath(
  graph: Graph,
  mask: number,
  from: number,
  to: number,
  budget: { left: number },
): number[] {
  const previous = new Map<number, number>();
  const queue = [from];
  for (const node of queue) {
    for (const [target] of graph.edgesFrom(node, mask)) {
      budget.left--;
      if (target === to) {
        const path = [node];
        let at = node;
        while (at !== from) {
          at = previous.get(at) ?? from;
          path.push(at);
        }
        return path.toReversed();
      }
      if (target === from || previous.has(target)) continue;
      previous.set(target, node);
      queue.push(target);
    }
  }
  return [];
}

/**
 * When two transactions are joined by several edges, prefer the type that yields the most severe
 * anomaly: ww and wr first, then process and real-time order, and rw last.
 */
const EDGE_PREFERENCE: readonly EdgeType[] = ["ww", "wr", "process", "realtime", "rw"];

function toWitness(graph: Graph, cycle: readonly number[], test: CycleTest): Witness {
  const allowed = test.mask | (test.allowsNonAdjacentRw ? EDGE_TYPES.rw : 0);
  const steps = cycle.map((source, index): Step => {
    const target = cycle[index + 1] ?? cycle[0] ?? source;
    const edges = [...graph.edgesFrom(source, allowed)].filter(([other]) => other === target);
    const edgeType = EDGE_PREFERENCE.find((name) =>
      edges.some(([, edge]) => (edge & EDGE_TYPES[name]) !== 0),
    );
    if (edgeType === undefined) throw new Error(`No edge from ${source} to ${target} in the cycle`);
    return { edgeType, source, target };
  });
  return {
    type: classifyCycle(steps.map(({ edgeType }) => edgeType)),
    steps: normalizeCycle(steps),
  };
}

/**
 * Collapses consecutive process or real-time edges, since those orders are transitive. Then rotates
 * the cycle so that it ends with the contradiction: an order edge if it has one, or else an rw edge.
 */
function normalizeCycle(steps: readonly Step[]): Step[] {
  const needed = steps.filter(
    ({ edgeType }, index) => !isOrderEdge(edgeType) || steps.at(index - 1)?.edgeType !== edgeType,
  );
  const order = needed.findIndex(({ edgeType }) => isOrderEdge(edgeType));
  const last = order < 0 ? needed.findLastIndex(({ edgeType }) => edgeType === "rw") : order;
  const rotated = [...needed.slice(last + 1), ...needed.slice(0, last + 1)];
  return rotated.map((step, index) => {
    return { ...step, target: (rotated[index + 1] ?? rotated[0] ?? step).source };
  });
}

/** Returns true for edges that come from timing rather than from data. */
export function isOrderEdge(edgeType: EdgeType): edgeType is "process" | "realtime" {
  return edgeType === "process" || edgeType === "realtime";
}

/** Classifies a cycle by the sequence of its edge types. */
function classifyCycle(edgeTypes: readonly EdgeType[]): CycleType {
  const isAdjacent = edgeTypes.some(
    (edgeType, at) => edgeType === "rw" && edgeTypes.at(at - 1) === "rw",
  );
  const rwCount = edgeTypes.filter((edgeType) => edgeType === "rw").length;
  const order = (["realtime", "process"] as const).find((edgeType) => edgeTypes.includes(edgeType));
  const suffix = order === undefined ? "" : (`-${order}` as const);
  if (rwCount === 1) return `G-single-item${suffix}`;
  if (rwCount > 1) return isAdjacent ? `G2-item${suffix}` : `G-nonadjacent-item${suffix}`;
  if (edgeTypes.includes("wr")) return `G1c${suffix}`;
  if (edgeTypes.includes("ww")) return `G0${suffix}`;
  throw new Error(`A cycle cannot consist only of ${edgeTypes.join(", ")} edges`);
}
