/**
 * Upper bounds on the message counts and latencies of `tree` and `direct`, with and without faults.
 * `bun test/measure/tree.ts` prints the full measurements.
 */

import { expect, test } from "bun:test";
import { makeNode, type NodeOptions } from "../../src/broadcast/make-node.ts";
import { nodeNames, type TestOptions } from "../../src/tester/workloads/test-options.ts";
import { quantile } from "../../src/tester/checkers/sets/set-full.ts";
import { simulate } from "../../src/tester/virtual.ts";
import { ROWS } from "../measure/rows.ts";
import { inspectableNodes } from "../support/nodes.ts";
import { watchSpread } from "../support/spread.ts";

const CHALLENGE_3D: Partial<TestOptions> = {
  nodes: nodeNames(25),
  latencyMs: 100,
  rate: 100,
  timeLimitSeconds: 20,
  seed: 1,
};
const SMALL_CLUSTER: Partial<TestOptions> = {
  ...CHALLENGE_3D,
  nodes: nodeNames(5),
  latencyMs: 0,
  rate: 10,
};

/** Percentiles are of the stable latency, in ms. */
interface LatencyLimits {
  /** Server messages per operation, assuming that half of all operations are broadcasts. */
  readonly messages: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

test.each<[string, NodeOptions, Partial<TestOptions>, LatencyLimits]>([
  [
    "tree",
    { strategy: "tree" },
    CHALLENGE_3D,
    { messages: 1.65, p50: 160, p95: 305, p99: 316, max: 330 },
  ],
  [
    "tree with a 900 ms window",
    { strategy: "tree", flushMs: 900 },
    CHALLENGE_3D,
    { messages: 0.9, p50: 600, p95: 1000, p99: 1010, max: 1087 },
  ],
  [
    "direct",
    { strategy: "direct" },
    CHALLENGE_3D,
    { messages: 12.9, p50: 88, p95: 100, p99: 104, max: 108 },
  ],
  [
    "tree with 5 nodes and no latency",
    { strategy: "tree" },
    SMALL_CLUSTER,
    { messages: 2.5, p50: 0, p95: 0, p99: 10, max: 10 },
  ],
])("%s: stays within its limits", async (_, node, options, limits) => {
  const { perBroadcast, p50, p95, p99, max, lost } = await simulate(options, (host) =>
    makeNode(host, node),
  );
  const metrics = { messages: perBroadcast / 2, p50, p95, p99, max };
  for (const name of ["messages", "p50", "p95", "p99", "max"] as const) {
    expect(metrics[name], name).toBeLessThanOrEqual(limits[name]);
  }
  expect(lost).toBe(0);
});

/** Percentiles are of the time that a value takes from the first node to the last, in ms. */
interface SpreadLimits {
  /** Server messages per operation. */
  readonly messages: number;
  readonly p50: number;
  readonly p99: number;
}

test.each<[string, SpreadLimits]>([
  ["direct, rate 10", { messages: 21, p50: 115, p99: 120 }],
  ["1 % lost, rate 10", { messages: 9, p50: 450, p99: 1600 }],
  ["10 % lost, rate 10", { messages: 11, p50: 1300, p99: 2600 }],
  ["30 % lost, rate 100", { messages: 3, p50: 1800, p99: 3500 }],
  ["n0 dies, rate 100", { messages: 2.4, p50: 310, p99: 1650 }],
  ["n0 pauses, rate 40", { messages: 6.9, p50: 380, p99: 1700 }],
  ["65 nodes, n1 dies, rate 40", { messages: 9.5, p50: 520, p99: 2100 }],
  ["during ring partitions, rate 50", { messages: 4, p50: 1050, p99: 2900 }],
  ["values of 20,000 characters", { messages: 12.5, p50: 330, p99: 450 }],
  ["a value, then silence for 300 s", { messages: 1100, p50: 220, p99: 220 }],
])("%s: stays within its limits", async (name, limits) => {
  const row = ROWS.find((candidate) => candidate.name === name);
  if (row === undefined) throw new Error(`Unknown benchmark: ${name}`);
  const { strategy = "tree", isPartitioned } = row;
  // The first 50 steps are representative, and keep the test fast.
  const options = { ...row.options, scenario: row.options.scenario?.slice(0, 50) ?? [] };
  const nodes = inspectableNodes({ strategy });
  const spread = watchSpread(nodes, { ...options, isPartitioned });
  const { perBroadcast } = await simulate({ ...options, seed: 1 }, spread.makeProgram, {
    observer: spread.observer,
  });
  const spreadsMs = spread.spreadsMs();
  const metrics = {
    messages: perBroadcast / (options.rate === 0 ? 1 : 2),
    p50: quantile(spreadsMs, 0.5),
    p99: quantile(spreadsMs, 0.99),
  };
  for (const metric of ["messages", "p50", "p99"] as const) {
    expect(metrics[metric], metric).toBeLessThanOrEqual(limits[metric]);
  }
});
