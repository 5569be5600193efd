/**
 * The cases of costs.test.ts that take too long for `make test`. `make soak` runs them.
 *
 *     bun test ./test/simulator/costs.slow.ts
 */

import { setDefaultTimeout, test } from "bun:test";
import {
  CHALLENGE_3D,
  expectLatencyWithin,
  expectSpreadWithin,
  type SpreadLimits,
} from "./cost-limits.ts";

setDefaultTimeout(120_000);

test("the direct strategy stays within its message and latency limits", () =>
  expectLatencyWithin({ strategy: "direct" }, CHALLENGE_3D, {
    messages: 12.9,
    p50: 88,
    p95: 100,
    p99: 104,
    max: 108,
  }));

test.each<[string, SpreadLimits]>([
  ["n0 pauses, rate 40", { messages: 6.9, p50: 380, p99: 1700 }],
  ["values of 20,000 characters", { messages: 12.5, p50: 330, p99: 450 }],
  ["30 % lost, rate 100", { messages: 3, p50: 1800, p99: 3500 }],
  ["65 nodes, n1 dies, rate 40", { messages: 9.5, p50: 520, p99: 2100 }],
  ["during ring partitions, rate 50", { messages: 4, p50: 1050, p99: 2900 }],
])("the benchmark '%s' stays within its message and latency limits", expectSpreadWithin);
