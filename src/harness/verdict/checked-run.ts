/** A run together with its verdict, and the metadata that run.json stores about it. */

import { type Validity } from "../checkers/validity.ts";
import { type Operation } from "../history/history.ts";
import { type LoadTarget } from "../run/pace.ts";
import { type Explanation } from "./explanation.ts";
import {
  type NO_VERDICT_HEADLINES,
  type Summary,
  summarizeVerdict,
  summaryWithoutVerdict,
} from "./summary.ts";
import { checkHistory, type CheckOptions, type Verdict } from "./verdict.ts";

/** The contents of run.json. Member names are part of the stored format. */
export interface StoredRun {
  /**
   * How the test ended. "running" is written when the test starts, and is never replaced if the
   * harness is killed.
   */
  readonly end: "complete" | keyof typeof NO_VERDICT_HEADLINES;
  /** Process id of the harness while the test is running. */
  readonly pid?: number;
  /**
   * The harness's exit code. If a node exited early, this code is 3, even if the test ran to
   * completion.
   */
  readonly exitCode: number;
  /** The first protocol violation or the harness's own error, if there was one. */
  readonly reason?: string | undefined;
  /** The options that the checkers ran with. */
  readonly judgedWith: Partial<CheckOptions>;
  /** Name of the challenge whose limits applied. */
  readonly challenge?: string | undefined;
  /** The test's options, formatted for display. */
  readonly settings: readonly (readonly [name: string, text: string])[];
  /** Protocol violations and warnings, formatted for display. */
  readonly remarks: readonly string[];
  /**
   * The time in journal.jsonl that corresponds to time 0 in the history. Absent from older runs.
   */
  readonly originMs?: number | undefined;
  /** The shell command that reruns the test. */
  readonly repeat: string;
  /** The arguments of `repeat`, and the directory to run it in. Absent from older runs. */
  readonly test?: { readonly args: readonly string[]; readonly folder: string } | undefined;
  /** Present if the run is the result of shrinking. It has no bearing on the verdict. */
  readonly explanation?: Explanation | undefined;
}

/**
 * Everything known about a run except its history. The facts come from run.json or from the run's
 * other files.
 */
export interface RunMetadata extends Partial<StoredRun> {
  readonly end: StoredRun["end"];
  readonly judgedWith: StoredRun["judgedWith"];
  /** The request rate, time limit and concurrency of a run that Maelstrom itself recorded. */
  readonly load?: LoadTarget | undefined;
  /** The validity stored in the run's results.edn, if that file exists. */
  readonly recorded?: Validity | undefined;
  /** The number of completed client operations according to results.edn. */
  readonly countedOperations?: number | undefined;
}

/** A run with its verdict and summary. The run has either just ended or been read from disk. */
export interface CheckedRun {
  readonly run: RunMetadata;
  readonly history: readonly Operation[];
  /**
   * The checkers' results. If the test did not run to completion, the results are meaningless and
   * may be absent.
   */
  readonly verdict?: Verdict;
  readonly summary: Summary;
}

/**
 * Checks a run's history and summarises the verdict. Throws a HistoryError if the history contains
 * a malformed operation.
 */
export function checkRun(
  history: readonly Operation[],
  run: RunMetadata & { readonly judgedWith: CheckOptions },
  logDirectory?: string,
): Required<CheckedRun> {
  const { end, judgedWith, challenge, recorded } = run;
  const verdict = checkHistory(history, { ...judgedWith, challenge });
  const summary =
    end === "complete"
      ? summarizeVerdict(verdict, recorded, logDirectory)
      : summaryWithoutVerdict(end);
  return { run, history, verdict, summary };
}
