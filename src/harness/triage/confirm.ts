/**
 * Confirms a suspect. Its run is repeated with all other runs stopped, to tell a bug from an
 * overloaded machine, and with more time, to tell it from a slow node.
 */

import { slowestReplyMs } from "../journal/replies.ts";
import { minDurationMs } from "../plan/plan.ts";
import { REQUEST_TIMEOUT_MS } from "../run/load.ts";
import { type RunSpec } from "../spec.ts";
import { type Failure } from "../workloads/failure.ts";
import { getWorkload } from "../workloads/index.ts";
import { isTimeout } from "./classify.ts";
import { EXTENSION_SECONDS } from "./extend.ts";
import { withCalm } from "./mild.ts";
import { FULL_RECOVERY_SECONDS, withLongRecovery, withQuickRecovery } from "./recovery.ts";
import {
  canOverlap,
  needsRealTime,
  realTimeCopies,
  rerun,
  type RerunContext,
  type Sighting,
  type WaitResult,
} from "./rerun.ts";
import {
  dependsOnSpeed,
  failedAtStartup,
  isSelfEvident,
  mayBeDueToSharedFiles,
  mustOutlastWait,
  SLOW_REPLY_MS,
} from "./suspects.ts";
import { mayRecover, waitInCopies, waitInVirtualTime, waitLonger } from "./wait.ts";

/** A failure that slowness does not obviously explain, and that has not been confirmed yet. */
export interface Suspect extends Sighting {
  /** The run's position in its search or replay, starting at 1. */
  readonly runNumber: number;
}

/** A failure that is worth reporting. */
export interface Finding extends Suspect {
  readonly status:
    /** The failure recurred. */
    | "confirmed"
    /** The failure recurred, but it is a slow final read, or a longer recovery period cured it. */
    | "slow"
    /** The failure did not recur, but it is of a kind that proves a bug by occurring once. */
    | "seen-once";
  /** True if every rerun with the original settings failed too. */
  readonly isReliable?: boolean;
  /** For slow convergence, the recovery period with which the nodes did converge. */
  readonly curedAfterSeconds?: number;
  /** Set if the failure occurred during start-up. "sometimes" means that other runs did start. */
  readonly startup?: "always" | "sometimes";
}

/** The result of rerunning a suspect. */
export type Confirmation =
  | Finding
  /** The timeout recurred, and then the nodes replied. */
  | "cleared"
  /** The failure did not recur, and slowness could explain it. So could a race. */
  | "unrepeated"
  /** A timeout outlasted the wait in virtual time, but a rerun in real time did not show it. */
  | "virtual-only"
  /** The failure may be a bug, but the reruns did not prove it. */
  | "inconclusive";

export interface ConfirmOptions {
  /** First rerun the suspect while other runs continue, and stop them only if that fails too. */
  readonly shouldScreenFirst?: boolean;
  /** The fraction of other real-time runs of the same steps that failed, if there were any. */
  readonly rate?: number | undefined;
  /** The result of a longer wait that began with those runs. See `waitAhead`. */
  readonly wait?: WaitResult;
}

export async function confirm(
  suspect: Suspect,
  context: RerunContext,
  options: ConfirmOptions = {},
): Promise<Confirmation> {
  const { trial, failure } = suspect;
  if (failedAtStartup(trial)) return confirmAtStartup(suspect, context);
  if (mustOutlastWait(failure)) return confirmTimeout(suspect, context, options.wait);
  const virtual = await waitInVirtualTime(suspect, context);
  if (virtual?.wait === "recovered") {
    return { ...suspect, status: "slow", curedAfterSeconds: virtual.seconds };
  }
  const result = await confirmByReruns(suspect, context, options);
  const isProven = virtual?.wait === "persisted" && typeof result === "string";
  return isProven ? { ...suspect, status: "confirmed" } : result;
}

