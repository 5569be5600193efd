/**
 * Upper bounds on the message counts and latencies of the `tree` and `direct` strategies, with and
 * without faults. The cases that are slow to run are in costs.slow.ts. `bun test/bench/broadcast/tree.ts`
 * prints the full measurements.
 */

import { test } from "bun:test";
import { type NodeOptions } from "../../src/broadcast/make-node.ts";
import { nodeNames, type TestOptions } from "../../src/harness/workloads/test-options.ts";
import {
  CHALLENGE_3D,
  expectLatencyWithin,
  expectSpreadWithin,
  type LatencyLimits,
  type SpreadLimits,
} from "./cost-limits.ts";

const SMALL_CLUSTER: Partial<TestOptions> = {
  ...CHALLENGE_3D,
  nodes: nodeNames(5),
  latencyMs: 0,
  rate: 10,
};

test.each<[string, NodeOptions, Partial<TestOptions>, LatencyLimits]>([
  [
    "tree",
    { strategy: "tree" },
    CHALLENGE_3D,
    { messages: 1.65, p50: 160, p95: 305, p99: 316, max: 330 },
  ],
  [
    "tree with a 900 ms batching window",
    { strategy: "tree", flushMs: 900 },
    CHALLENGE_3D,
    { messages: 0.9, p50: 600, p95: 1000, p99: 1010, max: 1087 },
  ],
  [
    "tree with 5 nodes and no latency",
    { strategy: "tree" },
    SMALL_CLUSTER,
    { messages: 2.5, p50: 0, p95: 0, p99: 10, max: 10 },
  ],
])("%s: stays within its limits", (_, node, options, limits) =>
  expectLatencyWithin(node, options, limits),
);

test.each<[string, SpreadLimits]>([
  ["direct, rate 10", { messages: 21, p50: 115, p99: 120 }],
  ["1 % lost, rate 10", { messages: 9, p50: 450, p99: 1600 }],
  ["10 % lost, rate 10", { messages: 11, p50: 1300, p99: 2600 }],
  ["n0 dies, rate 100", { messages: 2.4, p50: 310, p99: 1650 }],
  ["a value, then silence for 300 s", { messages: 1100, p50: 220, p99: 220 }],
])("%s: stays within its limits", expectSpreadWithin);
