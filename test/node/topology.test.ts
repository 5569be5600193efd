import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import fc from "../support/properties.ts";
import { grid, line, total, tree, type Topology } from "../../src/node/topology.ts";

const RECORDED = `${import.meta.dir}/../recorded`;

/** The topology that Maelstrom sent in a recorded run. */
function recorded(run: string, node: string): Record<string, string[]> {
  const lines = readFileSync(`${RECORDED}/${run}/${node}.stdin.jsonl`, "utf8").split("\n");
  return JSON.parse(lines[1] ?? "").body.topology;
}

function nodeNames(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `n${index}`);
}

function toObject(topology: Topology): Record<string, readonly string[]> {
  return Object.fromEntries(topology);
}

describe("a topology matches the one that Maelstrom sent, including neighbour order", () => {
  test("for a grid of 5 nodes", () => {
    const names = ["n1", "n2", "n3", "n4", "n5"];
    expect(toObject(grid(names))).toEqual(recorded("grid-5", "n1"));
    expect([...grid(names).keys()]).toEqual(Object.keys(recorded("grid-5", "n1")));
  });

  test("for a tree of 25 nodes with fanout 4", () => {
    expect(toObject(tree(nodeNames(25), 4))).toEqual(recorded("tree4-25-partition", "n0"));
  });
});

describe("the line topology", () => {
  test("links each node to the next", () => {
    expect(toObject(line(nodeNames(3)))).toEqual({ n0: ["n1"], n1: ["n0", "n2"], n2: ["n1"] });
  });

  test("is empty if there is only one node", () => {
    expect(toObject(line(nodeNames(1)))).toEqual({});
  });
});

test("the total topology links every pair of nodes", () => {
  expect(toObject(total(nodeNames(3)))).toEqual({
    n0: ["n1", "n2"],
    n1: ["n0", "n2"],
    n2: ["n0", "n1"],
  });
});

test("the parent of node i in a tree is ⌊(i−1)/fanout⌋", () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 40 }),
      fc.integer({ min: 2, max: 4 }),
      (count, fanout) => {
        const names = nodeNames(count);
        const topology = tree(names, fanout);
        for (let index = 1; index < count; index++) {
          const parent = `n${Math.floor((index - 1) / fanout)}`;
          expect(topology.get(`n${index}`)?.[0]).toBe(parent);
        }
      },
    ),
  );
});

test("every topology is symmetric, connected and free of self-loops", () => {
  const builders = fc.constantFrom(grid, line, total, (names: readonly string[]) => tree(names, 3));
  fc.assert(
    fc.property(builders, fc.integer({ min: 2, max: 40 }), (build, count) => {
      const topology = build(nodeNames(count));
      const reached = new Set(["n0"]);
      for (const name of reached) {
        for (const other of topology.get(name) ?? []) {
          expect(other).not.toBe(name);
          expect(topology.get(other)).toContain(name);
          reached.add(other);
        }
      }
      expect(reached.size).toBe(count);
    }),
  );
});
