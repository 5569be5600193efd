/**
 * The configurations that test/bench/broadcast/tree.ts measures. Each configuration specifies a cluster, a
 * load and any faults, and becomes one row of the results.
 */

import { type StrategyName } from "../../../src/broadcast/strategies/index.ts";
import { parseScenario, type Scenario } from "../../../src/harness/run/faults/scenario.ts";
import { nodeNames, type TestOptions } from "../../../src/harness/workloads/test-options.ts";

export interface Row {
  readonly name: string;
  readonly options: Partial<TestOptions>;
  readonly strategy?: StrategyName;
  readonly flushMs?: number;
  /**
   * If set, the spread (the time that a value takes to reach every node) is measured only for
   * values that are broadcast during a partition.
   */
  readonly isPartitioned?: true;
}

function cluster(nodeCount: number, options: Partial<TestOptions> = {}): Partial<TestOptions> {
  return {
    nodes: nodeNames(nodeCount),
    concurrency: nodeCount,
    latencyMs: 100,
    rate: 100,
    timeLimitSeconds: 20,
    ...options,
  };
}

/**
 * A 25-node cluster for runs with random faults. The nemesis kills only one node at a time, so that
 * no value loses all its copies. The nemesis also never pauses a majority of the nodes.
 */
function faulty(options: Partial<TestOptions>): Partial<TestOptions> {
  const groups = {
    killGroups: ["one"],
    pauseGroups: ["one", "minority", "minority-third"],
  } as const;
  return cluster(25, { timeLimitSeconds: 60, ...groups, ...options });
}

/** A cluster that runs a scripted scenario. */
function scripted(rate: number, steps: string, nodeCount = 25): Partial<TestOptions> {
  return cluster(nodeCount, { rate, scenario: parseScenario(steps, nodeNames(nodeCount)) });
}

/** Broadcasts values of `length` characters, ten per second, rotating through the nodes. */
function longValues(length: number): Scenario {
  return Array.from({ length: 200 }, (_, index) => {
    const value = `${index} `.padEnd(length, "x");
    return { atMs: index * 100, action: "broadcast", value, node: `n${index % 25}` } as const;
  });
}

const LATENCIES_MS = [1, 10, 100, 260, 500, 1000, 1500];
const SIZES = [5, 25, 100, 200];

export const ROWS: readonly Row[] = [
  { name: "tree", options: cluster(25) },
  ...[100, 350, 900, 1000].map((flushMs) => {
    return { name: `tree --flush-ms ${flushMs}`, options: cluster(25), flushMs };
  }),
  { name: "direct", options: cluster(25), strategy: "direct" },
  { name: "direct, rate 10", options: cluster(25, { rate: 10 }), strategy: "direct" },
  { name: "uniform latency", options: cluster(25, { latencyDistribution: "uniform" }) },
  { name: "exponential latency", options: cluster(25, { latencyDistribution: "exponential" }) },
  { name: "5 nodes, no latency, rate 10", options: cluster(5, { latencyMs: 0, rate: 10 }) },
  ...SIZES.flatMap((nodeCount) =>
    LATENCIES_MS.map((latencyMs) => {
      return {
        name: `${nodeCount} nodes, ${latencyMs} ms`,
        options: cluster(nodeCount, { latencyMs }),
      };
    }),
  ),
  // Every node parses the whole topology message, which is slow with this many nodes. The line
  // topology has the shortest message.
  { name: "1000 nodes, rate 20", options: cluster(1000, { rate: 20, topology: "line" }) },
  { name: "1 % lost, rate 10", options: scripted(10, "0s lose 1%") },
  { name: "10 % lost, rate 10", options: scripted(10, "0s lose 10%") },
  { name: "30 % lost, rate 100", options: scripted(100, "0s lose 30%") },
  { name: "n0 dies, rate 100", options: scripted(100, "10s kill n0") },
  { name: "n0 pauses, rate 40", options: scripted(40, "10s pause n0") },
  { name: "65 nodes, n1 dies, rate 40", options: scripted(40, "10s kill n1", 65) },
  {
    name: "during ring partitions, rate 50",
    options: faulty({ rate: 50, faults: ["partition"], partitionKinds: ["majorities-ring"] }),
    isPartitioned: true,
  },
  {
    name: "values of 20,000 characters",
    options: cluster(25, { rate: 0, scenario: longValues(20_000) }),
  },
  {
    name: "a value, then silence for 300 s",
    options: { ...scripted(0, "0s broadcast 1 at n3"), timeLimitSeconds: 300 },
  },
  ...(["one", "majority", "minority-third", "majorities-ring"] as const).map((kind) => {
    return {
      name: `partition ${kind}`,
      options: faulty({ faults: ["partition"], partitionKinds: [kind] }),
    };
  }),
  {
    name: "repeated partitions of n0",
    options: faulty({ faults: ["partition"], partitionKinds: ["one"], isolatedNode: "n0" }),
  },
  { name: "one-way partitions", options: faulty({ faults: ["one-way"] }) },
  { name: "kill", options: faulty({ faults: ["kill"] }) },
  { name: "pause", options: faulty({ faults: ["pause"] }) },
  { name: "30% loss", options: faulty({ faults: ["loss"], lossProbability: 0.3 }) },
  {
    name: "50% duplicates",
    options: faulty({ faults: ["duplicate"], duplicateProbability: 0.5 }),
  },
];
