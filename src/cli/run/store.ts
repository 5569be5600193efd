/** Saves a run in the store. Every command that stores a run does so through `RunDirectory`. */

import { describeRun, hasCrashed, type RunFacts, type RunResult } from "../../harness/execute.ts";
import { operationValue } from "../../harness/history/history.ts";
import { type Trial } from "../../harness/pool/pool.ts";
import { combineObservers } from "../../harness/run/observer.ts";
import { replay } from "../../harness/run/recording.ts";
import { type RunSpec } from "../../harness/spec.ts";
import { LogFiles } from "../../harness/store/log-files.ts";
import { formatResults, type Results } from "../../harness/store/results.ts";
import { RunWriter } from "../../harness/store/run-writer.ts";
import { type StoredRun } from "../../harness/verdict/checked-run.ts";
import { ExitCode, exitCodeFor } from "../exit.ts";
import { writeReportAndPlots } from "../../view/report-files.ts";
import { formatCommandLine } from "../self.ts";
import { writeJepsenLog } from "./maelstrom-output.ts";
import { testCommandArgs } from "../spec/repeat.ts";
import { type StoreOptions } from "../spec/settings.ts";
import { printErr } from "../terminal.ts";

/** A `RunWriter` that also records the command line of its run. */
export class RunDirectory extends RunWriter {
  readonly #args: readonly string[];
  readonly #options: StoreOptions;

  /**
   * `args` repeat the run. run.json is written at once, so that it exists however the run ends.
   */
  constructor(spec: RunSpec, options: StoreOptions, args: readonly string[]) {
    super(options.directory, spec.workload, new Date(), options.historyFormat);
    this.#args = args;
    this.#options = options;
    this.writeRun({ ...this.#describe(describeRun(spec), ExitCode.failed), pid: process.pid });
  }

  /** Writes report.html and the plots, and returns the report's path. */
  writeReport(result: RunResult): string {
    const run = this.#describe(result.run, resultExitCode(result));
    return writeReportAndPlots(this.path, { ...result, run }, printErr);
  }

  /** Writes the final run.json and jepsen.log. */
  finish(run: RunFacts, exitCode: number, results: Results | undefined): void {
    this.writeRun(this.#describe(run, exitCode));
    writeJepsenLog(this.path, exitCode, results);
  }

  #describe(run: RunFacts, exitCode: number): StoredRun {
    return {
      ...run,
      exitCode,
      settings: [...run.settings, ["history", this.#options.historyFormat]],
      repeat: formatCommandLine(this.#args),
      test: { args: this.#args, folder: process.cwd() },
    };
  }
}

/**
 * The exit code of `eddy test`. If a node exits during a test, Maelstrom produces no results. eddy
 * does, but exits with an error code whatever the verdict is.
 */
export function resultExitCode(result: RunResult): number {
  return hasCrashed(result) ? ExitCode.failed : exitCodeFor(result.summary.validity);
}

/**
 * Stores a trial and returns its directory. The files are written from the recording rather than by
 * running the test again, because a rare failure might not recur.
 */
export function storeTrial(trial: Trial, options: StoreOptions): string {
  const { spec, history, recording, outcome, verdict } = trial;
  const directory = new RunDirectory(spec, options, testCommandArgs(trial, options));
  {
    using logFiles = new LogFiles(directory.path, spec.nodes);
    const observer = combineObservers(directory.observer, logFiles);
    for (const stored of history) {
      const { read: _, ...operation } = stored;
      observer.operation({ ...operation, value: operationValue(stored) }, stored);
    }
    replay(recording, observer);
    observer.end(outcome);
    directory.close();
  }
  const results = verdict && formatResults(verdict);
  if (results) directory.writeResults(results);
  directory.finish(trial.run, resultExitCode(trial), results);
  directory.writeReport(trial);
  return directory.path;
}
