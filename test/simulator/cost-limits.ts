/** Assertions on the message counts and latencies of a run. */

import { expect } from "bun:test";
import { makeNode, type NodeOptions } from "../../src/broadcast/make-node.ts";
import { nodeNames, type TestOptions } from "../../src/harness/workloads/test-options.ts";
import { quantile } from "../../src/harness/checkers/sets/set-full.ts";
import { simulate } from "../../src/harness/simulate.ts";
import { ROWS } from "../bench/broadcast/rows.ts";
import { inspectableNodes } from "../support/nodes.ts";
import { watchSpread } from "../support/spread.ts";

export const CHALLENGE_3D: Partial<TestOptions> = {
  nodes: nodeNames(25),
  latencyMs: 100,
  rate: 100,
  timeLimitSeconds: 20,
  seed: 1,
};

/**
 * Upper bounds for one run. The percentiles and `max` are stable latencies, in ms. A value's stable
 * latency is the time from its acknowledgement until every later read returns the value.
 */
export interface LatencyLimits {
  /** Server messages per operation, assuming that half of all operations are broadcasts. */
  readonly messages: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

export async function expectLatencyWithin(
  node: NodeOptions,
  options: Partial<TestOptions>,
  limits: LatencyLimits,
): Promise<void> {
  const { perBroadcast, p50, p95, p99, max, lost } = await simulate(options, (host) =>
    makeNode(host, node),
  );
  const metrics = { messages: perBroadcast / 2, p50, p95, p99, max };
  for (const name of ["messages", "p50", "p95", "p99", "max"] as const) {
    expect(metrics[name], name).toBeLessThanOrEqual(limits[name]);
  }
  expect(lost).toBe(0);
}

/**
 * Upper bounds for one run. The percentiles are spread times, in ms. A value's spread time starts
 * when the first node receives the value, and ends when the last node receives it.
 */
export interface SpreadLimits {
  /** Server messages per operation. */
  readonly messages: number;
  readonly p50: number;
  readonly p99: number;
}

/**
 * Looks up a benchmark by name in bench/broadcast/rows.ts, runs it, and checks its results against
 * `limits`.
 */
export async function expectSpreadWithin(name: string, limits: SpreadLimits): Promise<void> {
  const row = ROWS.find((candidate) => candidate.name === name);
  if (row === undefined) throw new Error(`Unknown benchmark: ${name}`);
  const { strategy = "tree", isPartitioned } = row;
  // To keep the test fast, run only the first 50 steps of the scenario. Those steps are
  // representative of the rest.
  const options = { ...row.options, scenario: row.options.scenario?.slice(0, 50) ?? [] };
  const nodes = inspectableNodes({ strategy });
  const spread = watchSpread(nodes, { ...options, isPartitioned });
  const { perBroadcast } = await simulate({ ...options, seed: 1 }, spread.makeProgram, {
    observer: spread.observer,
  });
  const spreadsMs = spread.spreadsMs();
  const metrics = {
    // Half of the generated operations are broadcasts. At a rate of 0, the only operations are the
    // scenario's broadcasts.
    messages: perBroadcast / (options.rate === 0 ? 1 : 2),
    p50: quantile(spreadsMs, 0.5),
    p99: quantile(spreadsMs, 0.99),
  };
  for (const metric of ["messages", "p50", "p99"] as const) {
    expect(metrics[metric], metric).toBeLessThanOrEqual(limits[metric]);
  }
}
