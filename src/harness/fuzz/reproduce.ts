/** Chooses the run that reproduces a finding, and how often a replay must repeat it. */

import { type Shrunk } from "../shrink/shrink.ts";
import { type ClockKind, type RunSpec } from "../spec.ts";
import { type Failure } from "../workloads/failure.ts";
import { type Conclusion } from "./conclude.ts";
import { withResume } from "./resume.ts";
import { isSelfEvident } from "../triage/suspects.ts";

/** A run that should fail while a bug is present, and pass once the bug is fixed. */
export interface Reproduction {
  readonly spec: RunSpec;
  /** The user's own test, which `suspectsIn` compares the run with. */
  readonly base: RunSpec;
  /** The failure that the run showed. */
  readonly failure: Pick<Failure, "kind" | "type" | "title">;
  /** A replay passes only after this many runs. */
  readonly runCount: number;
}

type Reruns = Pick<Shrunk, "rerunCount" | "failedCount">;

/** The highest acceptable probability that a replay passes although the bug is still present. */
const MAX_MISS_PROBABILITY = 0.02;

const MAX_RUN_COUNT = 60;

/**
 * If a shrunk run fails in less than this fraction of its real-time reruns, an original run that
 * always failed is the better reproduction.
 */
const MIN_FAILURE_RATE = 0.4;

/** An unshrunk run has no measured failure rate, so one of these is assumed. */
const ASSUMED_RERUNS = {
  reliable: { rerunCount: 4, failedCount: 3 },
  rare: { rerunCount: 8, failedCount: 1 },
} as const;

export function reproductionOf(conclusion: Conclusion, base: RunSpec): Reproduction {
  const { finding, shrunk } = conclusion;
  if (shrunk !== undefined && !reproducesOriginal(conclusion)) {
    return reproduceShrunk(shrunk, base);
  }
  const { trial, failure, status, isReliable } = finding;
  const title = shrunk === undefined ? conclusion.title : failure.title;
  const reruns = ASSUMED_RERUNS[isReliable === true || status === "slow" ? "reliable" : "rare"];
  const runCount = runCountFor(trial.spec.clock, isSelfEvident(finding, base), reruns);
  return { spec: withResume(trial.spec, false), base, failure: { ...failure, title }, runCount };
}

export function reproduceShrunk(shrunk: Shrunk, base: RunSpec): Reproduction {
  const { trial, failure, title } = shrunk;
  const spec = withResume(trial.spec, false);
  const runCount = runCountFor(spec.clock, isSelfEvident(shrunk, base), shrunk);
  return { spec, base, failure: { ...failure, title }, runCount };
}

/** True if the run was shrunk, but the original run reproduces the finding better. */
export function reproducesOriginal({ finding, shrunk }: Conclusion): boolean {
  if (shrunk === undefined) return false;
  const { trial, failedCount, rerunCount } = shrunk;
  const isRare = trial.spec.clock === "real" && failedCount < MIN_FAILURE_RATE * rerunCount;
  return isRare && finding.isReliable === true;
}

/** A failure that needs this many runs may well survive them all. */
const RARE_RUN_COUNT = 30;

/** True if a replay that passes is weak evidence of a fix. */
export function mayBeRare({ runCount }: Reproduction): boolean {
  return runCount >= RARE_RUN_COUNT;
}

/**
 * Returns how many runs make it likely that a replay reports the failure. It takes several even in
 * virtual time: a change to the node can alter the schedule that a seed produces, and a node that
 * uses its process ID is not deterministic.
 */
export function runCountFor(
  clock: ClockKind,
  isProvenByOne: boolean,
  { rerunCount, failedCount }: Reruns,
): number {
  // The sample is small, so estimate the rate conservatively: add 2 to the denominator.
  const rate = Math.max(failedCount, 0.5) / (rerunCount + 2);
  // In real time, a failure that needs confirmation has to occur twice.
  const reported = clock === "real" && !isProvenByOne ? rate ** 2 : rate;
  const count = Math.ceil(Math.log(MAX_MISS_PROBABILITY) / Math.log(1 - reported));
  return Math.min(MAX_RUN_COUNT, count);
}
