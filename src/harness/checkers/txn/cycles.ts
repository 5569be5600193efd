/**
 * Finds and classifies cycles in a transaction dependency graph. Each consistency model forbids
 * cycles of certain edge types. A model is therefore violated if the subgraph of those edges has a
 * non-trivial strongly connected component. Finding such a component takes linear time. A
 * breadth-first search then extracts a shortest cycle as the witness.
 *
 * The anomaly names are those of elle.txn. Adya (1999) defines G0 (ww edges only), G1c (ww and wr
 * edges), G-single (exactly one rw edge, also called an anti-dependency) and G2-item (several rw
 * edges). Snapshot isolation allows a cycle only if it has two adjacent rw edges (Cerone and
 * Gotsman 2016), so a cycle with several rw edges, no two adjacent, is named G-nonadjacent.
 */

import { ALL_EDGES, Graph, EDGE_TYPES, cyclicComponents, type EdgeType } from "./graph.ts";
import { CYCLE_TESTS, violatedModels, type CycleTest } from "./models.ts";

type BaseCycleType = "G0" | "G1c" | "G-single-item" | "G-nonadjacent-item" | "G2-item";

/** The suffix `-process` or `-realtime` means that the cycle includes an edge of that type. */
type CycleType = `${BaseCycleType}${"" | "-process" | "-realtime"}`;

/** A cycle that demonstrates an anomaly. */
export interface Witness {
  /** `cycle-search-timeout` means that the search for a G-single-item cycle was inconclusive. */
  readonly type: CycleType | "cycle-search-timeout";
  /** The edges of the cycle. The last edge ends where the first edge starts. */
  readonly steps: readonly Step[];
  /** If the search timed out, the size of the strongly connected component being searched. */
  readonly componentSize?: number;
}

export interface Step {
  readonly edgeType: EdgeType;
  readonly source: number;
  readonly target: number;
}

/** Once a cycle is found, the search for a shorter one stops after this many edge traversals. */
const SHORTEST_CYCLE_BUDGET = 1_000_000;
/** The search for a cycle with exactly one rw edge gives up after this many edge traversals. */
const SINGLE_RW_BUDGET = 20_000_000;

/**
 * Searches each strongly connected component for cycles. Weaker models are tested first. A model is
 * skipped if an earlier cycle from the same component already violates that model. Each witness
 * therefore refutes one of the weakest models that the component violates.
 */
export function findWitnesses(graph: Graph): Witness[] {
  // As in Elle, ignore a component that consists of one transaction with an edge to itself.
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
      // Models such as consistent-view allow this cycle, but forbid a cycle with a single rw edge.
      // To check those models, also search for a cycle with a single rw edge.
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

/**
 * Finds the smallest strongly connected component that violates the model, and returns a shortest
 * cycle in that component. Returns undefined if the model is not violated.
 */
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
 * Builds a graph from the rw edges and the edges in `mask`, such that no path has two adjacent rw
 * edges. To achieve that, each node gets a copy. Every rw edge leads to the copy of its target, and
 * a copy has no outgoing rw edges.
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

/** Returns a shortest cycle. The edges in `mask` must make the graph strongly connected. */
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

/**
 * Finds a shortest path by breadth-first search. Returns the nodes on the path, without the final
 * node `to`. The result is empty if there is no path.
 */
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
 * the cycle, because the explanation shown to the user presents the last edge as the contradiction.
 * A process or real-time edge comes last if the cycle has one. Otherwise an rw edge does.
 */
function normalizeCycle(steps: readonly Step[]): Step[] {
  const collapsed = steps.filter(
    ({ edgeType }, index) => !isOrderEdge(edgeType) || steps.at(index - 1)?.edgeType !== edgeType,
  );
  const orderIndex = collapsed.findIndex(({ edgeType }) => isOrderEdge(edgeType));
  const last =
    orderIndex < 0 ? collapsed.findLastIndex(({ edgeType }) => edgeType === "rw") : orderIndex;
  const rotated = [...collapsed.slice(last + 1), ...collapsed.slice(0, last + 1)];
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
