import { describe, expect, test } from "bun:test";
import { parseScenario } from "../../src/harness/run/faults/scenario.ts";
import { nodeNames } from "../../src/harness/workloads/test-options.ts";
import { DEFAULT_EXPERIMENT, type Experiment } from "../../src/play/experiment.ts";
import { play } from "../../src/play/run-experiment.ts";
import { valuesHeldBy } from "../../src/view/run/trace.ts";
import { outsideTimeLimit } from "../support/expected-text.ts";

const NODES = nodeNames(7);

function experimentWith(strategy: Experiment["strategy"]): Experiment {
  return {
    ...DEFAULT_EXPERIMENT,
    strategy,
    nodeCount: NODES.length,
    latencyMs: 40,
    rate: 60,
    timeLimitSeconds: 4,
    recoverySeconds: 2,
    faults: ["partition", "duplicate", "loss"],
    nemesisIntervalSeconds: 1,
    seed: 5,
    steps: parseScenario('1s kill n1; 2s restart n1; 2s broadcast "a string" at n2', NODES),
  };
}

describe("running an experiment", () => {
  test("stops at the event limit, without a verdict", async () => {
    const run = await play(experimentWith("storm"), { maxEvents: 20_000 });
    expect(run.eventMs.length).toBeWithin(20_000, 30_000);
    expect(run.record.verdict).toMatchObject({
      validity: "none",
      headline:
        "The test was stopped after 0.5 s, so there is no verdict. It produced too many messages to display.",
    });
  });

  test("shows the values on a killed node's disk, even if the run stopped at the event limit", async () => {
    const held: number[] = [];
    for (const hasDisks of [false, true]) {
      const run = await play({ ...experimentWith("retry"), hasDisks }, { maxEvents: 1500 });
      expect(run.record.verdict.validity).toBe("none");
      // n1 is down at 1500 ms.
      held.push(valuesHeldBy(run, "n1", 1500).length);
    }
    const [heldWithoutDisk = NaN, heldWithDisk = NaN] = held;
    expect(heldWithoutDisk).toBe(0);
    expect(heldWithDisk).toBeGreaterThan(10);
  });

  test("rejects a step that is scheduled after the time limit", async () => {
    const steps = [{ atMs: 9000, action: "heal" }] as const;
    const run = play({ ...experimentWith("tree"), steps });
    await expect(run).rejects.toThrow(outsideTimeLimit("9s heal", 4));
  });
});
