import fc from "../../../support/properties.ts";
import { describe, expect, test } from "bun:test";
import {
  cutLinks,
  pickGroup,
  pickTargets,
  partition,
  PARTITION_KINDS,
  type PartitionKind,
  type TargetKind,
} from "../../../../src/harness/run/faults/groups.ts";
import { type Cuts } from "../../../../src/harness/run/network.ts";
import { nodeNames } from "../../../../src/harness/workloads/test-options.ts";
import { Random } from "../../../../src/harness/run/random.ts";

const clusters = fc.integer({ min: 1, max: 30 }).map(nodeNames);
const seeds = fc.nat();

function makePartition(kind: PartitionKind, nodes: readonly string[], seed: number): Cuts {
  return partition(kind, nodes, new Random(seed, "test"));
}

/** The nodes that `receiver` can receive from, including itself. */
function visibleTo(receiver: string, nodes: readonly string[], cuts: Cuts): readonly string[] {
  return nodes.filter((source) => !cuts.get(receiver)?.has(source));
}

/** The sizes of the connected components, in ascending order. */
function componentSizes(nodes: readonly string[], cuts: Cuts): readonly number[] {
  const unvisited = new Set(nodes);
  const sizes: number[] = [];
  for (const start of nodes) {
    if (!unvisited.delete(start)) continue;
    const component = [start];
    for (const member of component) {
      for (const source of visibleTo(member, nodes, cuts)) {
        if (unvisited.delete(source)) component.push(source);
      }
    }
    sizes.push(component.length);
  }
  return sizes.toSorted((a, b) => a - b);
}

describe("every partition", () => {
  const kinds = fc.constantFrom(...PARTITION_KINDS);

  test("lets each node reach itself", () => {
    fc.assert(
      fc.property(kinds, clusters, seeds, (kind, nodes, seed) => {
        const cuts = makePartition(kind, nodes, seed);
        for (const name of nodes) expect(visibleTo(name, nodes, cuts)).toContain(name);
      }),
    );
  });

  test("has an entry for a receiver only if at least one of the receiver's inbound links is cut", () => {
    fc.assert(
      fc.property(kinds, clusters, seeds, (kind, nodes, seed) => {
        for (const sources of makePartition(kind, nodes, seed).values())
          expect(sources.size).toBeGreaterThan(0);
      }),
    );
  });
});

/** Asserts that a cluster of n nodes splits into a group of `sizeOf(n)` and the rest. */
function expectSizes(kind: PartitionKind, sizeOf: (count: number) => number): void {
  fc.assert(
    fc.property(clusters, seeds, (nodes, seed) => {
      const small = sizeOf(nodes.length);
      const sizes = [small, nodes.length - small].filter((size) => size > 0);
      sizes.sort((a, b) => a - b);
      expect(componentSizes(nodes, makePartition(kind, nodes, seed))).toEqual(sizes);
    }),
  );
}

describe("a two-sided partition", () => {
  test("one: isolates a single node", () => {
    expectSizes("one", () => 1);
  });

  test("majority: cuts off ⌊n/2⌋ nodes", () => {
    expectSizes("majority", (count) => Math.floor(count / 2));
  });

  test("minority-third: cuts off ⌊(n−1)/3⌋ nodes, so none if n ≤ 3", () => {
    expectSizes("minority-third", (count) => Math.floor((count - 1) / 3));
    expect(makePartition("minority-third", nodeNames(3), 1).size).toBe(0);
  });

  test("cuts every link between the two sides", () => {
    const cuts = cutLinks(["n1", "n2", "n3"], ["n2"], "rest");
    expect([...cuts]).toEqual([
      ["n1", new Set(["n2"])],
      ["n2", new Set(["n1", "n3"])],
      ["n3", new Set(["n2"])],
    ]);
  });
});

