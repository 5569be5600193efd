/**
 * Finds and classifies cycles in a transaction dependency graph. A consistency model is violated if
 * the subgraph of the edge types it constrains has a strongly connected component, which takes linear
 * time to detect. A breadth-first search then extracts a shortest cycle as the witness.
 *
 * The anomaly names are those of elle.txn. Adya (1999) defines G0 (ww edges only), G1c (ww and wr),
 * G-single (one anti-dependency, or rw edge) and G2-item (several). Snapshot isolation allows only
 * cycles with two adjacent rw edges (Cerone and Gotsman 2016), hence G-nonadjacent.
 */

import { ANY, Graph, REASONS, cyclesAmong, type Reason } from "./graph.ts";
import { CYCLE_TESTS, impossibleAfter, type CycleTest } from "./models.ts";

type DataType = "G0" | "G1c" | "G-single-item" | "G-nonadjacent-item" | "G2-item";

/** The suffix `-process` or `-realtime` means that the cycle includes an edge of that order. */
type CycleType = `${DataType}${"" | "-process" | "-realtime"}`;

export interface Witness {
  /** `cycle-search-timeout` means that the search for a G-single-item cycle was inconclusive. */
  readonly type: CycleType | "cycle-search-timeout";
  /** The edges of the cycle. The last one leads back to the first. */
  readonly steps: readonly Step[];
  /** The size of the component, if the search timed out. */
  readonly searchedCount?: number;
}

export interface Step {
  readonly reason: Reason;
  readonly source: number;
  readonly target: number;
}

/** The budget of edge traversals for improving on a cycle that has already been found. */
const EDGES_FOR_SHORTER = 1_000_000;
/** The budget of edge traversals for finding a cycle with exactly one rw edge. */
const EDGES_FOR_SINGLE = 20_000_000;

/** Finds, in each strongly connected component, a cycle for each of the weakest models it violates. */
export function witnessesIn(graph: Graph): Witness[] {
  // As in Elle, a self-loop counts only within a larger component.
  const components = cyclesAmong(graph, ANY).filter(({ length }) => length > 1);
  return components.flatMap((nodes) => {
    const part = graph.partOf(nodes);
    const found: Witness[] = [];
    for (const test of CYCLE_TESTS) {
      if (impossibleAfter(found.map(({ type }) => type)).has(test.model)) continue;
      const cycle = contradictionOf(part, test);
      if (cycle === undefined) continue;
      const witness = explained(part, cycle, test);
      found.push(witness);
      // Models such as consistent view forbid only cycles with a single rw edge.
      if (witness.type === "G-nonadjacent-item") found.push(...withOneRw(part, test));
    }
    return found.map(({ steps, ...witness }) => ({
      ...witness,
      steps: steps.map(({ reason, source, target }) => {
        return { reason, source: nodes[source] ?? 0, target: nodes[target] ?? 0 };
      }),
    }));
  });
}

/** Returns a shortest cycle of the smallest component that violates the model, if there is one. */
function contradictionOf(graph: Graph, { reasons, isExtended }: CycleTest): number[] | undefined {
  const searched = isExtended ? withRwApart(graph, reasons) : graph;
  const wanted = isExtended ? ANY : reasons;
  const components = cyclesAmong(searched, wanted);
  const [smallest] = components.toSorted((left, right) => left.length - right.length);
  if (smallest === undefined) return undefined;
  const cycle = shortestCycle(searched.partOf(smallest), wanted);
  return cycle.map((index) => (smallest[index] ?? 0) % graph.size);
}

/**
 * Builds a graph of the given edge types plus rw edges, in which no path has two adjacent rw edges.
 * Each node is duplicated; rw edges lead into a node's copy, and the copy has no outgoing rw edges.
 */
function withRwApart(graph: Graph, reasons: number): Graph {
  const apart = new Graph(2 * graph.size);
  for (let source = 0; source < graph.size; source++) {
    for (const [target] of graph.from(source, REASONS.rw)) {
      apart.add(source, graph.size + target, REASONS.rw);
    }
    for (const [target, reason] of graph.from(source, reasons)) {
      apart.add(source, target, reason);
      apart.add(graph.size + source, target, reason);
    }
  }
  return apart;
}

