/**
 * Runs a test as a deterministic simulation in virtual time. The result depends only on the
 * options, the seed and the node program. A 20 s run of 25 nodes at rate 100 takes about half a
 * second, which makes it practical to try many seeds.
 */

import { checkHistory } from "./verdict/verdict.ts";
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
  type NodeFactory,
  type InProcessOptions,
} from "./run/nodes/in-process.ts";

interface VirtualEnvironment
  extends
    Pick<Environment, "observer" | "signal" | "stormMessages">,
    Omit<InProcessOptions, "seed" | "delays"> {
  /** Overrides the simulated CPU time that a node takes to process each line of input. */
  readonly lineMs?: number;
  /** Overrides the engine, which is the runtime-specific (Bun or browser) part of the simulator. */
  readonly engine?: Engine;
}

/** Runs a test in virtual time, calling `makeProgram` each time a node starts. */
export async function runVirtual(
  options: TestOptions,
  makeProgram: NodeFactory,
  environment: VirtualEnvironment = {},
): Promise<Outcome> {
  const { observer, signal, stormMessages, lineMs, engine, ...nodeOptions } = environment;
  checkOptions(options);
  const clock = new VirtualClock(engine);
  const delays = options.hasJitter ? makeJitter(options.seed, lineMs) : NO_DELAYS;
  const clusterOptions = { ...nodeOptions, seed: options.seed, delays };
  return clock.run(
    runTest(WORKLOADS[options.workload], options, {
      clock,
      makeCluster: (validator) =>
        makeInProcessCluster(clock, validator, makeProgram, clusterOptions),
      observer,
      delays,
      signal,
      stormMessages,
    }),
  );
}

/**
 * The metrics of a simulated run. A value is stable once every later read returns it (see Jepsen's
 * set-full checker). Its stable latency is the time from when it was first acknowledged or read
 * until it became stable. The percentiles and `max` describe the stable latencies, in whole
 * milliseconds.
 */
export interface SimulationResult {
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
  readonly broadcasts: number;
  readonly operations: number;
  /** The number of messages between servers, as opposed to messages to or from clients. */
  readonly serverMessages: number;
  /** Server messages per broadcast. */
  readonly perBroadcast: number;
  /** Server messages per client operation. */
  readonly perOperation: number;
  /** The number of values that were acknowledged or read, but are missing from the final reads. */
  readonly lost: number;
  /** The lost values, sorted. */
  readonly lostValues: readonly Json[];
  /**
   * The number of values that were lost because every node that held them was killed. These values
   * are not counted in `lost`.
   */
  readonly lostWithNode: number;
  /** The number of values that are neither stable nor lost. Jepsen calls them "never read". */
  readonly neverRead: number;
  /** The number of client operations that timed out. */
  readonly timedOut: number;
  /** The stable latency of each stable value, in ascending order. */
  readonly stableLatenciesMs: readonly number[];
  readonly outcome: Outcome;
}

/**
 * Runs one broadcast test in virtual time and checks it. Throws if a protocol violation stops the
 * run.
 *
 *     const { p50, perBroadcast } = await simulate(
 *       { nodes: nodeNames(25), latencyMs: 100, rate: 100, timeLimitSeconds: 20, seed: 7 },
 *       makeProgram,
 *     );
 */
export async function simulate(
  options: Partial<TestOptions>,
  makeProgram: NodeFactory,
  environment: VirtualEnvironment = {},
): Promise<SimulationResult> {
  const test = completeOptions(options);
  const outcome = await runVirtual(test, makeProgram, environment);
  const [violation] = outcome.violations;
  if (violation !== undefined && outcome.end !== "complete") throw new Error(violation.message);
  const verdict = checkHistory(outcome.history, { ...test, ...outcome, isDurable: false });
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
