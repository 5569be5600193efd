/** Presents the result of `eddy fuzz` as text, as JSON and as an exit code. */

import { join } from "node:path";
import { formatList, minDurationMs, pluralize, toSentence } from "../../tester/tester.ts";
import { ExitCode } from "../exit.ts";
import { type Trial } from "../search/pool.ts";
import { formatCommandLine } from "../self.ts";
import { testArgs } from "../shrink/plan-command.ts";
import { trialExitCode } from "../shrink/reproduce.ts";
import { REPLAY_TEXTS } from "../shrink/shrink-run.ts";
import { type Stream } from "../terminal.ts";
import { formatTable, wrap } from "../text.ts";
import { type FuzzCommand } from "./command.ts";
import { type Conclusion } from "./conclude.ts";
import { type Suspect } from "./confirm.ts";
import { type Search } from "./search.ts";

export interface FuzzResult {
  readonly command: FuzzCommand;
  readonly search: Search;
  readonly searchMs: number;
  /** The failure to report (the finding), after shrinking. Undefined if none was found. */
  readonly conclusion: Conclusion | undefined;
  /** The directory of the stored run. Undefined if there is no finding, or if storing failed. */
  readonly path: string | undefined;
  /** If a signal interrupted the command, the exit code that reports that signal. */
  readonly signalExitCode: number | undefined;
}

export function fuzzExitCode(result: FuzzResult): number {
  return result.signalExitCode ?? verdictCode(result);
}

function verdictCode({ conclusion, search }: FuzzResult): number {
  if (conclusion === undefined) {
    const isUndecided = search.coverage.runCount === 0 || findUndecided(search) !== undefined;
    return isUndecided ? ExitCode.unknown : ExitCode.valid;
  }
  const { status, failure } = conclusion.finding;
  if (status === "slow") return ExitCode.unknown;
  return failure.kind === "crash" ? ExitCode.failed : ExitCode.invalid;
}

export function printResult(out: Stream, result: FuzzResult): void {
  const { conclusion, path } = result;
  if (conclusion === undefined) {
    printCoverage(out, result);
    return;
  }
  const tone = conclusion.finding.status === "slow" ? "warning" : "failure";
  out.print(out.paint(tone, wrap(headline(conclusion))));
  for (const paragraph of explain(conclusion, result.command)) out.print(`\n${wrap(paragraph)}`);
  out.print(`\nReproduce: ${reproduceCommand(conclusion)}`);
  if (path !== undefined) out.print(`Report: ${join(path, "report.html")}`);
}

function printCoverage(out: Stream, result: FuzzResult): void {
  const { search, searchMs, signalExitCode } = result;
  const { coverage, realTimeRunCount } = search;
  const effort = `${pluralize(coverage.runCount, "run")} in ${Math.round(searchMs / 1000)} s`;
  const clocks =
    realTimeRunCount === coverage.runCount
      ? "real time"
      : realTimeRunCount === 0
        ? "virtual time"
        : `${realTimeRunCount} in real time, the rest in virtual time`;
  const isValid = verdictCode(result) === ExitCode.valid && signalExitCode === undefined;
  const verdict = isValid ? "Valid" : signalExitCode === undefined ? "Unknown" : "Interrupted";
  if (coverage.runCount === 0) {
    const advice = signalExitCode === undefined ? " Allow more time with --time." : "";
    out.print(out.paint("warning", `${verdict}: no run finished.${advice}`));
    return;
  }
  const text = `${verdict}: no finding after ${effort} (${clocks}).`;
  out.print(out.paint(isValid ? "success" : "warning", wrap(text)));
  out.print(`\n${formatTable(coverage.describe(), 11)}`);
  const undecided = findUndecided(search);
  if (undecided === undefined) return;
  const { runNumber, failure, trial } = undecided;
  out.print(`\n${wrap(`Run ${runNumber} failed, but was not confirmed: ${failure.text}`)}`);
  out.print(`Repeat: ${trial.checked.run.repeat}`);
}

/** Returns a failure that the search has neither confirmed nor dismissed, if there is one. */
function findUndecided({ inconclusive, pending }: Search): Suspect | undefined {
  return inconclusive ?? pending[0];
}

function headline({ finding, shrunk }: Conclusion): string {
  const { status, failure, runNumber } = finding;
  const details = shrunk === undefined ? `run ${runNumber}` : `run ${runNumber}, ${shrunk.summary}`;
  if (status === "slow") return `Unknown: slow convergence (${details})`;
  const verdict = failure.kind === "crash" ? "Failed" : "Invalid";
  return `${verdict}: ${shrunk?.title ?? failure.title} (${details})`;
}

