/** Repeats a run, to see whether it shows a failure again. */

import { seedsFrom } from "../plan/plan.ts";
import { type Pool, type Trial, type TrialOptions } from "../pool/pool.ts";
import { type RunSpec } from "../spec.ts";
import { type Failure } from "../workloads/failure.ts";
import { isSameFailure, shows } from "./classify.ts";
import { withQuickRecovery } from "./recovery.ts";
import { dependsOnSpeed, suspectsIn } from "./suspects.ts";

export interface RerunContext {
  readonly pool: Pool;
  readonly signal: AbortSignal;
  /** The user's own test, from which the runs were derived. */
  readonly base: RunSpec;
  /** The user's explicit rate. Only the shrinker needs it, because no rerun adds load. */
  readonly maxRate?: number | undefined;
  /** The maximum number of concurrent runs, if the pool has one. */
  readonly jobs?: number | undefined;
}

/** A failure, and the run that showed it. */
export interface Sighting {
  readonly trial: Trial;
  readonly failure: Failure;
}

export interface Rerun {
  readonly trial: Trial;
  /** True if the run showed the failure, and slowness does not explain it. */
  readonly hasFailed: boolean;
}

/** What became of a failure with more time. Undefined if the run ended before it could tell. */
export type WaitResult =
  | "persisted"
  /** The nodes converged, or they timed out again and then replied. */
  | "recovered"
  /** The rerun showed neither a lasting timeout nor one that ended. */
  | "absent"
  | undefined;

/** Resolves with undefined if the run is aborted. */
export async function rerun(
  spec: RunSpec,
  failure: Failure,
  { pool, signal, base }: RerunContext,
  options: TrialOptions,
): Promise<Rerun | undefined> {
  const trial = await pool.run(spec, signal, options);
  if (trial === undefined) return undefined;
  const hasFailed = suspectsIn(trial, base).some((other) => isSameFailure(failure, other));
  return { trial, hasFailed };
}

/**
 * True if only a rerun in real time can confirm the failure. One that was seen in real time may be
 * a data race, which virtual time hides. And virtual time cannot show that a node is fast enough.
 */
export function needsRealTime({ trial, failure }: Sighting, pool: Pool): boolean {
  return pool.hasRealTime && (trial.spec.clock === "real" || dependsOnSpeed(failure));
}

/**
 * True if the runs that confirm the failure may overlap any others. A limit on concurrent runs is
 * how a user says that they share something.
 */
export function canOverlap(failure: Failure, { pool, jobs }: RerunContext): boolean {
  return !dependsOnSpeed(failure) && pool.mayShareFiles !== true && jobs === undefined;
}

const MAX_COPIES = 4;

/** Roughly the most nodes in all copies together. */
const MAX_NODES_IN_COPIES = 10;

/**
 * How many copies a real-time rerun has. One copy may miss a race, but the load of several could
 * itself cause a failure that depends on speed.
 */
export function realTimeCopies(
  { nodes }: RunSpec,
  failure: Failure,
  { jobs }: RerunContext,
): number {
  if (dependsOnSpeed(failure)) return 1;
  const maxForSize = Math.ceil(MAX_NODES_IN_COPIES / nodes.length);
  // Leave half of --jobs for the copies with a long recovery period.
  return Math.min(MAX_COPIES, maxForSize, Math.ceil((jobs ?? Infinity) / 2));
}

/** Whether a failure that was seen in virtual time recurred in real time. */
export type RealTimeResult =
  | "reproduced"
  /** Data was missing after a quick recovery period, as it may be with a correct node. */
  | "seen-early"
  | "not-reproduced";

/**
 * Undefined if the failure was seen in real time, or if no answer is possible in time. Confirming a
 * failure that depends on speed has already answered the question.
 */
export async function rerunInRealTime(
  { trial, failure }: Sighting,
  context: RerunContext,
  isConfirmed: boolean,
): Promise<RealTimeResult | undefined> {
  if (trial.spec.clock === "real" || !context.pool.hasRealTime) return undefined;
  if (isConfirmed && dependsOnSpeed(failure)) return "reproduced";
  // Virtual time has shown that waiting does not bring the value, so real time does not wait again.
  const quick = isConfirmed && failure.kind === "missing" && withQuickRecovery(trial.spec);
  if (quick && (await tryInRealTime(quick, failure, context)) === "reproduced") return "seen-early";
  return tryInRealTime(trial.spec, failure, context);
}

async function tryInRealTime(
  spec: RunSpec,
  failure: Failure,
  context: RerunContext,
): Promise<RealTimeResult | undefined> {
  const reproduced = new AbortController();
  const untilReproduced = {
    ...context,
    signal: AbortSignal.any([context.signal, reproduced.signal]),
  };
  const reruns = await Promise.all(
    realTimeSeeds(spec.seed, realTimeCopies(spec, failure, context)).map(async (seed) => {
      const result = await rerun({ ...spec, seed }, failure, untilReproduced, { isRealTime: true });
      if (result?.hasFailed) reproduced.abort();
      return result;
    }),
  );
  if (reproduced.signal.aborted) return "reproduced";
  // A failure that recurs with an excuse supports neither claim.
  const areClean = reruns.every((result) => result !== undefined && !shows(result.trial, failure));
  return areClean ? "not-reproduced" : undefined;
}

/** A seed does not determine a real-time run, so half of the runs keep the one known to fail. */
export function realTimeSeeds(seed: number, count: number): number[] {
  return seedsFrom(seed, count).map((other, index) => (index % 2 === 0 ? seed : other));
}
