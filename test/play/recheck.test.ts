/**
 * The harness reports a message storm when the number of messages reaches a threshold. On a slow
 * machine, a storm may never reach that threshold. These tests check that the playground still
 * detects such a storm. The playground does so by repeating the run with a different latency.
 */

import { expect, test } from "bun:test";
import { type Experiment } from "../../src/play/experiment.ts";
import { DEFAULT_OWN_EXPERIMENT, type OwnNode, type OwnRun } from "../../src/play/own-node.ts";
import { type ClockKind } from "../../src/harness/spec.ts";
import { play } from "../../src/play/run-experiment.ts";
import { runWithRechecks } from "../../src/play/run-own-node.ts";

const OWN_NODE: OwnNode = {
  name: "node.py",
  workload: "broadcast",
  fragment: "",
  clock: "real",
  hasFixedRecovery: false,
  rerunHint: "",
};

const STORM: Experiment = {
  ...DEFAULT_OWN_EXPERIMENT,
  strategy: "storm",
  steps: [{ atMs: 100, action: "broadcast", value: 7, node: "n0" }],
};

/**
 * Returns the validity that the page would show on a machine that takes at least `hopMs` to deliver
 * a message.
 */
async function shownValidity(
  experiment: Experiment,
  hopMs: number,
  clock: ClockKind = "real",
): Promise<string> {
  const run = async (variant: Experiment): Promise<OwnRun> => {
    // Keep the recovery period short. `play` does not stop a storm at the harness's threshold, so
    // simulating a full recovery period would be far too slow.
    const slowed = {
      ...variant,
      latencyMs: Math.max(variant.latencyMs, hopMs),
      recoverySeconds: 1,
    };
    const commands = { playCommand: [], testCommand: [] };
    const details = { fragment: "", clock, failures: [], isShrunk: false, ...commands };
    return { ...(await play(slowed)), details, notes: [] };
  };
  return (await runWithRechecks(OWN_NODE, experiment, run)).record.verdict.validity;
}

test("a growing storm is not reported as valid, even on a machine so slow that removing the latency does not speed the storm up", async () => {
  expect(await shownValidity(STORM, 100)).toBe("unknown");
});

test.each([100, 0])(
  "a storm between two nodes is not reported as valid at %d ms of latency",
  async (latencyMs) => {
    expect(await shownValidity({ ...STORM, nodeCount: 2, latencyMs }, 10)).toBe("unknown");
  },
);

test("in virtual time a suspected storm does not change the verdict, because the machine's speed is irrelevant", async () => {
  expect(await shownValidity(STORM, 100, "virtual")).toBe("valid");
});

test.each(["flood", "tree"] as const)("a %s node is not mistaken for a storm", async (strategy) => {
  expect(await shownValidity({ ...STORM, strategy }, 0)).toBe("valid");
});
