/**
 * The cycles of a graph of transactions, each of which contradicts a consistency model. That there is
 * one takes linear time to find out: a model holds only if the edges that it respects have no strongly
 * connected component. Then a search in breadth shows the shortest cycle.
 *
 * The types are those of elle.txn. Adya (1999) has G0 (writes only), G1c (writes and reads), G-single
 * (one anti-dependency, rw) and G2-item (several). Snapshot isolation allows a cycle only if two of
 * these follow each other (Cerone and Gotsman 2016), hence G-nonadjacent.
 */

import { ANY, Graph, REASONS, cyclesAmong, type Reason } from "./graph.ts";
import { CYCLE_TESTS, impossibleAfter, type CycleTest } from "./models.ts";

type DataType = "G0" | "G1c" | "G-single-item" | "G-nonadjacent-item" | "G2-item";

/** With `-process` or `-realtime`, the cycle needs the order of a process or of real time. */
type CycleType = `${DataType}${"" | "-process" | "-realtime"}`;

export interface Witness {
  /** A search that was given up leaves it open whether there is a cycle of the type G-single-item. */
  readonly type: CycleType | "cycle-search-timeout";
  /** The last one leads to the first. */
  readonly steps: readonly Step[];
  /** How many transactions there were, if the search was given up. */
  readonly searchedCount?: number;
}

export interface Step {
  readonly reason: Reason;
  readonly source: number;
  readonly target: number;
}

/** Edges that are followed for a cycle shorter than those that were found. */
const EDGES_FOR_SHORTER = 1_000_000;
/** Edges that are followed for a cycle with one rw edge. */
const EDGES_FOR_SINGLE = 20_000_000;

/** For each component of the graph a cycle for each of the weakest models that it contradicts. */
export function witnessesIn(graph: Graph): Witness[] {
  // As in Elle, what a transaction does by itself counts only where others are in a circle with it.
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
      // Consistent view and its like forbid only a cycle with a single rw edge.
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

/** A shortest cycle of the smallest component that contradicts the model; undefined if none does. */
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
 * The edges with these reasons, and rw edges that cannot follow each other: each node is there twice, and
 * they lead from its first place to the second place of another one.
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

/** The graph is strongly connected by these edges. */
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

/** A cycle with one rw edge, if there is one. */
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

/** The nodes of a shortest way, without the last one; empty if there is none. Searches in breadth. */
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
        for (let at = node; at !== from;) way.push((at = previous.get(at) ?? from));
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
 * Where an edge has several reasons, the one that makes the worst cycle: data before an order, and rw
 * last.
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
 * The order of real time, or of one process, leads on by itself: one step of it is enough. It comes last,
 * or else an anti-dependency does, as that contradicts the rest.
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

/** Whether an edge with this reason needs no data. */
export function isOrder(reason: Reason): reason is "process" | "realtime" {
  return reason === "process" || reason === "realtime";
}

/** The type of the cycle whose edges have these reasons, in their order. */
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
