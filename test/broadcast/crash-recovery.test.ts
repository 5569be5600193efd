/**
 * Crash recovery of whole clusters, in virtual time. When a node crashes, its simulated disk loses
 * any writes that have not been fsynced.
 */

import { describe, expect, test } from "bun:test";
import { FAULTS } from "../../src/harness/run/faults/kinds.ts";
import { nodeNames, type TestOptions } from "../../src/harness/workloads/test-options.ts";
import { simulate } from "../../src/harness/simulate.ts";
import { makeNode } from "../../src/broadcast/make-node.ts";
import { DURABLE_STRATEGIES, expectRecovery } from "./all-faults.ts";

const BASE_OPTIONS: Partial<TestOptions> = {
  nodes: nodeNames(5),
  concurrency: 20,
  latencyMs: 10,
  rate: 50,
  timeLimitSeconds: 20,
  nemesisIntervalSeconds: 3,
  // One fixed seed keeps these tests fast. `make soak` covers other seeds.
  seed: 1,
};

/**
 * Simulates a run and counts the lost values. The count includes values that existed only on killed
 * nodes, which the metrics report separately.
 */
async function countLost(
  strategy: "tree" | "direct" | "retry" | "resend",
  options: Partial<TestOptions>,
  hasDisks = true,
): Promise<number> {
  const metrics = await simulate(
    { ...BASE_OPTIONS, ...options },
    (host) => makeNode(host, { strategy }),
    {
      hasDisks,
    },
  );
  return metrics.lostValues.length + metrics.lostWithNode;
}

const KILL_ALL: Partial<TestOptions> = { faults: ["kill"], killGroups: ["all"] };

test.each(DURABLE_STRATEGIES)(
  "%s loses nothing when all nodes are repeatedly killed at once",
  async (strategy) => expect(await countLost(strategy, KILL_ALL)).toBe(0),
);

test("without disks, values are lost when all nodes are repeatedly killed at once", async () => {
  expect(await countLost("tree", KILL_ALL, false)).toBeGreaterThan(10);
});

test.each(["tree", "direct"] as const)("%s loses nothing under all faults", async (strategy) => {
  expect(await countLost(strategy, { faults: FAULTS })).toBe(0);
});

describe.each(DURABLE_STRATEGIES)("%s", (strategy) => {
  // With these seeds, `direct` needs its sync after a restart: the random syncs come too late.
  test.each([10, 13])("recovers from all faults in the default period, with seed %d", (seed) =>
    expectRecovery(strategy, seed),
  );
});
