/** The space of runs that the fuzzer searches. */

import { type FaultName } from "../run/faults/kinds.ts";
import { hasFinalPhase } from "../shrink/plan.ts";
import { findLimits } from "../verdict/challenge.ts";
import { type AvailabilityGoal } from "../verdict/stats.ts";
import { getWorkload } from "../workloads/index.ts";
import { type TestOptions } from "../workloads/test-options.ts";

/** The settings of one run. */
export interface FuzzRun extends TestOptions {
  readonly availability: AvailabilityGoal | undefined;
}

/** An aspect of a run that the fuzzer varies, unless the user has set it explicitly. */
export type Dimension =
  | "nodes"
  | "concurrency"
  | "rate"
  | "timeLimit"
  | "latency"
  | "latencyDistribution"
  | "keyCount"
  | "maxTxnLength"
  /**
   * The timing and targets of faults. If the user has set either, the fuzzer adds no faults to its
   * generated scenarios, and leaves fault injection to the nemesis.
   */
  | "faultSchedule"
  | "scenario";

export interface SearchSpace {
  /**
   * The test that `eddy test` would run with the user's options. Its seed determines the sequence
   * of generated runs.
   */
  readonly base: FuzzRun;
  /** The dimensions that the user has set explicitly. The fuzzer does not vary them. */
  readonly fixed: ReadonlySet<Dimension>;
  /** The kinds of fault that may be injected. */
  readonly faults: readonly FaultName[];
}

export function makeSearchSpace(
  base: FuzzRun,
  fixed: ReadonlySet<Dimension>,
  challenge: string | undefined,
): SearchSpace {
  // The challenges with performance limits (3d and 3e) are measured without faults. A solution to
  // either challenge must still tolerate partitions, so the fuzzer adds partitions.
  const addsPartitions = findLimits(challenge) !== undefined && base.faults.length === 0;
  return { base, fixed, faults: addsPartitions ? ["partition"] : base.faults };
}

export function usesKeys({ workload }: TestOptions): boolean {
  return getWorkload(workload).hasKeyPool === true;
}

export function clientsPerNode({ concurrency, nodes }: TestOptions): number {
  return concurrency / nodes.length;
}

/** Returns the same run with different nodes, but with the same number of clients per node. */
export function withNodes(run: FuzzRun, nodes: readonly string[]): FuzzRun {
  return { ...run, nodes, concurrency: Math.ceil(clientsPerNode(run) * nodes.length) };
}

/** The minimum time that a run takes on the real clock. */
export function minDurationMs({
  workload,
  timeLimitSeconds,
  recoverySeconds,
}: TestOptions): number {
  return (timeLimitSeconds + (hasFinalPhase(workload) ? recoverySeconds : 0)) * 1000;
}
