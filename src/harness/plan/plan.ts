/** Plans, and their conversion to specs. */

import { pickFields } from "../args.ts";
import { sortByTime, type FaultAction, type Scenario } from "../run/faults/scenario.ts";
import { type PacketContent } from "../run/network.ts";
import { Random } from "../run/random.ts";
import { completeSpec, DEFAULT_SPEC, type RunSpec } from "../spec.ts";
import { getWorkload } from "../workloads/index.ts";
import { DEFAULT_OPTIONS, type TestOptions } from "../workloads/test-options.ts";
import { addedValue } from "./requests.ts";

/**
 * A scripted run, in the form that the shrinker edits: options, timed client operations and timed
 * faults. It has no random load and no nemesis. The operations and faults are its steps.
 */
export interface Plan {
  readonly options: PlanOptions;
  /** Ordered by time. */
  readonly operations: readonly PlannedOperation[];
  /** Ordered by time. A fault precedes an operation with the same time. */
  readonly faults: readonly PlannedFault[];
}

/**
 * The options of a planned run. At the time limit, any faults that are still active are ended, and
 * the recovery period begins.
 */
export interface PlanOptions extends Pick<
  TestOptions,
  | "workload"
  | "nodes"
  | "latencyMs"
  | "latencyDistribution"
  | "timeLimitSeconds"
  | "recoverySeconds"
  | "seed"
> {
  /** The number of clients that perform final reads. Defaults to the workload's minimum. */
  readonly concurrency?: number | undefined;
}

export interface PlannedOperation {
  readonly atMs: number;
  readonly node: string;
  /** The request, such as `{ type: "add", delta: 1 }`. */
  readonly body: PacketContent;
  /**
   * The name of the client. Operations with the same node and client form a session, in which each
   * operation waits for the previous one to complete. If the name is undefined, the operation gets
   * a client of its own.
   */
  readonly client?: string | undefined;
  /** If true, `body` is a stand-in for a request that is generated when it is sent. */
  readonly isGenerated?: boolean | undefined;
}

export type PlannedFault = { readonly atMs: number } & FaultAction;

/**
 * Returns the spec that runs `plan`. The node and the rules for judging it come from `base`, except
 * for a challenge's limits, which apply only under the challenge's own load.
 */
export function toSpec(plan: Plan, base: RunSpec = DEFAULT_SPEC): RunSpec {
  const { concurrency, recoverySeconds, ...options } = plan.options;
  return completeSpec({
    ...pickFields(base, (rules) => rules.plan === "kept"),
    ...options,
    ...(concurrency !== undefined && { concurrency }),
    ...(hasFinalPhase(options.workload) && { recoverySeconds }),
    rate: 0,
    scenario: toScenario(plan),
  });
}

/**
 * Converts a plan's operations and faults to scenario steps. An operation that adds a number or a
 * string to a set, and has no named client, becomes a `broadcast` step. Any other operation becomes
 * an `ask` step.
 */
export function toScenario({ options, operations, faults }: Plan): Scenario {
  const requests = operations.map((operation): Scenario[number] => {
    const { atMs, node, body, client, isGenerated } = operation;
    const ask = { atMs, action: "ask", node, body, ...(isGenerated && { isGenerated }) } as const;
    if (client !== undefined) return { ...ask, client };
    const value = addedValue(options.workload, body);
    return typeof value === "number" || typeof value === "string"
      ? { atMs, action: "broadcast", value, node }
      : ask;
  });
  return sortByTime([...faults, ...requests]);
}

/** True if the workload ends with a recovery period and final reads or polls. */
export function hasFinalPhase(workload: PlanOptions["workload"]): boolean {
  const generator = getWorkload(workload).makeGenerator(
    new Random(0, "operations"),
    DEFAULT_OPTIONS,
  );
  return generator.final !== undefined;
}

/** The minimum time that a run takes on the real clock. */
export function minDurationMs({
  workload,
  timeLimitSeconds,
  recoverySeconds,
}: TestOptions): number {
  return (timeLimitSeconds + (hasFinalPhase(workload) ? recoverySeconds : 0)) * 1000;
}

export function withOptions(plan: Plan, options: Partial<PlanOptions>): Plan {
  return { ...plan, options: { ...plan.options, ...options } };
}

export function withSeeds(plan: Plan, count: number): readonly Plan[] {
  return seedsFrom(plan.options.seed, count).map((seed) => withOptions(plan, { seed }));
}

/** Consecutive seeds, wrapping around to 0 after the largest valid seed. */
export function seedsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => (first + index) % 2 ** 53);
}

/** The time of the last operation or fault. */
export function lastStepMs({ operations, faults }: Plan): number {
  return Math.max(operations.at(-1)?.atMs ?? 0, faults.at(-1)?.atMs ?? 0);
}
