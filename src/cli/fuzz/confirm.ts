/** Reruns a suspect with the other runs stopped, to distinguish a bug from an overloaded machine. */

import {
  dependsOnSpeed,
  isSameFailure,
  isSelfEvident,
  mayRecover,
  suspectsIn,
  withLongRecovery,
  type Failure,
  type FuzzRun,
} from "../../tester/tester.ts";
import { type Pool, type Trial, type TrialOptions } from "../search/pool.ts";
import { type FuzzCommand } from "./command.ts";
import { toTestCommand } from "./run-command.ts";

/** A generated run that failed. */
export interface Suspect {
  /** Its position in the sequence of runs, from 1. */
  readonly runNumber: number;
  readonly run: FuzzRun;
  readonly trial: Trial;
  readonly failure: Failure;
  /** True if the run already had a long recovery period. */
  readonly hadLongRecovery: boolean;
}

export interface Finding extends Suspect {
  readonly status:
    | "confirmed"
    /** It recurs, but a longer recovery period cures it. */
    | "slow"
    /** It did not recur, but a single occurrence proves a bug. */
    | "seen-once";
  /** True if every copy of the run failed again. */
  readonly isReliable?: boolean;
  /** For a slow node, the recovery period that was enough. */
  readonly curedAfterSeconds?: number;
}

export interface RerunContext {
  readonly command: FuzzCommand;
  readonly pool: Pool;
  readonly signal: AbortSignal;
}

/** A race may not recur every time, so several copies of a real-time run start together. */
const MAX_COPIES = 3;
const MAX_NODES_IN_COPIES = 10;

/**
 * Returns undefined for a false alarm. With `shouldScreenFirst`, the other runs are stopped only after the
 * failure has recurred while they are running.
 */
export async function confirm(
  suspect: Suspect,
  context: RerunContext,
  shouldScreenFirst: boolean,
): Promise<Finding | undefined> {
  const { run, trial, failure } = suspect;
  const isRealTime =
    context.pool.hasRealTime && (trial.clock === "real" || dependsOnSpeed(failure));
  // A timeout gets a single rerun, because the load of several copies could itself cause one.
  const copies = isRealTime && !dependsOnSpeed(failure) ? copyCount(run, context) : 1;
  const rerun = async (variant: FuzzRun, isExclusive: boolean, signal = context.signal) => {
    const options = { isRealTime, isExclusive };
    const results = Array.from({ length: copies }, () =>
      showsFailure(variant, failure, { ...context, signal }, options),
    );
    return (await Promise.all(results)).filter(Boolean).length;
  };
  const unconfirmed = isSelfEvident(failure)
    ? { ...suspect, status: "seen-once" as const }
    : undefined;
  const needsLongRun = mayRecover(failure, run) && !suspect.hadLongRecovery;
  const longRun = withLongRecovery(run, !isRealTime);

  if (shouldScreenFirst && (await rerun(needsLongRun ? longRun : run, false)) === 0)
    return unconfirmed;
  if (!needsLongRun) {
    const count = await rerun(run, true);
    return count > 0
      ? { ...suspect, status: "confirmed", isReliable: count === copies }
      : unconfirmed;
  }

  const stopLongRun = new AbortController();
  const usual = rerun(run, true).then((count) => {
    if (count === 0) stopLongRun.abort();
    return count;
  });
  const long = rerun(longRun, true, AbortSignal.any([context.signal, stopLongRun.signal]));
  const [usualCount, longCount] = await Promise.all([usual, long]);
  if (longCount > 0) return { ...suspect, status: "confirmed", isReliable: usualCount === copies };
  // A rare race may also miss the long runs, so report slowness only if most normal reruns failed.
  const isSlow = failure.kind === "missing" && usualCount > copies / 2 && !context.signal.aborted;
  if (!isSlow) return undefined;
  return { ...suspect, status: "slow", curedAfterSeconds: longRun.recoverySeconds };
}

function copyCount({ nodes }: FuzzRun, { command }: RerunContext): number {
  const affordable = Math.ceil(MAX_NODES_IN_COPIES / nodes.length);
  return Math.min(MAX_COPIES, affordable, Math.ceil((command.jobs ?? Infinity) / 2));
}

/** Runs once. Undefined if the run is aborted. */
export async function showsFailure(
  run: FuzzRun,
  failure: Failure,
  { command, pool, signal }: RerunContext,
  options: TrialOptions = {},
): Promise<boolean | undefined> {
  const trial = await pool.run(toTestCommand(command.test, run), signal, options);
  if (trial === undefined) return undefined;
  return suspectsIn(trial, command.test).some((other) => isSameFailure(failure, other));
}