async function confirmByReruns(
  suspect: Suspect,
  context: RerunContext,
  options: ConfirmOptions,
): Promise<Confirmation> {
  const { trial, failure } = suspect;
  const reruns = new Reruns(suspect, context);
  const unconfirmed = classifyUnrepeated(suspect, context.base);
  const needsWait = mayRecover(suspect, context.base);
  if (options.shouldScreenFirst) {
    const hasFailed = needsWait
      ? (await reruns.wait(false)) === "persisted"
      : (await reruns.repeat(false)) > 0;
    if (!hasFailed) return unconfirmed;
  }
  const isKnown =
    trial.spec.clock === "real" &&
    canOverlap(failure, context) &&
    (options.rate !== undefined || options.wait === "persisted");
  const [rate = 0, wait] = isKnown
    ? [options.rate, options.wait]
    : needsWait
      ? await reruns.repeatAndWait()
      : [await reruns.repeat(true), undefined];
  if (needsWait ? wait === "persisted" : rate > 0) {
    return { ...suspect, status: "confirmed", isReliable: rate === 1 };
  }
  if (rate === 0) {
    // Slow nodes would have failed the user's check again.
    const isRace =
      failure.kind === "safety" &&
      trial.spec.recoverySeconds >= FULL_RECOVERY_SECONDS &&
      !mayBeDueToSharedFiles(trial, failure);
    return isRace && !context.signal.aborted ? { ...suspect, status: "seen-once" } : unconfirmed;
  }
  // If the failure is a rare race, the longer run may have passed by luck.
  if (rate <= 0.5 || wait !== "recovered") return "inconclusive";
  const { recoverySeconds } = withLongRecovery(trial.spec, reruns.isRealTime);
  return { ...suspect, status: "slow", curedAfterSeconds: recoverySeconds };
}

/** Starts the longer wait that `confirm` would need in real time, if it may overlap other runs. */
export async function waitAhead(sighting: Sighting, context: RerunContext): Promise<WaitResult> {
  const { trial, failure } = sighting;
  if (trial.spec.clock === "virtual" || !mayRecover(sighting, context.base)) return undefined;
  if (canOverlap(failure, context)) return waitInCopies(trial.spec, failure, context);
  const canWait = mustOutlastWait(failure) && context.pool.mayShareFiles !== true;
  return canWait ? waitLonger(sighting, context, { isRealTime: true }) : undefined;
}

/** Starting the nodes makes a run this much longer. */
const STARTUP_SECONDS = 2;

/** Roughly how much real time it takes to repeat a run, and to confirm its failure. */
export function confirmationSeconds(sighting: Sighting, context: RerunContext): number {
  const { failure } = sighting;
  const { spec } = sighting.trial;
  if (!needsRealTime(sighting, context.pool)) return 0;
  const secondsOf = (run: RunSpec): number =>
    (minDurationMs(run) + (isTimeout(failure) ? REQUEST_TIMEOUT_MS : 0)) / 1000 + STARTUP_SECONDS;
  const extension = failure.silence || failure.isLost ? EXTENSION_SECONDS : 0;
  const isLong = extension === 0 && mayRecover(sighting, context.base);
  const longest = isLong ? withLongRecovery(spec, true) : spec;
  // Runs that cannot overlap precede the longest, and a limit on jobs queues one more.
  const earlier = canOverlap(failure, context) ? 0 : context.jobs === undefined ? 1 : 2;
  return earlier * secondsOf(spec) + secondsOf(longest) + extension;
}

/** A finding with a higher rank is more serious. Slow convergence explains a marginal failure. */
export function rankOf(finding: Finding | undefined, base: RunSpec): number {
  if (finding === undefined) return 0;
  const { status, failure } = finding;
  if (failure.isLate) return 1;
  return { slow: 3, "seen-once": mayRecover(finding, base) ? 2 : 4, confirmed: 5 }[status];
}