describe("majorities-ring", () => {
  const kind = "majorities-ring";

  test("lets each node receive from a majority", () => {
    fc.assert(
      fc.property(clusters, seeds, (nodes, seed) => {
        const majority = Math.floor(nodes.length / 2) + 1;
        const cuts = makePartition(kind, nodes, seed);
        for (const name of nodes) {
          expect(visibleTo(name, nodes, cuts).length).toBeGreaterThanOrEqual(majority);
        }
      }),
    );
  });

  test("keeps the cluster transitively connected", () => {
    fc.assert(
      fc.property(clusters, seeds, (nodes, seed) => {
        expect(componentSizes(nodes, makePartition(kind, nodes, seed))).toEqual([nodes.length]);
      }),
    );
  });

  test("3 to 5 nodes: each node receives from a distinct, minimal majority", () => {
    fc.assert(
      fc.property(fc.integer({ min: 3, max: 5 }).map(nodeNames), seeds, (nodes, seed) => {
        const cuts = makePartition(kind, nodes, seed);
        const visible = nodes.map((name) => visibleTo(name, nodes, cuts));
        const majority = Math.floor(nodes.length / 2) + 1;
        expect(visible.map(({ length }) => length)).toEqual(nodes.map(() => majority));
        expect(new Set(visible.map((names) => names.join())).size).toBe(nodes.length);
      }),
    );
  });

  test("3 nodes: every cut is one-way", () => {
    const nodes = nodeNames(3);
    const cuts = makePartition(kind, nodes, 1);
    for (const [receiver, sources] of cuts) {
      for (const source of sources) expect(cuts.get(source)?.has(receiver)).toBe(false);
    }
    expect(cuts.size).toBe(3);
  });

  test("5 nodes: each node is cut off in both directions from two nodes that can reach each other", () => {
    const cuts = makePartition(kind, nodeNames(5), 1);
    for (const [receiver, sources] of cuts) {
      const [a = "", b = ""] = sources;
      expect([cuts.get(a)?.has(receiver), cuts.get(b)?.has(receiver)]).toEqual([true, true]);
      expect(cuts.get(a)?.has(b)).toBe(false);
    }
  });

  test("over 5 nodes: cuts are symmetric, and each node receives from at most a majority plus one", () => {
    fc.assert(
      fc.property(fc.integer({ min: 6, max: 30 }).map(nodeNames), seeds, (nodes, seed) => {
        const cuts = makePartition(kind, nodes, seed);
        const majority = Math.floor(nodes.length / 2) + 1;
        for (const name of nodes) {
          const visible = visibleTo(name, nodes, cuts);
          expect(visible.length).toBeLessThanOrEqual(majority + 1);
          for (const source of visible) expect(visibleTo(source, nodes, cuts)).toContain(name);
        }
      }),
    );
  });
});

describe("a one-way partition", () => {
  test("deaf: cuts only the group's inbound links", () => {
    expect([...cutLinks(["n1", "n2", "n3"], ["n2"], "rest", "deaf")]).toEqual([
      ["n2", new Set(["n1", "n3"])],
    ]);
  });

  test("mute: cuts only the group's outbound links", () => {
    expect([...cutLinks(["n1", "n2", "n3"], ["n2"], "rest", "mute")]).toEqual([
      ["n1", new Set(["n2"])],
      ["n3", new Set(["n2"])],
    ]);
  });
});

test("every node is equally likely to be cut off", () => {
  const random = new Random(1, "test");
  const counts = new Map<string, number>();
  for (let round = 0; round < 5000; round++) {
    for (const name of pickGroup("one", nodeNames(5), random)) {
      counts.set(name, (counts.get(name) ?? 0) + 1);
    }
  }
  for (const count of counts.values()) expect(Math.abs(count - 1000)).toBeLessThan(150);
});

/** The distinct group sizes that occur in 500 random picks. */
function sizes(kind: TargetKind, nodeCount: number): ReadonlySet<number> {
  const random = new Random(1, "targets");
  const nodes = nodeNames(nodeCount);
  return new Set(
    Array.from({ length: 500 }, () => pickTargets(kind, nodes, random).length).toSorted(),
  );
}

describe("the number of nodes to kill or pause is the same as in Jepsen", () => {
  test.each([
    ["one", [1, 1, 1, 1, 1]],
    ["minority-third", [0, 0, 0, 1, 1]],
    ["minority", [0, 1, 1, 2, 2]],
    ["majority", [1, 2, 2, 3, 3]],
    ["all", [1, 2, 3, 4, 5]],
  ] as const)("%s, for 1 to 5 nodes", (kind, counts) => {
    counts.forEach((count, index) => expect(sizes(kind, index + 1)).toEqual(new Set([count])));
  });

  test("some: any non-zero number of nodes", () => {
    expect(sizes("some", 5)).toEqual(new Set([1, 2, 3, 4, 5]));
  });
});

test("targets are picked uniformly at random, and are returned in node order", () => {
  const random = new Random(1, "targets");
  const nodes = nodeNames(12);
  const counts = new Map<string, number>();
  for (let round = 0; round < 2000; round++) {
    const picked = pickTargets("minority", nodes, random);
    expect(picked).toEqual(nodes.filter((name) => picked.includes(name)));
    for (const name of picked) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  for (const name of nodes) expect(Math.abs((counts.get(name) ?? 0) - 1000)).toBeLessThan(120);
});
