/** Helpers for the benchmarks. They run tests in real time and take the median of the results. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestOptions } from "../../src/harness/workloads/test-options.ts";
import { executable } from "../support/executable.ts";
import { isRecord } from "../support/json.ts";

/** The `eddy test` flag for each test option that real-time runs support. */
const OPTIONS: ReadonlyMap<string, string> = new Map([
  ["nodes", "--nodes"],
  ["concurrency", "--concurrency"],
  ["latencyMs", "--latency"],
  ["latencyDistribution", "--latency-dist"],
  ["topology", "--topology"],
  ["rate", "--rate"],
  ["timeLimitSeconds", "--time-limit"],
  ["faults", "--nemesis"],
  ["partitionKinds", "--partition-kinds"],
  ["isolatedNode", "--isolated-node"],
  ["killGroups", "--kill-groups"],
  ["pauseGroups", "--pause-groups"],
  ["lossProbability", "--loss-probability"],
  ["duplicateProbability", "--duplicate-probability"],
  ["seed", "--seed"],
]);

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
  const directory = mkdtempSync(join(tmpdir(), "eddy-measure-"));
  try {
    const args = ["test", "--store", directory, ...toArgs(options), "--", ...nodeArgs];
    const command = [executable(), ...args];
    const child = Bun.spawn(command, { stdout: "pipe", stderr: "inherit" });
    const text = await new Response(child.stdout).text();
    // Exit codes 0 to 2 are verdicts: valid, invalid and unknown.
    if ((await child.exited) > 2) throw new Error(text);
    return toResult(await Bun.file(join(directory, "latest/results.json")).json());
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Converts test options to command-line arguments. */
function toArgs(options: Partial<TestOptions>): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    const option = OPTIONS.get(name);
    if (option === undefined) throw new Error(`Option ${name} is not supported in real-time runs`);
    return [option, String(value)];
  });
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

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}
