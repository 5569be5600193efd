/** Tells a lasting failure from a passing one, by giving the nodes more time. */

import { FAILED_CHECK } from "../custom/workload.ts";
import { hasFinalPhase } from "../plan/plan.ts";
import { type RunSpec } from "../spec.ts";
import { type Failure } from "../workloads/failure.ts";
import { failuresIn } from "./classify.ts";
import { awaitReplies, keepAsking } from "./extend.ts";
import { withCalm } from "./mild.ts";
import { hasLongRecovery, withLongRecovery } from "./recovery.ts";
import {
  realTimeCopies,
  realTimeSeeds,
  rerun,
  type RerunContext,
  type Sighting,
  type WaitResult,
} from "./rerun.ts";
import { isAboutConvergence, isSelfEvident, mustOutlastWait } from "./suspects.ts";

interface WaitOptions {
  readonly isRealTime: boolean;
  readonly isExclusive?: boolean;
}

/** True if the failure might have gone away, had the run been longer. */
export function mayRecover(sighting: Sighting, base: RunSpec): boolean {
  const { trial, failure } = sighting;
  if (mustOutlastWait(failure)) return true;
  if (!isAboutConvergence(failure, trial.history)) return false;
  return !isSelfEvident(sighting, base) && !hasLongRecovery(trial.spec, base);
}

/** Like `mayRecover`, for a saved failure that a run of `spec` has yet to show. */
export function mayNeedWait(spec: RunSpec, failure: Failure, base: RunSpec): boolean {
  const isLong = hasLongRecovery({ ...spec, clock: "real" }, base);
  return hasFinalPhase(spec.workload) && !isLong && mayBeAboutConvergence(failure);
}

export function mayBeAboutConvergence({ kind, type }: Pick<Failure, "kind" | "type">): boolean {
  return kind === "missing" || type === FAILED_CHECK;
}

/** Repeats the run with more requests, with overtime, or with a long recovery period. */
export function waitLonger(
  sighting: Sighting,
  context: RerunContext,
  options: WaitOptions,
): Promise<WaitResult> {
  const { trial, failure } = sighting;
  if (failure.silence !== undefined) return keepAsking(sighting, context, options);
  if (failure.isLost === true) return awaitReplies(sighting, context, options);
  return recoverLonger(trial.spec, failure, context, options);
}

/** Waits for convergence in real time, in several runs at once, because one may miss a race. */
export async function waitInCopies(
  spec: RunSpec,
  failure: Failure,
  context: RerunContext,
  isExclusive = false,
): Promise<WaitResult> {
  const seeds = realTimeSeeds(spec.seed, realTimeCopies(spec, failure, context));
  const results = await Promise.all(
    seeds.map((seed) =>
      recoverLonger({ ...spec, seed }, failure, context, { isRealTime: true, isExclusive }),
    ),
  );
  return results.includes("persisted") ? "persisted" : results.find(Boolean);
}

/**
 * Real time allows only a short wait for convergence. If the nodes are as far behind after that wait
 * in virtual time, returns what the long wait there shows, and its recovery period.
 */
export async function waitInVirtualTime(
  sighting: Sighting,
  context: RerunContext,
): Promise<{ readonly wait: WaitResult; readonly seconds: number } | undefined> {
  const { trial, failure } = sighting;
  const { pool, base } = context;
  if (trial.spec.clock === "virtual" || pool.clock === "real") return undefined;
  if (!isAboutConvergence(failure, trial.history) || isSelfEvident(sighting, base))
    return undefined;
  const spec = hasLongRecovery(trial.spec, base) ? trial.spec : withLongRecovery(trial.spec, true);
  const options = { isRealTime: false, isExclusive: trial.mayHaveSharedFiles === true };
  const same = await rerun(spec, failure, context, options);
  if (same?.hasFailed !== true || same.trial.spec.clock === "real") return undefined;
  const wait = await recoverLonger(spec, failure, context, options);
  return { wait, seconds: withLongRecovery(spec, false).recoverySeconds };
}

async function recoverLonger(
  original: RunSpec,
  failure: Failure,
  context: RerunContext,
  options: WaitOptions,
): Promise<WaitResult> {
  const isHang = failure.kind === "hang";
  // A silence is as long on either clock, whereas slow convergence gets all the time it can have.
  const spec = withLongRecovery(original, options.isRealTime || isHang);
  const long = await rerun(isHang ? withCalm(spec, context.base) : spec, failure, context, options);
  if (long === undefined) return undefined;
  if (long.hasFailed) return "persisted";
  if (isHang) return "absent";
  // A run that ends early, or fails in another way, does not show that the nodes converge.
  const isFlawless =
    long.trial.verdict?.unreadNodes.length === 0 && failuresIn(long.trial).length === 0;
  return isFlawless ? "recovered" : undefined;
}
