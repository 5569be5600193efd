/** Long outages: some nodes stay paused or killed until long after the load has ended. */

import { type ScenarioStep } from "../../src/harness/run/faults/scenario.ts";
import { Random } from "../../src/harness/run/random.ts";
import { type TestOptions } from "../../src/harness/workloads/test-options.ts";

export interface Outage {
  readonly kind: "pause" | "kill";
  readonly names: readonly string[];
  /** The start and end of the outage, both measured from the start of the load. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/**
 * Limits the number of scripted broadcasts, because each broadcast is a scenario step that needs a
 * client of its own.
 */
const MAX_BROADCASTS = 200;

/** One extra value is broadcast this long before the outage ends, and another this long after. */
export const LATE_BROADCAST_MS = 1000;

/**
 * Returns test options that script the outage as a scenario. A scenario cannot outlast the test's
 * time limit, so the time limit is extended. The generated load would then continue for the whole
 * outage, so that load is turned off and replaced with scripted broadcasts.
 */
export function withOutage(options: TestOptions, outage: Outage): TestOptions {
  const { nodes, rate, timeLimitSeconds, seed } = options;
  const { kind, names, fromMs, untilMs } = outage;
  const random = new Random(seed, "broadcasts");
  // Script as many broadcasts as the load would have generated. Half of all generated operations
  // are broadcasts.
  const length = Math.min(Math.ceil((rate * timeLimitSeconds) / 2), MAX_BROADCASTS);
  const timesMs = [
    ...Array.from({ length }, () => random.below(timeLimitSeconds * 1000)),
    untilMs - LATE_BROADCAST_MS,
    untilMs + LATE_BROADCAST_MS,
  ];
  const steps: ScenarioStep[] = [
    { atMs: fromMs, action: kind, nodes: names },
    { atMs: untilMs, action: kind === "kill" ? "restart" : "resume", nodes: names },
    ...timesMs.map((atMs, value) => ({
      atMs,
      action: "broadcast" as const,
      value,
      node: random.pick(nodes),
    })),
  ];
  return {
    ...options,
    rate: 0,
    timeLimitSeconds: Math.ceil((untilMs + LATE_BROADCAST_MS) / 1000),
    scenario: steps.toSorted((a, b) => a.atMs - b.atMs),
  };
}
