/**
 * Regression tests for bugs that the simulator found. Each test runs one trial, which consists of a
 * cluster, its load and its faults.
 */

import { describe, expect, test } from "bun:test";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../src/tester/workloads/test-options.ts";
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
  // backoff. The backoff must still stay below the recovery period of 10 s.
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

  // n0 is the root of the tree.
  test.each(["pause", "kill"] as const)("converges after an hour-long %s", async (kind) => {
    const trial = makeTrial(
      { nodes: nodeNames(3), timeLimitSeconds: 5, rate: 5, latencyMs: 100, seed: 1 },
      { node: { strategy }, outage: { kind, names: ["n0"], fromMs: 2000, untilMs: 3_602_000 } },
    );
    const { failures, healsMs } = await runTrial(trial);
    expect(failures).toEqual([]);
    expect(healsMs).toHaveLength(1);
    // A paused node finds the values in its input queue, but a restarted one has to fetch them.
    if (kind === "kill") expect(healsMs[0]).toBeGreaterThan(0);
  });
});