/** True if the failure has outlasted every rerun and wait that applies to it. */
export function hasLasted(status: string, { isLate }: Failure): boolean {
  return status === (isLate ? "slow" : "confirmed");
}

/**
 * The status of a finding that is shown as a smaller run, which may lose for good what the original
 * only delayed. Undefined if the smaller run shows less.
 */
export function combineStatus(
  original: Finding["status"],
  smaller: Finding["status"],
): Finding["status"] | undefined {
  if (smaller === "confirmed" || smaller === original) return smaller;
  return original === "confirmed" && smaller === "seen-once" ? original : undefined;
}

/** The reruns of one suspect. In real time, each consists of several copies. */
class Reruns {
  readonly isRealTime: boolean;
  readonly #suspect: Suspect;
  readonly #context: RerunContext;

  constructor(suspect: Suspect, context: RerunContext) {
    this.isRealTime = needsRealTime(suspect, context.pool);
    this.#suspect = suspect;
    this.#context = context;
  }

  /** The pool executes exclusive runs one at a time if they may share files. */
  get #isSerial(): boolean {
    return this.#suspect.trial.mayHaveSharedFiles === true;
  }

  /** Returns the fraction of the copies that fail. Serial copies end with the first failure. */
  async repeat(isExclusive: boolean, spec: RunSpec = this.#suspect.trial.spec): Promise<number> {
    const { failure } = this.#suspect;
    const copies = this.isRealTime ? realTimeCopies(spec, failure, this.#context) : 1;
    const options = { isRealTime: this.isRealTime, isExclusive };
    const fails = async (): Promise<boolean> =>
      (await rerun(spec, failure, this.#context, options))?.hasFailed === true;
    if (this.#isSerial && isExclusive) {
      for (let made = 1; made <= copies; made++) if (await fails()) return 1 / made;
      return 0;
    }
    const results = await Promise.all(Array.from({ length: copies }, fails));
    return results.filter(Boolean).length / copies;
  }

  wait(isExclusive: boolean, signal: AbortSignal = this.#context.signal): Promise<WaitResult> {
    const { trial, failure } = this.#suspect;
    const context = { ...this.#context, signal };
    return this.isRealTime && !(this.#isSerial && isExclusive)
      ? waitInCopies(trial.spec, failure, context, isExclusive)
      : waitLonger(this.#suspect, context, { isRealTime: this.isRealTime, isExclusive });
  }

  async repeatAndWait(): Promise<readonly [rate: number, wait: WaitResult]> {
    if (this.#isSerial) {
      // There may be time for only one of the two, so start with the one that can confirm.
      const wait = await this.wait(true);
      return [wait === "persisted" ? 1 : await this.repeat(true), wait];
    }
    const needless = new AbortController();
    const waiting = this.wait(true, AbortSignal.any([this.#context.signal, needless.signal]));
    const repeating = this.repeat(true).then((rate) => {
      if (rate === 0) needless.abort();
      return rate;
    });
    return Promise.all([repeating, waiting]);
  }
}

/** Most silences end with the faults and the added latency, so other runs go on during the wait. */
async function confirmTimeout(
  suspect: Suspect,
  context: RerunContext,
  ahead: WaitResult,
): Promise<Confirmation> {
  const { trial, failure } = suspect;
  const { spec, mayHaveSharedFiles: isExclusive = false } = trial;
  const isRealTime = spec.clock === "real";
  const wait = ahead ?? (await waitLonger(suspect, context, { isRealTime, isExclusive }));
  if (wait === undefined) return "inconclusive";
  if (wait !== "persisted") return wait === "recovered" ? "cleared" : "unrepeated";
  // Virtual time itself may be what silences the nodes. A busy machine may delay one final read,
  // but not every reply for 30 s.
  const isFinalRead = failure.silence === undefined && failure.isLost !== true;
  const isInDoubt = isRealTime ? isFinalRead && !isExclusive : context.pool.hasRealTime;
  const hasRecurred = !isInDoubt || (await recursAlone(suspect, context));
  if (hasRecurred === undefined) return "inconclusive";
  const status = failure.isLate ? "slow" : "confirmed";
  if (hasRecurred) return { ...suspect, status, isReliable: true };
  if (!isRealTime) return "virtual-only";
  // Two runs have hung, so one that passes does not overrule them unless the machine was slow.
  return slowestReplyMs(trial) > SLOW_REPLY_MS ? "unrepeated" : "inconclusive";
}

/** Repeats a timeout's run in real time, on its own. Undefined if the run could not tell. */
async function recursAlone(suspect: Suspect, context: RerunContext): Promise<boolean | undefined> {
  const { failure } = suspect;
  const { spec } = suspect.trial;
  const options = { isRealTime: true, isExclusive: true };
  // Only an election makes it necessary to wait again.
  if (failure.silence !== undefined && getWorkload(spec.workload).mayElectLeader) {
    const wait = await waitLonger(suspect, context, options);
    return wait && wait === "persisted";
  }
  // The wait has shown that more time does not help, so a quick failure is enough. A pass is not.
  const full = withCalm(spec, context.base);
  const quick = withQuickRecovery(full);
  if (quick && (await rerun(quick, failure, context, options))?.hasFailed) return true;
  return (await rerun(full, failure, context, options))?.hasFailed;
}

/** How many times the nodes are started, to tell a race from a node that can never start. */
const STARTUP_ATTEMPTS = 4;

/** Starts the same cluster again without any load. The seed decides the order of the nodes. */
async function confirmAtStartup(suspect: Suspect, context: RerunContext): Promise<Confirmation> {
  const { failure } = suspect;
  const { spec } = suspect.trial;
  const idle = { ...spec, rate: 0, timeLimitSeconds: 0, recoverySeconds: 0 };
  const count = dependsOnSpeed(failure) ? 1 : STARTUP_ATTEMPTS;
  const unrepeated = classifyUnrepeated(suspect, context.base);
  let recurrenceCount = 0;
  let hasStarted = false;
  for (let index = 0; index < count; index++) {
    const attempt = { ...idle, faults: [], scenario: [], seed: spec.seed + index };
    // The last attempt is in real time, in case it is the tracer that the node cannot start under.
    const isRealTime = needsRealTime(suspect, context.pool) || index === count - 1;
    const result = await rerun(attempt, failure, context, { isRealTime, isExclusive: true });
    if (result === undefined) return unrepeated;
    if (!failedAtStartup(result.trial)) hasStarted = true;
    else if (result.hasFailed) recurrenceCount++;
  }
  const startup = hasStarted ? "sometimes" : "always";
  if (recurrenceCount > 0) {
    return { ...suspect, status: "confirmed", isReliable: recurrenceCount === count, startup };
  }
  return typeof unrepeated === "string" ? unrepeated : { ...unrepeated, startup };
}

/** Classifies a failure that the reruns did not show again, or had no time to. */
export function classifyUnrepeated(suspect: Suspect, base: RunSpec): Confirmation {
  const { failure, trial } = suspect;
  if (mayBeDueToSharedFiles(trial, failure)) return "inconclusive";
  const isWrong = failure.kind === "safety" && !mayRecover(suspect, base);
  if (isWrong || isSelfEvident(suspect, base)) return { ...suspect, status: "seen-once" };
  if (dependsOnSpeed(failure)) return "unrepeated";
  // A protocol violation that does not recur usually comes from a rare race, but proves no bug. A
  // correct node that stalls can appear to have omitted a newline, or to have stopped reading.
  // A user's check that gets here has had no rerun, so the nodes may only have been slow.
  return failure.kind === "missing" ? "unrepeated" : "inconclusive";
}

/** True if a search may forget the suspect. */
export function isDismissed(confirmation: Confirmation): boolean {
  return confirmation === "cleared" || confirmation === "unrepeated";
}
