/**
 * The dependency graph: a directed multigraph with typed edges, its strongly connected components,
 * and the process and real-time orders (as in elle.core).
 */

import { isEnded, type Call } from "../../history/calls.ts";

/** Edge types as bit flags. Two nodes may be joined by edges of several types. */
export const REASONS = { ww: 1, wr: 2, rw: 4, process: 8, realtime: 16 } as const;

export type Reason = keyof typeof REASONS;

type Edge = readonly [target: number, type: number];

/** Nodes are the integers from 0 to `size - 1`. */
export class Graph {
  /** Adjacency lists. An edge is packed as `32 * target + type`; objects take several times the memory. */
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

  add(source: number, target: number, reason: number): void {
    this.#edges[source]?.push(32 * target + reason);
  }

  /** Yields a node's outgoing edges whose type is in `mask`. */
  *from(source: number, wanted: number): Generator<Edge, void, undefined> {
    for (const edge of this.#edges[source] ?? []) {
      if ((edge & wanted) !== 0) yield [edge >> 5, edge & ANY];
    }
  }

  /** Returns the subgraph induced by `nodes`, renumbered by their position in that list. */
  partOf(nodes: readonly number[]): Graph {
    const indices = new Map(nodes.map((node, index) => [node, index]));
    const part = new Graph(nodes.length);
    for (const [index, node] of nodes.entries()) {
      for (const [target, reason] of this.from(node, ANY)) {
        const other = indices.get(target);
        if (other !== undefined) part.add(index, other, reason);
      }
    }
    return part;
  }
}

export const ANY: number = Object.values(REASONS).reduce((sum, reason) => sum | reason, 0);

/**
 * Returns the strongly connected components that contain a cycle, following only edges whose type is
 * in `mask`. This is Tarjan's algorithm (1972) with an explicit stack.
 */
export function cyclesAmong(graph: Graph, wanted: number): number[][] {
  const components: number[][] = [];
  /** Each node's discovery time, from 1, and the earliest one on the stack that it can reach. */
  const met = new Int32Array(graph.size);
  const earliest = new Int32Array(graph.size);
  const isOpen = new Uint8Array(graph.size);
  let now = 0;
  const open: number[] = [];
  const path: { readonly node: number; readonly edges: Iterator<Edge, void> }[] = [];
  const enter = (node: number): void => {
    met[node] = ++now;
    earliest[node] = now;
    isOpen[node] = 1;
    open.push(node);
    path.push({ node, edges: graph.from(node, wanted) });
  };
  for (let root = 0; root < graph.size; root++) {
    if (met[root] === 0) enter(root);
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      const { node, edges } = last;
      const edge = edges.next();
      if (!edge.done) {
        const [target] = edge.value;
        if (met[target] === 0) enter(target);
        else if (isOpen[target] === 1) lower(earliest, node, met[target] ?? 0);
        continue;
      }
      path.pop();
      const before = path.at(-1);
      if (before !== undefined) lower(earliest, before.node, earliest[node] ?? 0);
      if (earliest[node] !== met[node]) continue;
      const component = open.splice(open.lastIndexOf(node));
      for (const member of component) isOpen[member] = 0;
      const hasCycle =
        component.length > 1 || graph.from(node, wanted).some(([target]) => target === node);
      if (hasCycle) components.push(component.toSorted((one, other) => one - other));
    }
  }
  return components;
}

function lower(values: Int32Array, at: number, value: number): void {
  if (value < (values[at] ?? 0)) values[at] = value;
}

/** Links each successful call to its process's next one. `calls` must be in completion order. */
export function addProcessOrder(calls: readonly Call[], graph: Graph): void {
  const latest = new Map<number, number>();
  for (const [number, { process, type }] of calls.entries()) {
    if (type !== "ok") continue;
    const previous = latest.get(process);
    if (previous !== undefined) graph.add(previous, number, REASONS.process);
    latest.set(process, number);
  }
}

/**
 * Links each successful call to the calls invoked after it completed, omitting transitive edges.
 * A call therefore has at most one incoming real-time edge per process.
 */
export function addRealtimeOrder(calls: readonly Call[], graph: Graph): void {
  const beganAt = (number: number): number => calls[number]?.invocation.index ?? 0;
  const ended = calls.flatMap((call, number) => (isEnded(call) ? [number] : []));
  const begun = ended.toSorted((one, other) => beganAt(one) - beganAt(other));
  let next = 0;
  /** The most recently completed successful calls, which are all mutually concurrent. */
  let latest: readonly number[] = [];
  /** For each pending call, the frontier at its invocation. */
  const earlier = new Map<number, readonly number[]>();
  for (const [number, { completion, type }] of calls.entries()) {
    for (; next < begun.length && beganAt(begun[next] ?? 0) < completion.index; next++) {
      const begins = begun[next] ?? 0;
      for (const previous of latest) graph.add(previous, begins, REASONS.realtime);
      earlier.set(begins, latest);
    }
    if (type === "ok") {
      const implied = new Set(earlier.get(number));
      latest = [...latest.filter((other) => !implied.has(other)), number];
    }
    earlier.delete(number);
  }
}
