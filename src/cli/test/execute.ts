/** Executes one test from start to finish: run, check, store and report. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { summaryWithoutVerdict, type CheckedRun, type Outcome } from "../../tester/tester.ts";
import { formatResults, makeProgress, historySizeWarnings, Store } from "../../tester/system.ts";
import { reportFailure, describeFailure } from "../command.ts";
import { ExitCode, exitCodeFor } from "../exit.ts";
import { writeReportAndPlots, freeMemory } from "../report.ts";
import { canRedraw, printErr, openInBrowser, redraw } from "../terminal.ts";
import { NODE_EXITED } from "../text.ts";
import { checkOutcome, type TestInstance, type TestResult } from "./instance.ts";
import { writeJepsenLog } from "./maelstrom-output.ts";
import { printFooter, printIncidents, printLogs, printVerdict } from "./output.ts";
import { type Runner } from "./runner.ts";

/**
 * Runs one test and returns its exit code. `onStoreCreated` receives the run directory before the
 * nodes start.
 */
export async function executeTest(
  instance: TestInstance,
  runner: Runner,
  signal: AbortSignal,
  onStoreCreated: (path: string) => void = () => {},
): Promise<number> {
  const { command, run, out } = instance;
  const { storeDir, workload, historyFormat } = command;
  out.print(`Seed ${command.seed}`);
  let store: Store | undefined;
  let outcome: Outcome | undefined;
  let result: TestResult;
  try {
    store = new Store(storeDir, workload, new Date(), historyFormat);
    store.writeRun({ ...run, pid: process.pid });
    onStoreCreated(store.path);
    const notes = [...store.warnings, ...historySizeWarnings(historyFormat, command)];
    for (const text of notes) printErr(`eddy test: ${text}`);
    outcome = await runAndRecord(instance, store, runner, signal);
    result = conclude(instance, store, outcome, signal.reason);
  } catch (error) {
    result = abandon(instance, store?.path, error);
  }
  return finish(instance, result, store, outcome);
}

/** Runs the nodes and the workload. Records the history and the journal, and shows progress. */
async function runAndRecord(
  { command }: TestInstance,
  { path, history, journal }: Store,
  runner: Runner,
  signal: AbortSignal,
): Promise<Outcome> {
  const { isVerbose, logsStderr } = command;
  const progress = makeProgress(
    { ...command, isTerminal: canRedraw() && !isVerbose },
    { note: printErr, redraw },
  );
  const crash = Promise.withResolvers<never>();
  // An uncaught error in the harness aborts the test and stops the nodes, so that the test does not
  // continue in a broken state. If node code runs in this process, however, an uncaught error may
  // come from a node. A runner for such code can therefore supply its own handler.
  const uncaught = runner.onUncaught ?? crash.reject;
  process.on("uncaughtException", uncaught);
  process.on("unhandledRejection", uncaught);
  try {
    const outcome = runner.run(command, {
      directory: path,
      onLog(name, line, timeMs) {
        journal.log(name, line, timeMs);
        if (logsStderr) progress.log(`${name}\t${line}`);
      },
      signal,
      observer: {
        phase: progress.phase,
        operation(operation, kept) {
          history.append(operation, kept);
          progress.operation(operation);
        },
        network(event, packet, timeMs) {
          journal.recordEvent(event, packet, timeMs);
          progress.network(event, packet, timeMs);
        },
      },
    });
    const finished = await Promise.race([outcome, crash.promise]);
    journal.recordViolations(finished.violations);
    return finished;
  } finally {
    process.off("uncaughtException", uncaught);
    process.off("unhandledRejection", uncaught);
    progress.close();
    history.close();
    journal.close();
  }
}

/** Checks the outcome, prints the verdict, and writes the results, the report and the plots. */
function conclude(
  instance: TestInstance,
  store: Store,
  outcome: Outcome,
  signalExitCode: number | undefined,
): TestResult {
  const { command, out } = instance;
  const { violations } = outcome;
  freeMemory();
  const checked = checkOutcome(instance, outcome, join(store.path, "node-logs"));
  const { run, verdict, summary } = checked;
  printIncidents(instance, outcome);
  if (verdict === undefined) {
    printLogs(out, store.path, outcome);
    out.print(`${summary.headline} Partial logs and history: ${store.path}`);
    writeReport(instance, store.path, checked);
    return { run: { ...run, exitCode: signalExitCode ?? exitCodeFor(summary.validity) } };
  }
  const results = formatResults(verdict);
  store.writeResults(results);
  if (command.printsEdn) out.print(`${results.edn}\n`);
  printVerdict(instance, store.path, checked);
  // If a node exits during the test, Maelstrom produces no results. eddy does produce results, but
  // exits with an error code whatever the verdict is.
  const hasExitedEarly = violations.some(({ kind }) => kind === "early-exit");
  if (hasExitedEarly) out.print(NODE_EXITED);
  writeReport(instance, store.path, checked);
  const exitCode = hasExitedEarly ? ExitCode.failed : exitCodeFor(summary.validity);
  return { run: { ...run, exitCode }, results };
}

/** Writes the report and the plots. If that fails, the error is printed and the verdict stands. */
function writeReport({ command }: TestInstance, path: string, checked: CheckedRun): void {
  try {
    const reportPath = writeReportAndPlots(path, checked);
    if (command.opensReport) openInBrowser(reportPath);
  } catch (error) {
    reportFailure("test", error);
  }
}

/**
 * Handles a failure of the harness itself. Prints the error. If the run directory exists, also
 * prints the directory's path.
 */
function abandon({ run, out }: TestInstance, path: string | undefined, error: unknown): TestResult {
  const exitCode = reportFailure("test", error);
  const { headline } = summaryWithoutVerdict("failed");
  if (path !== undefined && existsSync(path)) {
    out.print(`${headline} Partial logs and history: ${path}`);
  }
  const reason = describeFailure(error);
  return { run: { ...run, end: "failed", exitCode, reason, remarks: [reason] } };
}

/** Writes the final run.json and jepsen.log, prints the footer and returns the exit code. */
function finish(
  instance: TestInstance,
  result: TestResult,
  store: Store | undefined,
  outcome: Outcome | undefined,
): number {
  try {
    store?.writeRun(result.run);
    if (store) writeJepsenLog(store.path, result.run.exitCode, result.results);
  } catch (error) {
    // Failing to write these files does not change the exit code.
    reportFailure("test", error);
  }
  printFooter(instance, result, store?.path, outcome);
  return result.run.exitCode;
}
