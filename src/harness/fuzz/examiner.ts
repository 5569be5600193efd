/** Examines the runs of a replay. The saved failure, once seen, has to be confirmed or cleared. */

import { type Trial } from "../pool/pool.ts";
import { type RunSpec } from "../spec.ts";
import { failuresIn, isSameFailure, isTimeout } from "../triage/classify.ts";
import { tryToClear } from "../triage/clear.ts";
import {
  confirm,
  isDismissed,
  type Confirmation,
  type ConfirmOptions,
  type Finding,
  type Suspect,
} from "../triage/confirm.ts";
import { milderRun } from "../triage/mild.ts";
import { type RerunContext } from "../triage/rerun.ts";
import { mayBeDueToSharedFiles, suspectsIn, variantOf } from "../triage/suspects.ts";
import { type Failure } from "../workloads/failure.ts";

export function isSaved(failure: Failure, saved: Failure | undefined): boolean {
  return saved !== undefined && isSameFailure(failure, saved);
}

export type FailureFilter = (trial: Trial, failure: Failure) => boolean;

export class Examiner {
  /** A failure that was neither confirmed nor dismissed. The saved one takes precedence. */
  undecided: Suspect | undefined;
  /** A slow final read, which is the finding only if no run has another. */
  slow: Finding | undefined;
  dismissedCount = 0;
  /** True if a failure may be due to runs that overlapped. */
  hasClashed = false;
  /** A run to judge as well, because only its harshness excuses the saved timeout in this one. */
  milder: RunSpec | undefined;
  readonly #saved: Failure | undefined;
  readonly #context: RerunContext;
  readonly #counts: FailureFilter;
  /** The silences under faults, other than the saved one, that have been cleared once already. */
  readonly #harmless = new Set<string>();

  constructor(
    saved: Failure | undefined,
    context: RerunContext,
    counts: FailureFilter = () => true,
  ) {
    this.#saved = saved;
    this.#context = context;
    this.#counts = counts;
  }

  /** Goes through a run's failures until one is confirmed. `gather` says what other runs show. */
  async examine(
    runNumber: number,
    trial: Trial,
    gather: (suspect: Suspect) => Promise<ConfirmOptions>,
  ): Promise<Finding | undefined> {
    const { base } = this.#context;
    const counts = (failure: Failure): boolean => this.#counts(trial, failure);
    const failures = failuresIn(trial).filter(counts);
    const suspects = suspectsIn(trial, base, Infinity, failures).filter(counts);
    const seen = failures.filter((failure) => isSaved(failure, this.#saved));
    const suspected = suspects.filter((failure) => isSaved(failure, this.#saved));
    if (seen.some(isTimeout) && suspected.every(({ isLost }) => isLost)) {
      this.milder ??= milderRun(trial, base);
    }
    // A lost request stands for all the timeouts that break an availability goal.
    const excused = suspected.some(({ isLost }) => isLost) ? [] : seen;
    const distinct = new Map<string, Failure>();
    for (const failure of [...suspected, ...suspects, ...excused]) {
      distinct.getOrInsert(keyOf(failure), failure);
    }
    for (const [key, failure] of distinct) {
      if (failure.isLate && this.slow !== undefined) continue;
      const suspect = { runNumber, trial, failure };
      const isSuspect = suspects.includes(failure);
      let confirmation: Confirmation =
        failure.silence?.isUnderFaults && this.#harmless.has(key)
          ? "cleared"
          : isSuspect
            ? await confirm(suspect, this.#context, await gather(suspect))
            : "unrepeated";
      if (confirmation === "unrepeated" && isSaved(failure, this.#saved))
        confirmation = await this.#recheck(suspect, isSuspect);
      if (typeof confirmation === "string") this.#settle(suspect, confirmation);
      else if (failure.isLate) this.slow = confirmation;
      else return confirmation;
    }
    return undefined;
  }

  get #isSavedUndecided(): boolean {
    return this.undecided !== undefined && isSaved(this.undecided.failure, this.#saved);
  }

  /** A sighting of the saved failure is not dismissed merely because it did not recur. */
  async #recheck(suspect: Suspect, isSuspect: boolean): Promise<Confirmation> {
    if (this.#isSavedUndecided) return "inconclusive";
    const result = await tryToClear(suspect, this.#context);
    if (result !== "persisted") return result;
    return isSuspect ? confirm(suspect, this.#context, { wait: result }) : "inconclusive";
  }

  #settle(suspect: Suspect, confirmation: Exclude<Confirmation, Finding>): void {
    const { trial, failure } = suspect;
    const isTheSaved = isSaved(failure, this.#saved);
    if (confirmation === "cleared" && !isTheSaved) this.#harmless.add(keyOf(failure));
    if (isDismissed(confirmation) && !this.#context.signal.aborted) this.dismissedCount++;
    else if (this.undecided === undefined || (isTheSaved && !this.#isSavedUndecided))
      this.undecided = suspect;
    this.hasClashed ||= mayBeDueToSharedFiles(trial, failure);
  }
}

/** One node's reply does not clear another node's hang. */
function keyOf(failure: Failure): string {
  return `${variantOf(failure)} ${failure.kind === "hang" ? failure.node : ""}`;
}
