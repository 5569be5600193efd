/** One test from start to end: it is run, judged, stored, told and drawn. */

import { existsSync } from "node:fs";
import { summaryWithoutVerdict, type JudgedRun, type Outcome } from "../../tester/tester.ts";
import { formatResults, makeProgress, noteOnSize, Store } from "../../tester/system.ts";
import { reportFailure, describeFailure } from "../command.ts";
import { ExitCode, exitCodeFor } from "../exit.ts";
import { writeReportAndPlots, freeMemory } from "../report.ts";
import { canRedraw, printErr, openInBrowser, redraw } from "../terminal.ts";
import { NODE_EXITED } from "../text.ts";
import { checkOutcome, type TestInstance, type TestResult } from "./instance.ts";
import { printFooter, printIncidents, printLogs, printVerdict } from "./output.ts";
import { type Runner } from "./runner.ts";

/**
 * Runs one test, tells what happened, stores the results, and returns the exit code. `stored` hears
 * where they are.
 */
export async function executeTest(
  instance: TestInstance,
  runner: Runner,
  signal: AbortSignal,
  onStoreCreated: (path: string) => void = () => {},
): Promise<number> {
  const { command, run, out } = instance;
  const { storeDir, workload, historyForm } = command;
  out.print(`Seed ${command.seed}`);
  let store: Store | undefined;
  let outcome: Outcome | undefined;
  let result: TestResult;
  try {
    store = new Store(storeDir, workload, new Date(), historyForm);
    store.writeRun({ ...run, pid: process.pid });
    onStoreCreated(store.path);
    const notes = [...store.notes, ...noteOnSize(historyForm, command)];
    for (const text of notes) printErr(`eddy test: ${text}`);
    outcome = await runAndRecord(instance, store, runner, signal);
    result = conclude(instance, store, outcome, signal.reason);
  } catch (error) {
    result = abandon(instance, store?.path, error);
  }
  return finish(instance, result, store, outcome);
}

/** Runs the nodes and the load, and shows and notes what happens. */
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
  // An error of the tester ends the test, and so the nodes, instead of going on with half a tester.
  const uncaught = runner.onUncaught ?? crash.reject;
  process.on("uncaughtException", uncaught);
  process.on("unhandledRejection", uncaught);
  try {
    const outcome = runner.run(command, {
      directory: path,
      logged(name, line, timeMs) {
        journal.log(name, line, timeMs);
        if (logsStderr) progress.log(`${name}\t${line}`);
      },
      signal,
      observer: {
        phase: progress.phase,
        operation(operation, kept) {
          history.note(operation, kept);
          progress.operation(operation);
        },
        network(event, packet, timeMs) {
          journal.note(event, packet, timeMs);
          progress.network(event, packet, timeMs);
        },
      },
    });
    const finished = await Promise.race([outcome, crash.promise]);
    journal.blame(finished.violations);
    return finished;
  } finally {
    process.off("uncaughtException", uncaught);
    process.off("unhandledRejection", uncaught);
    progress.close();
    history.close();
    journal.close();
  }
}

/** Judges what came of a test, tells it, and leaves a page and two pictures. */
function conclude(
  instance: TestInstance,
  store: Store,
  outcome: Outcome,
  signalExitCode: number | undefined,
): TestResult {
  const { command, out } = instance;
  const { violations } = outcome;
  freeMemory();
  const checked = checkOutcome(instance, outcome);
  const { run, verdict, summary } = checked;
  printIncidents(instance, outcome);
  if (verdict === undefined) {
    printLogs(out, store.path, violations);
    out.print(`${summary.headline} Partial logs and history: ${store.path}`);
    writeReport(instance, store.path, checked);
    return { run: { ...run, exitCode: signalExitCode ?? exitCodeFor(summary.validity) } };
  }
  const results = formatResults(verdict);
  store.writeResults(results);
  if (command.printsEdn) out.print(`${results.edn}\n`);
  printVerdict(instance, store.path, checked);
  // A real Maelstrom has no results at all then; here they are shown, but they are not the end.
  const hasExitedEarly = violations.some(({ kind }) => kind === "early-exit");
  if (hasExitedEarly) out.print(NODE_EXITED);
  writeReport(instance, store.path, checked);
  const exitCode = hasExitedEarly ? ExitCode.failed : exitCodeFor(summary.validity);
  return { run: { ...run, exitCode }, results };
}

/** Where page and pictures cannot be made the verdict stands. */
function writeReport({ command }: TestInstance, path: string, checked: JudgedRun): void {
  try {
    const reportPath = writeReportAndPlots(path, checked);
    if (command.opensReport) openInBrowser(reportPath);
  } catch (error) {
    reportFailure("test", error);
  }
}

/** The tester itself failed: tells why, and where to find what is left. */
function abandon({ run, out }: TestInstance, path: string | undefined, error: unknown): TestResult {
  const exitCode = reportFailure("test", error);
  const { headline } = summaryWithoutVerdict("failed");
  if (path !== undefined && existsSync(path))
    out.print(`${headline} Partial logs and history: ${path}`);
  const reason = describeFailure(error);
  return { run: { ...run, end: "failed", exitCode, reason, remarks: [reason] } };
}

/** Keeps how a test ended, tells it, and returns the exit code. */
function finish(
  instance: TestInstance,
  result: TestResult,
  store: Store | undefined,
  outcome: Outcome | undefined,
): number {
  try {
    store?.writeRun(result.run);
  } catch (error) {
    // The exit code stands without it.
    reportFailure("test", error);
  }
  printFooter(instance, result, store?.path, outcome);
  return result.run.exitCode;
}
