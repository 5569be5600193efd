/** One test from start to end: it is run, judged, stored, told and drawn. */

import { existsSync } from "node:fs";
import { summaryWithoutVerdict, type JudgedRun, type Outcome } from "../../tester/tester.ts";
import { formatResults, makeProgress, noteOnSize, Store } from "../../tester/system.ts";
import { fail, reasonOf } from "../command.ts";
import { ExitCode, exitCodeOf } from "../exit.ts";
import { drawAll, freeMemory } from "../report.ts";
import { canRedraw, note, openPage, redraw } from "../terminal.ts";
import { NODE_EXITED } from "../text.ts";
import { judgedRunOf, type OneTest, type TestEnd } from "./one-test.ts";
import { tellEnd, tellIncidents, tellLogs, tellVerdict } from "./output.ts";
import { type Runner } from "./runner.ts";

/**
 * Runs one test, tells what happened, stores the results, and returns the exit code. `stored` hears
 * where they are.
 */
export async function runOne(
  one: OneTest,
  runner: Runner,
  signal: AbortSignal,
  stored: (path: string) => void = () => {},
): Promise<number> {
  const { command, run, person } = one;
  const { storeFolder, workload, historyForm } = command;
  person.say(`Seed ${command.seed}`);
  let store: Store | undefined;
  let outcome: Outcome | undefined;
  let end: TestEnd;
  try {
    store = new Store(storeFolder, workload, new Date(), historyForm);
    store.writeRun({ ...run, pid: process.pid });
    stored(store.path);
    const notes = [...store.notes, ...noteOnSize(historyForm, command)];
    for (const text of notes) note(`eddy test: ${text}`);
    outcome = await watch(one, store, runner, signal);
    end = conclude(one, store, outcome, signal.reason);
  } catch (error) {
    end = abandon(one, store?.path, error);
  }
  return finish(one, end, store, outcome);
}

/** Runs the nodes and the load, and shows and notes what happens. */
async function watch(
  { command }: OneTest,
  { path, history, journal }: Store,
  runner: Runner,
  signal: AbortSignal,
): Promise<Outcome> {
  const { isVerbose, logsStderr } = command;
  const progress = makeProgress(
    { ...command, isTerminal: canRedraw() && !isVerbose },
    { note, redraw },
  );
  const crash = Promise.withResolvers<never>();
  // An error of the tester ends the test, and so the nodes, instead of going on with half a tester.
  const uncaught = runner.uncaught ?? crash.reject;
  process.on("uncaughtException", uncaught);
  process.on("unhandledRejection", uncaught);
  try {
    const outcome = runner.run(command, {
      folder: path,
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
    const ended = await Promise.race([outcome, crash.promise]);
    journal.blame(ended.violations);
    return ended;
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
  one: OneTest,
  store: Store,
  outcome: Outcome,
  exitCodeOfSignal: number | undefined,
): TestEnd {
  const { command, person } = one;
  const { violations } = outcome;
  freeMemory();
  const judged = judgedRunOf(one, outcome);
  const { run, verdict, summary } = judged;
  tellIncidents(one, outcome);
  if (verdict === undefined) {
    tellLogs(person, store.path, violations);
    person.say(`${summary.headline} Partial logs and history: ${store.path}`);
    draw(one, store.path, judged);
    return { run: { ...run, exitCode: exitCodeOfSignal ?? exitCodeOf(summary.validity) } };
  }
  const results = formatResults(verdict);
  store.writeResults(results);
  if (command.printsEdn) person.say(`${results.edn}\n`);
  tellVerdict(one, store.path, judged);
  // A real Maelstrom has no results at all then; here they are shown, but they are not the end.
  const isExited = violations.some(({ kind }) => kind === "early-exit");
  if (isExited) person.say(NODE_EXITED);
  draw(one, store.path, judged);
  const exitCode = isExited ? ExitCode.failed : exitCodeOf(summary.validity);
  return { run: { ...run, exitCode }, results };
}

/** Where page and pictures cannot be made the verdict stands. */
function draw({ command }: OneTest, path: string, judged: JudgedRun): void {
  try {
    const page = drawAll(path, judged);
    if (command.opensReport) openPage(page);
  } catch (error) {
    fail("test", error);
  }
}

/** The tester itself failed: tells why, and where to find what is left. */
function abandon({ run, person }: OneTest, path: string | undefined, error: unknown): TestEnd {
  const exitCode = fail("test", error);
  const { headline } = summaryWithoutVerdict("failed");
  if (path !== undefined && existsSync(path))
    person.say(`${headline} Partial logs and history: ${path}`);
  const reason = reasonOf(error);
  return { run: { ...run, end: "failed", exitCode, reason, remarks: [reason] } };
}

/** Keeps how a test ended, tells it, and returns the exit code. */
function finish(
  one: OneTest,
  end: TestEnd,
  store: Store | undefined,
  outcome: Outcome | undefined,
): number {
  try {
    store?.writeRun(end.run);
  } catch (error) {
    // The exit code stands without it.
    fail("test", error);
  }
  tellEnd(one, end, store?.path, outcome);
  return end.run.exitCode;
}
