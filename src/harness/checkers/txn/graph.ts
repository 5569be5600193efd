/**
 * The dependency graph between transactions: a directed multigraph with typed edges. This file also
 * finds the graph's strongly connected components, and adds edges for the process order and the
 * real-time order (as in elle.core).
 */

import { isCompleted, type Call } from "../../history/calls.ts";

/** Edge types as bit flags. Two nodes may be joined by edges of several types. */
export const EDGE_TYPES = { ww: 1, wr: 2, rw: 4, process: 8, realtime: 16 } as const;

export type EdgeType = keyof typeof EDGE_TYPES;

type Edge = readonly [target: number, type: number];

/** A directed multigraph whose nodes are the integers from 0 to `size - 1`. */
export class Graph {
  /**
   * The adjacency list of each node. An edge is packed into one number, `32 * target + type`,
   * because objects would take several times as much memory.
   */
  readonly #edges: readonly number[][];

  constructor(size: number) {
    this.#edges = Array.from({ length: size }, () => []);
  }

  get size(): number {
    return this.#edges.length;
  }

  get isEmpty(): boolean {
    return this.#edges.every(({ length }) => length === 0);
  }

  add(source: number, target: number, type: number): void {
    this.#edges[source]?.push(32 * target + type);
  }

  /** Yields a node's outgoing edges whose type is in `mask`. */
  *edgesFrom(source: number, mask: number): Generator<Edge, void, undefined> {
    for (const edge of this.#edges[source] ?? []) {
      if ((edge & mask) !== 0) yield [edge >> 5, edge & ALL_EDGES];
    }
  }

  /** Returns the subgraph induced by `nodes`, renumbered by their position in that list. */
  subgraph(nodes: readonly number[]): Graph {
    const indices = new Map(nodes.map((node, index) => [node, index]));
    const result = new Graph(nodes.length);
    for (const [index, node] of nodes.entries()) {
      for (const [target, type] of this.edgesFrom(node, ALL_EDGES)) {
        const other = indices.get(target);
        if (other !== undefined) result.add(index, other, type);
      }
    }
    return result;
  }
}

export const ALL_EDGES: number = Object.values(EDGE_TYPES).reduce((sum, type) => sum | type, 0);

/**
 * Returns the strongly connected components that contain a cycle, following only edges whose type
 * is in `mask`. This is Tarjan's algorithm (1972) with an explicit stack.
 */
export function cyclicComponents(graph: Graph, mask: number): number[][] {
  const components: number[][] = [];
  /** Each node's discovery time, counted from 1. It is 0 until the node is visited. */
  const discovery = new Int32Array(graph.size);
  /** For each node v, the earliest discovery time of any node on the stack that v can reach. */
  const lowLink = new Int32Array(graph.size);
  const isOnStack = new Uint8Array(graph.size);
  let clock = 0;
  const stack: number[] = [];
  const path: { readonly node: number; readonly edges: Iterator<Edge, void> }[] = [];
  const visit = (node: number): void => {
    discovery[node] = ++clock;
    lowLink[node] = clock;
    isOnStack[node] = 1;
    stack.push(node);
    path.push({ node, edges: graph.edgesFrom(node, mask) });
  };
  for (let root = 0; root < graph.size; root++) {
    if (discovery[root] === 0) visit(root);
    for (let frame = path.at(-1); frame !== undefined; frame = path.at(-1)) {
      const { node, edges } = frame;
      const edge = edges.next();
      if (!edge.done) {
        const [target] = edge.value;
        if (discovery[target] === 0) visit(target);
        else if (isOnStack[target] === 1) lowerTo(lowLink, node, discovery[target] ?? 0);
        continue;
      }
      path.pop();
      const parent = path.at(-1);
      if (parent !== undefined) lowerTo(lowLink, parent.node, lowLink[node] ?? 0);
      if (lowLink[node] !== discovery[node]) continue;
      const component = stack.splice(stack.lastIndexOf(node));
      for (const member of component) isOnStack[member] = 0;
      const hasCycle =
        component.length > 1 || graph.edgesFrom(node, mask).some(([target]) => target === node);
      if (hasCycle) components.push(component.toSorted((a, b) => a - b));
    }
  }
  return components;
}

function lowerTo(values: Int32Array, at: number, value: number): void {
  if (value < (values[at] ?? 0)) values[at] = value;
}

/**
 * Adds an edge from each successful call to the next successful call of the same process. `calls`
 * must be in completion order. A call's index in `calls` is its node in the graph.
 */
export function addProcessOrder(calls: readonly Call[], graph: Graph): void {
  const latest = new Map<number, number>();
  for (const [node, { process, type }] of calls.entries()) {
    if (type !== "ok") continue;
    const previous = latest.get(process);
    if (previous !== undefined) graph.add(previous, node, EDGE_TYPES.process);
    latest.set(process, node);
  }
}

/**
 * Adds an edge from each successful call to the calls invoked after it completed. Edges that follow
 * by transitivity are omitted, so a call has at most one incoming real-time edge per process.
 * `calls` must be in completion order.
 */
export function addRealtimeOrder(calls: readonly Call[], graph: Graph): void {
  const invokedAt = (node: number): number => calls[node]?.invocation.index ?? 0;
  const completed = calls.flatMap((call, node) => (isCompleted(call) ? [node] : []));
  const byInvocation = completed.toSorted((a, b) => invokedAt(a) - invokedAt(b));
  let next = 0;
  /** The most recently completed successful calls, which are all mutually concurrent. */
  let frontier: readonly number[] = [];
  /** For each pending call, the frontier at its invocation. */
  const frontierAtInvocation = new Map<number, readonly number[]>();
  for (const [node, { completion, type }] of calls.entries()) {
    while (next < byInvocation.length && invokedAt(byInvocation[next] ?? 0) < completion.index) {
      const invoked = byInvocation[next++] ?? 0;
      for (const previous of frontier) graph.add(previous, invoked, EDGE_TYPES.realtime);
      frontierAtInvocation.set(invoked, frontier);
    }
    if (type === "ok") {
      const implied = new Set(frontierAtInvocation.get(node));
      frontier = [...frontier.filter((other) => !implied.has(other)), node];
    }
    frontierAtInvocation.delete(node);
  }
}
