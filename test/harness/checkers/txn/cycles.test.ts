import { describe, expect, test } from "bun:test";
import { Random } from "../../../../src/harness/run/random.ts";
import { findWitnesses } from "../../../../src/harness/checkers/txn/cycles.ts";
import {
  Graph,
  EDGE_TYPES,
  cyclicComponents,
  type EdgeType,
} from "../../../../src/harness/checkers/txn/graph.ts";
import { violatedModels } from "../../../../src/harness/checkers/txn/models.ts";

type Edge = readonly [source: number, target: number, edgeType: EdgeType];

function buildGraph(size: number, edges: readonly Edge[]): Graph {
  const graph = new Graph(size);
  for (const [source, target, edgeType] of edges) graph.add(source, target, EDGE_TYPES[edgeType]);
  return graph;
}

/**
 * Finds the graph's witnesses, and formats each as `type: node edge node edge …`. A witness is a
 * cycle that shows that a consistency model was violated.
 */
function formatWitnesses(size: number, edges: readonly Edge[]): string[] {
  return findWitnesses(buildGraph(size, edges)).map(({ type, steps }) => {
    return `${type}: ${steps.map(({ source, edgeType }) => `${source} ${edgeType}`).join(" ")}`;
  });
}

describe("findWitnesses", () => {
  test("classifies cycles by their edge types", () => {
    const types = [
      ["ww", "ww"],
      ["ww", "wr"],
      ["ww", "rw", "wr"],
      ["rw", "wr", "rw", "ww"],
      ["rw", "rw"],
      ["rw", "ww", "rw"],
      ["ww", "realtime"],
      ["rw", "process"],
    ] as const;
    const reported = types.map((edgeTypes) => {
      const edges = edgeTypes.map((edgeType, at): Edge => [
        at,
        (at + 1) % edgeTypes.length,
        edgeType,
      ]);
      return findWitnesses(buildGraph(edgeTypes.length, edges)).map(({ type }) => type);
    });
    expect(reported.flat()).toEqual([
      "G0",
      "G1c",
      "G-single-item",
      "G-nonadjacent-item",
      "G2-item",
      "G2-item",
      "G0-realtime",
      "G-single-item-process",
    ]);
  });

  test("reports a shortest cycle per component, for the weakest violated model only", () => {
    const edges: readonly Edge[] = [
      [0, 1, "ww"],
      [1, 2, "ww"],
      [2, 0, "ww"],
      [2, 1, "ww"],
      [1, 2, "wr"],
      [3, 4, "rw"],
      [4, 3, "rw"],
    ];
    expect(formatWitnesses(5, edges)).toEqual(["G0: 1 ww 2 ww", "G2-item: 3 rw 4 rw"]);
  });

  test("collapses consecutive real-time edges into one", () => {
    const edges: readonly Edge[] = [
      [0, 1, "rw"],
      [1, 2, "realtime"],
      [2, 3, "realtime"],
      [3, 0, "realtime"],
    ];
    expect(formatWitnesses(4, edges)).toEqual(["G-single-item-realtime: 0 rw 1 realtime"]);
  });
});

describe("in random graphs", () => {
  const seeds = Array.from({ length: 300 }, (_, seed) => seed);

  test("two nodes share a component exactly if each can reach the other", () => {
    for (const seed of seeds) {
      const random = new Random(seed, "components");
      const size = 2 + random.below(8);
      const edges = randomEdges(random, size, ["ww"]);
      const reach = transitiveClosure(size, edges);
      const cyclic = [...Array(size).keys()].filter((node) => reach[node]?.has(node));
      const components = Map.groupBy(cyclic, (node) =>
        cyclic.find((other) => reach[node]?.has(other) && reach[other]?.has(node)),
      );
      const found = cyclicComponents(buildGraph(size, edges), EDGE_TYPES.ww);
      expect([seed, ...found.toSorted(([a = 0], [b = 0]) => a - b)]).toEqual([
        seed,
        ...components.values(),
      ]);
    }
  });

  test("the witnesses rule out the same models as an enumeration of all cycles does", () => {
    for (const seed of seeds) {
      const random = new Random(seed, "cycles");
      const size = 2 + random.below(5);
      const edges = randomEdges(random, size, ["ww", "wr", "rw", "realtime"]);
      const reported = findWitnesses(buildGraph(size, edges)).map(({ type }) => type);
      const ruledOut = [...violatedModels(reported)].toSorted();
      expect([seed, ...ruledOut]).toEqual([
        seed,
        ...[...violatedModels(allCycleTypes(size, edges))].toSorted(),
      ]);
    }
  });
});

/**
 * Generates at most one edge per ordered pair of nodes. A real-time edge always points to a node
 * with a higher number.
 */
function randomEdges(random: Random, size: number, edgeTypes: readonly EdgeType[]): Edge[] {
  const edges = new Map<string, Edge>();
  for (let remaining = random.below(2 * size + 1); remaining > 0; remaining--) {
    const source = random.below(size);
    const target = random.below(size);
    const edgeType = random.pick(edgeTypes);
    if (source === target || (edgeType === "realtime" && source > target)) continue;
    edges.set(`${source} ${target}`, [source, target, edgeType]);
  }
  return [...edges.values()];
}

function transitiveClosure(size: number, edges: readonly Edge[]): Set<number>[] {
  return Array.from({ length: size }, (_, start) => {
    const reached = new Set<number>();
    const next = [start];
    for (const node of next) {
      for (const [source, target] of edges) {
        if (source !== node || reached.has(target)) continue;
        reached.add(target);
        next.push(target);
      }
    }
    return reached;
  });
}

/** Enumerates all simple cycles and returns their types. */
function allCycleTypes(size: number, edges: readonly Edge[]): Set<string> {
  const types = new Set<string>();
  const walk = (nodes: readonly number[], edgeTypes: readonly EdgeType[]): void => {
    for (const [source, target, edgeType] of edges) {
      if (source !== nodes.at(-1)) continue;
      const longer = [...edgeTypes, edgeType];
      if (target === nodes[0]) types.add(classify(longer));
      else if (!nodes.includes(target)) walk([...nodes, target], longer);
    }
  };
  for (let node = 0; node < size; node++) walk([node], []);
  return types;
}

function classify(edgeTypes: readonly EdgeType[]): string {
  const sequence = [...edgeTypes, ...edgeTypes.slice(0, 1)].join(" ");
  const rwCount = edgeTypes.filter((edgeType) => edgeType === "rw").length;
  const suffix = edgeTypes.includes("realtime") ? "-realtime" : "";
  if (rwCount === 1) return `G-single-item${suffix}`;
  if (rwCount > 1) return `${sequence.includes("rw rw") ? "G2" : "G-nonadjacent"}-item${suffix}`;
  return `${edgeTypes.includes("wr") ? "G1c" : "G0"}${suffix}`;
}
