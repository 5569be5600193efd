/** The last stage of `eddy fuzz`: shrinks the finding, and chooses the run to show. */

import { explainTrial, toParagraphs, type ExplainedRun } from "../explain/explain.ts";
import { toSentence } from "../history/text.ts";
import { type Trial } from "../pool/pool.ts";
import { shrink, type Shrunk } from "../shrink/shrink.ts";
import { differsInLateness, failuresIn, isSameFailure } from "../triage/classify.ts";
import { combineStatus, hasLasted, type Finding, type Suspect } from "../triage/confirm.ts";
import { abortAfter } from "../triage/deadline.ts";
import { withName } from "../triage/naming.ts";
import { rerunInRealTime, type RealTimeResult, type RerunContext } from "../triage/rerun.ts";
import { failedAtStartup } from "../triage/suspects.ts";

export interface Conclusion {
  readonly finding: Finding;
  /** The result of shrinking. Undefined if shrinking was skipped or found no usable smaller run. */
  readonly shrunk: Shrunk | undefined;
  /** The run to store and to show. */
  readonly trial: Trial;
  readonly title: string;
  /** The size and the latency of `trial`, for the heading. Empty if it took no step. */
  readonly summary: string;
  /** The timeline, the failure and its cause. */
  readonly paragraphs: readonly string[];
  /** Undefined if no real-time rerun was completed. */
  readonly realTime: RealTimeResult | undefined;
}

/** Shrinking is skipped if less time than this is left, because no smaller run could finish. */
const MIN_SHRINK_SECONDS = 2;

/** A suspect that is being shrunk. The result is undefined if no smaller run counts. */
export interface Shrinking {
  readonly suspect: Suspect;
  readonly shrunk: Promise<Shrunk | undefined>;
  /** Aborts when the time for shrinking is spent. */
  readonly deadline: AbortSignal;
}

export function startShrinking(
  suspect: Suspect,
  context: RerunContext,
  seconds: number,
  progress: (text: string) => void,
): Shrinking {
  const { trial, failure } = suspect;
  const { signal } = context;
  // A run that ended during start-up has no operations or faults to remove.
  if (signal.aborted || seconds < MIN_SHRINK_SECONDS || failedAtStartup(trial)) {
    return { suspect, shrunk: Promise.resolve(undefined), deadline: signal };
  }
  const alike = failuresIn(trial).filter(
    (other) => isSameFailure(failure, other) && !differsInLateness(failure, other),
  );
  const failures = failure.isLost === true ? [failure] : alike;
  const result = shrink({ ...trial, failures }, { ...context, seconds, progress });
  const shrunk = result.then((found) => ("plan" in found ? found : undefined));
  return { suspect, shrunk, deadline: abortAfter(seconds * 1000, signal) };
}

/** The suspect that was shrunk may be another run with the finding's failure. */
export async function conclude(
  found: Finding,
  shrinking: Shrinking,
  context: RerunContext,
): Promise<Conclusion> {
  const shrunk = await shrinking.shrunk;
  const status =
    shrunk && shrunk.status !== "dismissed" && combineStatus(found.status, shrunk.status);
  if (shrunk && status) {
    const { suspect } = shrinking;
    const finding = { ...(suspect.trial === found.trial ? found : suspect), status };
    const { summary, paragraphs, realTime } = shrunk;
    const shown = withName(finding, shrunk.title, shrunk.trial);
    return { finding, shrunk, ...shown, summary, paragraphs, realTime };
  }
  if (failedAtStartup(found.trial)) return withoutShrinking(found, context);
  const timed = { ...context, signal: shrinking.deadline };
  const [unshrunk, realTime] = await Promise.all([
    withoutShrinking(found, timed),
    rerunInRealTime(found, timed, hasLasted(found.status, found.failure)),
  ]);
  return { ...unshrunk, realTime };
}

/** Explains a failure as it is. The timeline needs no further run, so it survives an abort. */
export async function explainSuspect(
  { trial, failure }: Suspect,
  { pool, signal }: RerunContext,
): Promise<ExplainedRun | undefined> {
  return failedAtStartup(trial) ? undefined : explainTrial(trial, failure, pool, signal);
}

export async function withoutShrinking(
  finding: Finding,
  context: RerunContext,
  explaining: Promise<ExplainedRun | undefined> = explainSuspect(finding, context),
): Promise<Conclusion> {
  const { trial, failure } = finding;
  const explained = await explaining;
  return {
    finding,
    shrunk: undefined,
    ...withName(finding, explained?.title ?? failure.title, explained?.shown.run ?? trial),
    summary: explained?.setting ?? "",
    paragraphs:
      explained?.paragraphs ?? toParagraphs(trial, toSentence(failure.text, trial.spec.nodes)),
    realTime: undefined,
  };
}
