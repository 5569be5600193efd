/**
 * Tests in virtual time: a pure function of the options, their seed, and what the guests do. A run
 * of 25 nodes, 20 s, rate 100 takes about half a second, so that many seeds can be tried.
 */

import { judge } from "./verdict/verdict.ts";
import { quantile } from "./checkers/sets/set-full.ts";
import { type Json, toJson } from "./history/edn.ts";
import { VirtualClock } from "./run/time.ts";
import { makeJitter, NO_DELAYS } from "./run/jitter.ts";
import { type Engine } from "./run/engine.ts";
import { WORKLOADS } from "./workloads/index.ts";
import { checkOptions, completeOptions, type TestOptions } from "./workloads/test-options.ts";
import { runTest, type Environment, type Outcome } from "./run/run-test.ts";
import {
  makeInProcessCluster,
  type MakeGuest,
  type InProcessOptions,
} from "./run/nodes/in-process.ts";

interface VirtualEnvironment
  extends
    Pick<Environment, "observer" | "signal" | "stormMessages">,
    Omit<InProcessOptions, "seed" | "delays"> {
  /** How long each line keeps a node's core busy, instead of what the delays say. */
  readonly lineMs?: number;
  /** If not the one that suits what runs this. */
  readonly engine?: Engine;
}

/** Runs a test in virtual time, its nodes made by `makeGuest`. */
export async function runVirtual(
  options: TestOptions,
  makeGuest: MakeGuest,
  environment: VirtualEnvironment = {},
): Promise<Outcome> {
  const { observer, signal, stormMessages, lineMs, engine, ...guests } = environment;
  checkOptions(options);
  const clock = new VirtualClock(engine);
  const delays = options.hasJitter ? makeJitter(options.seed, lineMs) : NO_DELAYS;
  const simulated = { ...guests, seed: options.seed, delays };
  return clock.run(
    runTest(WORKLOADS[options.workload], options, {
      clock,
      makeCluster: (gate) => makeInProcessCluster(clock, gate, makeGuest, simulated),
      observer,
      delays,
      signal,
      stormMessages,
    }),
  );
}

/** What a strategy is tuned by. Latencies are set-full's stable latencies, in whole ms. */
export interface Figures {
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
  readonly broadcasts: number;
  readonly operations: number;
  readonly serverMessages: number;
  readonly perBroadcast: number;
  readonly perOperation: number;
  readonly lost: number;
  /** Sorted, as JSON: those that were lost. */
  readonly lostValues: readonly Json[];
  /** Besides, those that died with the only node that had them. */
  readonly lostWithNode: number;
  readonly neverRead: number;
  readonly timedOut: number;
  /** Sorted. */
  readonly stableLatenciesMs: readonly number[];
  readonly outcome: Outcome;
}

/**
 * Runs one broadcast test in virtual time and judges it.
 *
 *     const { p50, perBroadcast } = await simulate(
 *       { nodes: nodeNames(25), latencyMs: 100, rate: 100, timeLimitSeconds: 20, seed: 7 },
 *       makeGuest,
 *     );
 */
export async function simulate(
  options: Partial<TestOptions>,
  makeGuest: MakeGuest,
  environment: VirtualEnvironment = {},
): Promise<Figures> {
  const test = completeOptions(options);
  const outcome = await runVirtual(test, makeGuest, environment);
  const [violation] = outcome.violations;
  if (violation !== undefined && outcome.end !== "complete") throw new Error(violation.message);
  const verdict = judge(outcome.history, { ...test, ...outcome, isDurable: false });
  const { values, operationCount, timeoutCount } = verdict;
  if (values === undefined)
    throw new Error(`simulate() needs a set workload such as broadcast, not ${test.workload}`);
  const latencies = values.stableLatenciesMs;
  return {
    p50: quantile(latencies, 0.5),
    p95: quantile(latencies, 0.95),
    p99: quantile(latencies, 0.99),
    max: quantile(latencies, 1),
    broadcasts: values.outcomes.length,
    operations: operationCount,
    serverMessages: outcome.net.servers.messages,
    perBroadcast: values.serverMessagesPerBroadcast ?? NaN,
    perOperation: verdict.serverMessagesPerOperation ?? NaN,
    lost: values.lost.length,
    lostValues: values.lost.map(({ element }) => toJson(element)),
    lostWithNode: values.lostWithNode.length,
    neverRead: values.neverRead.length,
    timedOut: timeoutCount,
    stableLatenciesMs: latencies,
    outcome,
  };
}
