/** Plans, and their conversion to test options. */

import { type FaultAction, formatScenario, type Scenario } from "../run/faults/scenario.ts";
import { type PacketContent } from "../run/network.ts";
import { Random } from "../run/random.ts";
import { getWorkload } from "../workloads/index.ts";
import {
  completeOptions,
  DEFAULT_OPTIONS,
  nodeNames,
  type TestOptions,
} from "../workloads/test-options.ts";

/**
 * A run as plain data: options, timed client operations and timed faults. It has no random load and
 * no nemesis. The operations and faults are its steps, which can be edited one at a time.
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
}

export type PlannedFault = { readonly atMs: number } & FaultAction;

/** The test options that a plan determines. The caller supplies the rest, such as the topology. */
export type PlanTestOptions = Omit<PlanOptions, "concurrency"> &
  Pick<TestOptions, "concurrency" | "rate" | "faults" | "scenario">;

export function toTestOptions(plan: Plan): PlanTestOptions {
  const { workload, nodes } = plan.options;
  const { concurrency = completeOptions({ workload, nodes }).concurrency } = plan.options;
  return { ...plan.options, concurrency, rate: 0, faults: [], scenario: toScenario(plan) };
}

/**
 * Converts a plan's operations and faults to scenario steps. An operation that adds a number or a
 * string to a set, and has no named client, becomes a `broadcast` step. Any other operation becomes
 * an `ask` step.
 */
export function toScenario({ options, operations, faults }: Plan): Scenario {
  const { adds } = getWorkload(options.workload);
  const requests = operations.map(({ atMs, node, body, client }): Scenario[number] => {
    if (client !== undefined) return { atMs, action: "ask", node, client, body };
    const value = adds !== undefined && body["type"] === adds.f ? body[adds.key] : undefined;
    return typeof value === "number" || typeof value === "string"
      ? { atMs, action: "broadcast", value, node }
      : { atMs, action: "ask", node, body };
  });
  return sortByTime([...faults, ...requests]);
}

/** Like `toTestOptions`, but returns arguments for `eddy test`. Some defaults are omitted. */
export function toTestArgs(plan: Plan): readonly string[] {
  const { workload, nodes, concurrency, latencyMs, latencyDistribution, seed } = plan.options;
  const { timeLimitSeconds, recoverySeconds } = plan.options;
  const hasDefaultNames = nodes.join() === nodeNames(nodes.length).join();
  const scenario = toScenario(plan);
  const args: readonly (readonly [name: string, value: string | number | undefined])[] = [
    ["-w", workload === DEFAULT_OPTIONS.workload ? undefined : workload],
    hasDefaultNames ? ["--node-count", nodes.length] : ["--nodes", nodes.join()],
    ["--concurrency", concurrency],
    ["--latency", latencyMs > 0 ? latencyMs : undefined],
    ["--latency-dist", latencyDistribution === "constant" ? undefined : latencyDistribution],
    ["--rate", 0],
    ["--time-limit", timeLimitSeconds],
    ["--recovery", hasFinalPhase(workload) ? recoverySeconds : undefined],
    ["--seed", seed],
    ["--scenario", scenario.length > 0 ? formatScenario(scenario) : undefined],
  ];
  return args.flatMap(([name, value]) => (value === undefined ? [] : [name, `${value}`]));
}

/** True if the workload ends with a recovery period and final reads or polls. */
export function hasFinalPhase(workload: PlanOptions["workload"]): boolean {
  const generator = getWorkload(workload).makeGenerator(
    new Random(0, "operations"),
    DEFAULT_OPTIONS,
  );
  return generator.final !== undefined;
}

export function withOptions(plan: Plan, options: Partial<PlanOptions>): Plan {
  return { ...plan, options: { ...plan.options, ...options } };
}

/** The time of the last operation or fault. */
export function lastStepMs({ operations, faults }: Plan): number {
  return Math.max(operations.at(-1)?.atMs ?? 0, faults.at(-1)?.atMs ?? 0);
}

/** Sorts steps by time. Steps with the same time keep their order. */
export function sortByTime<Step extends { readonly atMs: number }>(steps: readonly Step[]): Step[] {
  return steps.toSorted((a, b) => a.atMs - b.atMs);
}
