/**
 * Confirms a failure that the fuzzer has seen. The failing run is repeated with the fuzzer's other
 * runs stopped, to distinguish a bug from an overloaded machine.
 */

import { type Pool, type Trial, type TrialOptions } from "../pool/pool.ts";
import { isSameFailure } from "../shrink/failure.ts";
import { type Failure } from "../workloads/failure.ts";
import { type RunSpec } from "../spec.ts";
import { type FuzzOptions } from "./space.ts";
import {
  dependsOnSpeed,
  isSelfEvident,
  mayRecover,
  suspectsIn,
  withLongRecovery,
} from "./suspects.ts";

/** A generated run that failed, and whose failure has not been confirmed yet. */
export interface Suspect {
  /** The run's position in the sequence of generated runs, starting at 1. */
  readonly runNumber: number;
  /** The run as it was generated. The trial's spec also has the clock that the pool chose. */
  readonly spec: RunSpec;
  readonly trial: Trial;
  readonly failure: Failure;
  /**
   * True if the original run already had a long recovery period. The recovery period is a pause
   * before the final reads, during which the nodes can converge.
   */
  readonly hadLongRecovery: boolean;
}

/** A failure that is worth reporting. */
export interface Finding extends Suspect {
  readonly status:
    /** The failure recurred. */
    | "confirmed"
    /** The failure recurred, but disappeared with a longer recovery period. */
    | "slow"
    /** The failure did not recur, but it is of a kind that proves a bug by occurring once. */
    | "seen-once";
  /** True if every rerun with the original settings failed too. */
  readonly isReliable?: boolean;
  /** For the status "slow", the recovery period with which the nodes did converge. */
  readonly curedAfterSeconds?: number;
}

export interface RerunContext {
  readonly options: FuzzOptions;
  readonly pool: Pool;
  readonly signal: AbortSignal;
}

/**
 * A real-time rerun starts several copies of the run in parallel, because a single copy may not
 * reproduce a race. This is the maximum number of copies.
 */
const MAX_COPIES = 3;

/**
 * The approximate limit on the total number of nodes in all copies. A run with a large cluster
 * therefore gets fewer copies.
 */
const MAX_NODES_IN_COPIES = 10;

/** The result of rerunning a suspect. */
export type Confirmation =
  | Finding
  /** The failure did not recur, and a busy machine is enough to explain it. */
  | "false-alarm"
  /** The failure is probably a bug, but the reruns did not prove it. */
  | "inconclusive";

/**
 * Reruns a suspect. A failure that may be due to slow convergence is also rerun with a long
 * recovery period.
 *
 * With `shouldScreenFirst`, the suspect is first rerun while the fuzzer's other runs continue.
 * The other runs are stopped only if this first rerun shows the failure too.
 */
export async function confirm(
  suspect: Suspect,
  context: RerunContext,
  shouldScreenFirst: boolean,
): Promise<Confirmation> {
  const { spec, failure } = suspect;
  const isRealTime = needsRealTime(suspect, context.pool);
  // A failure that depends on speed, such as a timeout, gets only one copy. The load of several
  // copies could itself cause such a failure.
  const copies = isRealTime && !dependsOnSpeed(failure) ? copyCount(spec, context) : 1;
  /** Runs the copies, and returns how many of them show the failure. */
  const rerun = async (variant: RunSpec, isExclusive: boolean, signal = context.signal) => {
    const options = { isRealTime, isExclusive };
    const results = Array.from({ length: copies }, () =>
      showsFailure(variant, failure, { ...context, signal }, options),
    );
    return (await Promise.all(results)).filter(Boolean).length;
  };
  const unconfirmed = classifyUnrepeated(suspect);
  const needsLongRecovery = mayRecover(failure, spec) && !suspect.hadLongRecovery;
  const longRun = withLongRecovery(spec, !isRealTime);

  if (shouldScreenFirst && (await rerun(needsLongRecovery ? longRun : spec, false)) === 0)
    return unconfirmed;
  if (!needsLongRecovery) {
    const count = await rerun(spec, true);
    return count > 0
      ? { ...suspect, status: "confirmed", isReliable: count === copies }
      : unconfirmed;
  }

  // Rerun with the usual recovery period and with the long one, at the same time.
  const stopLongRun = new AbortController();
  const usual = rerun(spec, true).then((count) => {
    if (count === 0) stopLongRun.abort();
    return count;
  });
  const long = rerun(longRun, true, AbortSignal.any([context.signal, stopLongRun.signal]));
  const [usualCount, longCount] = await Promise.all([usual, long]);
  if (longCount > 0) return { ...suspect, status: "confirmed", isReliable: usualCount === copies };
  if (failure.kind !== "missing" || usualCount === 0) return unconfirmed;
  // The final reads lacked a write with the usual recovery period, but not with the long one. That
  // may be luck if the failure is a rare race. So report slow convergence only if most of the
  // copies with the usual period failed.
  if (usualCount <= copies / 2 || context.signal.aborted) return "inconclusive";
  return { ...suspect, status: "slow", curedAfterSeconds: longRun.recoverySeconds };
}

/**
 * True if reruns of this suspect must use real time. That is needed in two cases. A failure found
 * in real time may be a data race, which virtual time would hide. A failure that depends on speed
 * also needs real time, because virtual time cannot show whether a node is fast enough.
 */
export function needsRealTime({ trial, failure }: Suspect, pool: Pool): boolean {
  return pool.hasRealTime && (trial.spec.clock === "real" || dependsOnSpeed(failure));
}

/** Classifies a failure that the reruns did not show again. */
function classifyUnrepeated(suspect: Suspect): Confirmation {
  const { failure } = suspect;
  if (isSelfEvident(failure)) return { ...suspect, status: "seen-once" };
  // The kind "crash" also covers protocol violations, such as two interleaved messages. A violation
  // that does not recur usually comes from a rare race, but it does not prove a bug. On a busy
  // machine, a correct node can stall, and so appear to have omitted a newline or to have stopped
  // reading its input.
  return failure.kind === "crash" && !dependsOnSpeed(failure) ? "inconclusive" : "false-alarm";
}

function copyCount({ nodes }: RunSpec, { options }: RerunContext): number {
  const maxForSize = Math.ceil(MAX_NODES_IN_COPIES / nodes.length);
  // Use only half of --jobs, because the copies with the usual recovery period may execute at the
  // same time as the copies with the long one.
  return Math.min(MAX_COPIES, maxForSize, Math.ceil((options.jobs ?? Infinity) / 2));
}

/** Executes `spec` once, and returns whether it shows `failure`. Returns undefined if aborted. */
export async function showsFailure(
  spec: RunSpec,
  failure: Failure,
  { options, pool, signal }: RerunContext,
  trialOptions: TrialOptions = {},
): Promise<boolean | undefined> {
  const trial = await pool.run(spec, signal, trialOptions);
  if (trial === undefined) return undefined;
  return suspectsIn(trial, options.space.base).some((other) => isSameFailure(failure, other));
}