/** The graph must be strongly connected by the given edge types. */
function shortestCycle(graph: Graph, reasons: number): number[] {
  const search = { left: EDGES_FOR_SHORTER };
  let shortest: number[] = [];
  for (let start = 0; start < graph.size; start++) {
    if (shortest.length > 0 && search.left <= 0) break;
    const cycle = wayBetween(graph, reasons, start, start, search);
    if (shortest.length === 0 || cycle.length < shortest.length) shortest = cycle;
  }
  return shortest;
}

/** Searches for a cycle with exactly one rw edge. */
function withOneRw(graph: Graph, test: CycleTest): Witness[] {
  const search = { left: EDGES_FOR_SINGLE };
  for (let source = 0; source < graph.size; source++) {
    for (const [target] of graph.from(source, REASONS.rw)) {
      if (search.left <= 0)
        return [{ type: "cycle-search-timeout", steps: [], searchedCount: graph.size }];
      const way = wayBetween(graph, test.reasons, target, source, search);
      if (way.length > 0) return [explained(graph, [source, ...way], test)];
    }
  }
  return [];
}

/** Breadth-first search. Returns a shortest path without its last node; empty if there is none. */
function wayBetween(
  graph: Graph,
  reasons: number,
  from: number,
  to: number,
  search: { left: number },
): number[] {
  const previous = new Map<number, number>();
  const reached = [from];
  for (const node of reached) {
    for (const [target] of graph.from(node, reasons)) {
      search.left--;
      if (target === to) {
        const way = [node];
        let at = node;
        while (at !== from) {
          at = previous.get(at) ?? from;
          way.push(at);
        }
        return way.toReversed();
      }
      if (target === from || previous.has(target)) continue;
      previous.set(target, node);
      reached.push(target);
    }
  }
  return [];
}

/**
 * When two transactions are joined by several edges, prefer the type that yields the most severe
 * anomaly: ww and wr first, then process and real-time order, and rw last.
 */
const PREFERENCE: readonly Reason[] = ["ww", "wr", "process", "realtime", "rw"];

function explained(graph: Graph, cycle: readonly number[], test: CycleTest): Witness {
  const allowed = test.reasons | (test.isExtended ? REASONS.rw : 0);
  const steps = cycle.map((source, index): Step => {
    const target = cycle[index + 1] ?? cycle[0] ?? source;
    const edges = [...graph.from(source, allowed)].filter(([other]) => other === target);
    const reason = PREFERENCE.find((name) =>
      edges.some(([, edge]) => (edge & REASONS[name]) !== 0),
    );
    if (reason === undefined) throw new Error(`No edge from ${source} to ${target} in the cycle`);
    return { reason, source, target };
  });
  return { type: typeOfCycle(steps.map(({ reason }) => reason)), steps: contracted(steps) };
}

/**
 * Collapses consecutive process or real-time edges, since those orders are transitive. Then rotates
 * the cycle so that it ends with the contradiction: an order edge if it has one, or else an rw edge.
 */
function contracted(steps: readonly Step[]): Step[] {
  const needed = steps.filter(
    ({ reason }, index) => !isOrder(reason) || steps.at(index - 1)?.reason !== reason,
  );
  const order = needed.findIndex(({ reason }) => isOrder(reason));
  const last = order < 0 ? needed.findLastIndex(({ reason }) => reason === "rw") : order;
  const rotated = [...needed.slice(last + 1), ...needed.slice(0, last + 1)];
  return rotated.map((step, index) => {
    return { ...step, target: (rotated[index + 1] ?? rotated[0] ?? step).source };
  });
}

/** Returns true for edges that come from timing rather than from data. */
export function isOrder(reason: Reason): reason is "process" | "realtime" {
  return reason === "process" || reason === "realtime";
}

/** Classifies a cycle by the sequence of its edge types. */
function typeOfCycle(reasons: readonly Reason[]): CycleType {
  const isAdjacent = reasons.some((reason, at) => reason === "rw" && reasons.at(at - 1) === "rw");
  const rwCount = reasons.filter((reason) => reason === "rw").length;
  const order = (["realtime", "process"] as const).find((reason) => reasons.includes(reason));
  const suffix = order === undefined ? "" : (`-${order}` as const);
  if (rwCount === 1) return `G-single-item${suffix}`;
  if (rwCount > 1) return isAdjacent ? `G2-item${suffix}` : `G-nonadjacent-item${suffix}`;
  if (reasons.includes("wr")) return `G1c${suffix}`;
  if (reasons.includes("ww")) return `G0${suffix}`;
  throw new Error(`A cycle cannot consist only of ${reasons.join(", ")} edges`);
}
