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
import { chooseRecheck } from "../../src/play/recheck.ts";
import { runWithRechecks } from "../../src/play/run-own-node.ts";
import { type RunView } from "../../src/view/run/run.ts";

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

function toOwnRun(view: RunView, clock: ClockKind): OwnRun {
  const commands = { playCommand: [], testCommand: [] };
  const details = { fragment: "", clock, failures: [], isShrunk: false, ...commands };
  return { ...view, details, notes: [] };
}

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
    return toOwnRun(await play(slowed), clock);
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

test("requests are delayed for an election only if all of them are early and the run can be longer", async () => {
  const view = await play({ ...STORM, strategy: "flood" });
  const verdict = { ...view.record.verdict, validity: "invalid" as const };
  const run = toOwnRun({ ...view, record: { ...view.record, verdict } }, "virtual");
  const delayed = (timesMs: readonly number[], timeLimitSeconds = 11): unknown => {
    const steps = timesMs.map((atMs) => ({ atMs, action: "ask", node: "n0", body: {} }) as const);
    const experiment = { ...DEFAULT_OWN_EXPERIMENT, steps, timeLimitSeconds };
    const recheck = chooseRecheck({ ...OWN_NODE, workload: "lin-kv" }, experiment, run);
    return recheck?.experiment.steps.map(({ atMs }) => atMs);
  };
  expect(delayed([100, 600])).toEqual([10_100, 10_600]);
  expect(delayed([2000, 10_100])).toBeUndefined();
  expect(delayed([])).toBeUndefined();
  expect(delayed([100], 295)).toBeUndefined();
});