function explain(conclusion: Conclusion, { test }: FuzzCommand): readonly string[] {
  const { finding, shrunk, trial, conditions, realTime } = conclusion;
  const { failure, status, run, runNumber, curedAfterSeconds } = finding;
  const paragraphs = [
    ...(shrunk?.paragraphs ?? [
      toSentence(failure.text, run.nodes),
      "No smaller failing run was found in the time available.",
    ]),
  ];
  if (shrunk === undefined && realTime !== undefined) paragraphs.push(REPLAY_TEXTS[realTime]);
  if (shrunk === undefined && status === "seen-once") {
    paragraphs.push("The failure was seen only once, so it may be a rare race.");
  }
  if (reproducesOriginal(conclusion)) {
    paragraphs.push(`The command below repeats run ${runNumber} instead, which failed every time.`);
  }
  if (status === "slow") {
    paragraphs.push(
      `In run ${runNumber}, the nodes had not converged after a recovery period of ` +
        `${run.recoverySeconds} s, but had after ${curedAfterSeconds} s. The search confirmed no other failure.`,
    );
  }
  if (
    status === "confirmed" &&
    failure.kind === "missing" &&
    trial.command.recoverySeconds < run.recoverySeconds
  ) {
    paragraphs.push(`Run ${runNumber} itself failed even with a long recovery period.`);
  }
  if (conditions.length > 0) {
    const needs = formatList(
      conditions.map(({ text }) => text),
      "and",
    );
    const subject = test.challenge === undefined ? "your test" : `challenge ${test.challenge}`;
    const options = formatList(
      conditions.map(({ args }) => args.join(" ")),
      "or",
    );
    paragraphs.push(
      `The failure was seen only with ${needs}, which ${subject} itself never has. To exclude ` +
        `such runs from the search, add ${options}.`,
    );
  }
  return paragraphs;
}

/**
 * If a failure was found in real time, the printed "Reproduce" command repeats the test for about
 * this long. The repeats are needed even if the test has failed every time so far, because the
 * search loaded the machine heavily, and a race may be rarer without that load.
 */
const REPEAT_MS = 20_000;
const MIN_REPEATS = 3;
const MAX_REPEATS = 10;

function reproduceCommand(conclusion: Conclusion): string {
  const shrunk = reproducesOriginal(conclusion) ? undefined : conclusion.shrunk;
  const { trial } = shrunk ?? conclusion.finding;
  const args = shrunk?.reproduceArgs ?? originalArgs(conclusion.finding);
  if (trial.clock === "virtual" || args.includes("--test-count")) return formatCommandLine(args);
  const repeatsThatFit = Math.floor(REPEAT_MS / minDurationMs(trial.command));
  const count = Math.max(MIN_REPEATS, Math.min(MAX_REPEATS, repeatsThatFit));
  return formatCommandLine(args.toSpliced(1, 0, "--test-count", `${count}`));
}

/** The arguments that repeat the original run, as it was before shrinking. */
function originalArgs({ trial, failure }: Suspect): readonly string[] {
  const { command } = trial;
  if (failure.kind !== "hang" || trialExitCode(trial) !== ExitCode.valid) return testArgs(command);
  // A request was never answered, but `eddy test` would still pass the run. An unanswered request
  // fails a test only if every request is required to succeed, so add that requirement.
  return testArgs({ ...command, repeatArgs: [...command.repeatArgs, "--availability", "total"] });
}

/**
 * If a shrunk run fails in less than this fraction of its reruns, reproducing the bug takes minutes
 * of repeats.
 */
const MIN_FAILURE_RATE = 0.4;

/**
 * True if the printed command should repeat the original run instead of the shrunk run. That is the
 * case if the original failed every time, but the shrunk run fails only rarely in real time.
 */
function reproducesOriginal({ finding, shrunk }: Conclusion): boolean {
  if (shrunk?.trial.clock !== "real" || finding.isReliable !== true) return false;
  const isRare = shrunk.failedCount < MIN_FAILURE_RATE * shrunk.rerunCount;
  return isRare && trialExitCode(finding.trial) !== ExitCode.valid;
}

function countOperations({ outcome }: Trial): number {
  return outcome.history.filter(({ type, isFinal }) => type === "invoke" && !isFinal).length;
}

/** The line that `--verbose` prints for each run. */
export function describeTrial(
  runNumber: number,
  trial: Trial,
  suspect: Suspect | undefined,
): string {
  const { command, clock, checked } = trial;
  const details = [
    pluralize(command.nodes.length, "node"),
    pluralize(countOperations(trial), "operation"),
    `latency ${command.latencyMs} ms`,
    pluralize(checked.verdict?.faults.length ?? 0, "fault"),
    `${clock} time`,
  ];
  return `Run ${runNumber}: ${details.join(", ")}: ${suspect?.failure.title ?? "passed"}`;
}

export function toJson(result: FuzzResult): object {
  const { command, search, searchMs, conclusion, path } = result;
  const code = verdictCode(result);
  const isComplete = result.signalExitCode === undefined || conclusion !== undefined;
  const validity = { 0: true, 1: false, 2: "unknown" }[code] ?? null;
  return {
    "valid?": isComplete ? validity : null,
    fuzz: {
      "exit-code": fuzzExitCode(result),
      seed: command.test.seed,
      "run-count": search.coverage.runCount,
      "real-time-run-count": search.realTimeRunCount,
      "search-ms": Math.round(searchMs),
      varied: search.coverage,
    },
    finding: conclusion === undefined ? null : findingToJson(conclusion, command, path),
  };
}

function findingToJson(
  conclusion: Conclusion,
  command: FuzzCommand,
  path: string | undefined,
): object {
  const { finding, shrunk, trial, conditions, realTime } = conclusion;
  const { kind, type, title, text } = shrunk?.failure ?? finding.failure;
  return {
    status: finding.status,
    kind,
    type: type ?? null,
    title: shrunk?.title ?? title,
    text,
    explanation: explain(conclusion, command).join("\n\n"),
    run: finding.runNumber,
    clock: trial.clock,
    "real-time": realTime ?? null,
    "original-operation-count": countOperations(finding.trial),
    "operation-count": countOperations(trial),
    "ruled-out-by": conditions.map(({ args }) => args),
    reproduce: reproduceCommand(conclusion),
    store: path ?? null,
  };
}
