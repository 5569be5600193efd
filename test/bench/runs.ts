/** Helpers for the benchmarks. They run tests in real time and take the median of the results. */

import { toArgs } from "../../src/harness/args.ts";
import { completeSpec } from "../../src/harness/spec.ts";
import { type TestOptions } from "../../src/harness/workloads/test-options.ts";
import { runTest } from "../harness/clusters/traced/run.ts";
import { isRecord } from "../support/json.ts";
import { median } from "./median.ts";

/** The metrics of one run. `p50` to `max` are percentiles of Maelstrom's stable latency, in ms. */
export interface Result {
  /** Messages between servers per broadcast. */
  readonly perBroadcast: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
  /** The number of lost values. */
  readonly lost: number;
}

/**
 * Runs `eddy test` in real time. If the command reaches no verdict, throws an error that contains
 * the command's output.
 */
export async function realRun(
  options: Partial<TestOptions>,
  nodeArgs: readonly string[],
): Promise<Result> {
  const args = [...toArgs(completeSpec(options)), "--", ...nodeArgs];
  const { exitCode, output, results } = await runTest(...args);
  // Exit codes 0 to 2 are verdicts: valid, invalid and unknown.
  if (exitCode > 2) throw new Error(output);
  return toResult(JSON.parse(results));
}

function toResult(results: unknown): Result {
  const workload = field(results, "workload");
  const latencies = field(workload, "stable-latencies");
  const quantile = (name: string): number => Number(field(latencies, name));
  return {
    perBroadcast: Number(field(field(results, "eddy"), "server-msgs-per-broadcast")),
    p50: quantile("0.5"),
    p95: quantile("0.95"),
    p99: quantile("0.99"),
    max: quantile("1"),
    lost: Number(field(workload, "lost-count")),
  };
}

function field(value: unknown, name: string): unknown {
  if (!isRecord(value) || !(name in value)) throw new Error(`Missing ${name} in results.json`);
  return value[name];
}

/** Takes the median of each metric separately. */
export function medianRun(runs: readonly Result[]): Result {
  const middle = (metric: (run: Result) => number): number => median(runs.map(metric));
  return {
    perBroadcast: middle((run) => run.perBroadcast),
    p50: middle((run) => run.p50),
    p95: middle((run) => run.p95),
    p99: middle((run) => run.p99),
    max: middle((run) => run.max),
    lost: middle((run) => run.lost),
  };
}
