/** The recovery period is the quiet time between the end of the faults and the final reads. */

import { type Operation } from "../history/history.ts";
import { hasFinalPhase } from "../plan/plan.ts";
import { isRequestStep } from "../run/faults/scenario.ts";
import { type RunSpec } from "../spec.ts";
import { DEFAULT_OPTIONS } from "../workloads/test-options.ts";

/** Speeds up a search in real time. A value that is missing after this long proves nothing. */
export const QUICK_RECOVERY_SECONDS = 2;

/** The time that `eddy test` allows. A node that needs longer is slow. */
export const FULL_RECOVERY_SECONDS: number = DEFAULT_OPTIONS.recoverySeconds;

/** The minimum for a long recovery period. It is higher where waiting is almost free. */
const LONG_RECOVERY_SECONDS = { real: 20, virtual: 90 } as const;

/**
 * Returns the same run with a recovery period that is long enough even for a slow node. After a
 * fault, exponential backoff can delay a retry for as long as the fault lasted.
 */
export function withLongRecovery(run: RunSpec, isRealTime: boolean): RunSpec {
  const hasFaults = run.faults.length > 0 || !run.scenario.every(isRequestStep);
  const recoverySeconds = Math.max(
    LONG_RECOVERY_SECONDS[isRealTime ? "real" : "virtual"],
    2 * run.recoverySeconds,
    hasFaults ? run.timeLimitSeconds + 5 : 0,
  );
  return { ...run, recoverySeconds };
}

/** Returns the same run with a quick recovery period, unless that would be no shorter. */
export function withQuickRecovery(run: RunSpec): RunSpec | undefined {
  const isShorter = hasFinalPhase(run.workload) && run.recoverySeconds > QUICK_RECOVERY_SECONDS;
  return isShorter ? { ...run, recoverySeconds: QUICK_RECOVERY_SECONDS } : undefined;
}

/** True if the run already has the long recovery period of a run of `base`. */
export function hasLongRecovery(run: RunSpec, { recoverySeconds }: RunSpec): boolean {
  const long = withLongRecovery({ ...run, recoverySeconds }, run.clock === "real");
  return run.recoverySeconds >= long.recoverySeconds;
}

/**
 * Returns the trial as a run with `recoverySeconds`, or undefined if it took its final reads sooner.
 * A run that ended before them would have been the same with any recovery period.
 */
export function withoutShortcut<Run extends { spec: RunSpec; history: readonly Operation[] }>(
  trial: Run,
  recoverySeconds: number,
): Run | undefined {
  const { spec, history } = trial;
  if (!hasFinalPhase(spec.workload) || spec.recoverySeconds >= recoverySeconds) return trial;
  if (history.some(({ isFinal }) => isFinal)) return undefined;
  return { ...trial, spec: { ...spec, recoverySeconds } };
}
