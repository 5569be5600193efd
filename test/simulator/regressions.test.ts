/**
 * Regression tests for bugs that the simulator found. Each test runs one trial, which is a
 * simulated run of a cluster under a given load and given faults.
 */

import { describe, expect, test } from "bun:test";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../src/harness/workloads/test-options.ts";
import { CALM } from "./environment.ts";
import { runTrial, type Trial } from "./trial.ts";

function makeTrial(options: Partial<TestOptions>, overrides: Partial<Trial>): Trial {
  return {
    ...CALM,
    isCalm: false,
    options: completeOptions(options),
    node: { strategy: "tree" },
    hasDisks: false,
    ...overrides,
  };
}

const REGRESSIONS: readonly (readonly [string, Trial])[] = [
  [
    "converges promptly after all nodes were paused",
    makeTrial(
      {
        nodes: nodeNames(25),
        timeLimitSeconds: 20,
        rate: 1,
        latencyMs: 20,
        topology: "tree3",
        faults: ["partition", "pause", "duplicate"],
        duplicateProbability: 0.5,
        seed: 3314,
      },
      { node: { strategy: "direct" } },
    ),
  ],
  [
    "a node that restarts during a partition catches up",
    makeTrial(
      {
        nodes: nodeNames(25),
        timeLimitSeconds: 10,
        rate: 10,
        latencyDistribution: "exponential",
        topology: "tree2",
        faults: ["partition", "kill", "pause"],
        nemesisIntervalSeconds: 3,
        seed: 7718,
      },
      {
        node: { strategy: "tree", fanout: 3 },
        cuts: [
          {
            fromMs: 2499,
            untilMs: 5499,
            names: ["n10", "n15", "n14", "n22", "n5", "n19", "n23", "n2", "n9", "n7"],
            isOneWay: false,
          },
          { fromMs: 2799, untilMs: 5799, names: ["n21", "n8"], isOneWay: true },
        ],
      },
    ),
  ],
  [
    "a clock jump of ten seconds does not delay repair",
    makeTrial(
      {
        nodes: nodeNames(12),
        timeLimitSeconds: 5,
        rate: 1,
        faults: ["kill", "pause", "one-way", "loss"],
        lossProbability: 0.3,
        nemesisIntervalSeconds: 3,
        seed: 7786,
      },
      {
        jumps: [
          { name: "n10", atMs: 1793, byMs: 10_000 },
          { name: "n1", atMs: 1651, byMs: 10_000 },
          { name: "n5", atMs: 4411, byMs: 700 },
        ],
        hasPayloads: true,
      },
    ),
  ],
];

test.each(REGRESSIONS)("%s", async (_, trial) => {
  expect((await runTrial(trial)).failures).toEqual([]);
});

describe.each(["tree", "direct"] as const)("%s", (strategy) => {
  // The link is cut from the start, so the nodes have no RTT samples on which to base their retry
  // backoff. The delay between retries must still stay below 10 s, which is the time that the nodes
  // are given to converge after the heal.
  test.each([
    { seconds: 362, isOneWay: false },
    { seconds: 1000, isOneWay: true },
    { seconds: 3600, isOneWay: false },
  ])("converges within 10 s after a cut of $seconds s", async ({ seconds, isOneWay }) => {
    const trial = makeTrial(
      { nodes: nodeNames(2), timeLimitSeconds: 5, rate: 5, latencyMs: 100, seed: 1 },
      {
        node: { strategy },
        cuts: [{ fromMs: 0, untilMs: seconds * 1000, names: ["n0"], isOneWay }],
      },
    );
    const { failures, healsMs } = await runTrial(trial, 10_000);
    expect(failures).toEqual([]);
    expect(healsMs).toHaveLength(1);
  });

  // The outage hits n0, which the `tree` strategy uses as its root.
  test.each(["pause", "kill"] as const)("converges after an hour-long %s", async (kind) => {
    const trial = makeTrial(
      { nodes: nodeNames(3), timeLimitSeconds: 5, rate: 5, latencyMs: 100, seed: 1 },
      { node: { strategy }, outage: { kind, names: ["n0"], fromMs: 2000, untilMs: 3_602_000 } },
    );
    const { failures, healsMs } = await runTrial(trial);
    expect(failures).toEqual([]);
    expect(healsMs).toHaveLength(1);
    // A resumed node finds the values that it missed in its input queue, so it can converge at
    // once. A restarted node has to fetch those values, which takes time.
    if (kind === "kill") expect(healsMs[0]).toBeGreaterThan(0);
  });
});
