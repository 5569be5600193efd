/**
 * Saves a trial (a run that `eddy fuzz` or `eddy shrink` recorded in memory) in the same format as
 * a run of `eddy test`. The files are written from the recording rather than by running the test
 * again, because a rare failure might not recur.
 */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { operationValue } from "../../tester/tester.ts";
import { formatResults, Store, writeText } from "../../tester/system.ts";
import { writeReportAndPlots } from "../report.ts";
import { type Trial } from "../search/pool.ts";
import { writeJepsenLog } from "../test/maelstrom-output.ts";
import { trialExitCode } from "./reproduce.ts";

/**
 * Writes the run, with its logs, report and plots, to the store that the trial's command specifies.
 * Returns the run's directory.
 */
export function storeTrial(trial: Trial): string {
  const { command, outcome, checked, events, logs } = trial;
  const store = new Store(command.storeDir, command.workload, new Date());
  for (const operation of outcome.history) {
    store.history.append({ ...operation, value: operationValue(operation) }, operation);
  }
  store.history.close();

  for (const event of events) store.journal.recordEvent(event.type, event, event.timeMs);
  for (const { node, text, timeMs } of logs) store.journal.log(node, text, timeMs);
  store.journal.recordViolations(outcome.violations);
  store.journal.close();

  const logDirectory = join(store.path, "node-logs");
  mkdirSync(logDirectory, { recursive: true });
  for (const name of command.nodes) {
    const lines = logs.filter(({ node }) => node === name).map(({ text }) => `${text}\n`);
    writeText(join(logDirectory, `${name}.log`), lines.join(""));
  }

  const results = checked.verdict && formatResults(checked.verdict);
  const exitCode = trialExitCode(trial);
  if (results) store.writeResults(results);
  store.writeRun({ ...checked.run, exitCode });
  writeJepsenLog(store.path, exitCode, results);
  writeReportAndPlots(store.path, checked);
  return store.path;
}
