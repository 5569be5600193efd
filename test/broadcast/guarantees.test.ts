/**
 * Checks each cell of the table of delivery guarantees in src/docs/strategies.md.
 */

import { describe, expect, test } from "bun:test";
import { type FaultName } from "../../src/harness/run/faults/kinds.ts";
import { completeOptions, nodeNames } from "../../src/harness/workloads/test-options.ts";
import { type StrategyName } from "../../src/broadcast/strategies/index.ts";
import { CALM } from "../simulator/environment.ts";
import { runTrial, type Trial } from "../simulator/trial.ts";

type Fault = FaultName | "none";

const ALL_FAULTS = ["none", "duplicate", "pause", "loss", "partition", "one-way", "kill"] as const;

interface Guarantee {
  readonly strategy: StrategyName;
  /** The faults from which the strategy recovers, so that all nodes converge. */
  readonly tolerates: readonly Fault[];
}

/**
 * `storm` is left out because it never stops sending. test/explore/explorer.test.ts checks that
 * behaviour.
 */
const GUARANTEES: readonly Guarantee[] = [
  { strategy: "local", tolerates: [] },
  { strategy: "flood", tolerates: ["none", "duplicate", "pause"] },
  { strategy: "relay", tolerates: ["none", "duplicate", "pause"] },
  { strategy: "retry", tolerates: ALL_FAULTS.filter((fault) => fault !== "kill") },
  { strategy: "resend", tolerates: ALL_FAULTS.filter((fault) => fault !== "kill") },
  { strategy: "direct", tolerates: ALL_FAULTS },
  { strategy: "tree", tolerates: ALL_FAULTS },
];

/**
 * This seed was chosen so that each strategy does fail under every fault that it does not tolerate.
 * `make soak` covers other seeds.
 */
const SEED = 2;

/** How long the nodes have to converge. */
const CONVERGENCE_LIMIT_MS = 14_000;

/** Simulates a cluster under one kind of fault, and returns the checks that failed. */
async function runWithFault(strategy: StrategyName, fault: Fault): Promise<readonly string[]> {
  // With CALM, the simulator adds no faults to the one that the nemesis injects. `isCalm` is
  // overridden because it turns on checks that apply only to a run without any faults.
  const trial: Trial = {
    ...CALM,
    isCalm: false,
    options: completeOptions({
      nodes: nodeNames(5),
      rate: 20,
      timeLimitSeconds: 5,
      latencyMs: 20,
      faults: fault === "none" ? [] : [fault],
      nemesisIntervalSeconds: 1,
      lossProbability: 0.1,
      seed: SEED,
    }),
    node: { strategy },
    hasDisks: false,
  };
  const { failures } = await runTrial(trial, CONVERGENCE_LIMIT_MS);
  return failures;
}

describe.each(GUARANTEES)("$strategy", ({ strategy, tolerates }) => {
  test.each(tolerates)("converges with fault: %s", async (fault) =>
    expect(await runWithFault(strategy, fault)).toEqual([]),
  );

  test.each(ALL_FAULTS.filter((fault) => !tolerates.includes(fault)))(
    "fails to converge with fault: %s",
    async (fault) => expect(await runWithFault(strategy, fault)).not.toEqual([]),
  );
});
