/** Presents the result of `eddy fuzz` as text, as JSON and as an exit code. */

import { join } from "node:path";
import {
  reproducesOriginal,
  reproductionOf,
  type Conclusion,
} from "../../harness/fuzz/conclude.ts";
import { type Suspect } from "../../harness/fuzz/confirm.ts";
import { countOperations } from "../../harness/fuzz/coverage.ts";
import { type FuzzResult } from "../../harness/fuzz/fuzz.ts";
import { formatList, pluralize, toSentence } from "../../harness/history/text.ts";
import { type Trial } from "../../harness/pool/pool.ts";
import { REPLAY_TEXTS } from "../../harness/shrink/shrink.ts";
import { ExitCode } from "../exit.ts";
import { type Stream } from "../terminal.ts";
import { formatTestCommand } from "../spec/repeat.ts";
import { formatTable, wrap } from "../text.ts";
import { type FuzzCommand } from "./command.ts";

export interface FuzzReport extends FuzzResult {
  readonly command: FuzzCommand;
  /** The directory of the stored run. Undefined if there is no finding, or if storing failed. */
  readonly path: string | undefined;
  /** If a signal interrupted the command, the exit code that reports that signal. */
  readonly signalExitCode: number | undefined;
}

export function fuzzExitCode(result: FuzzReport): number {
  return result.signalExitCode ?? verdictCode(result);
}

function verdictCode({ conclusion, coverage, undecided }: FuzzReport): number {
  if (conclusion === undefined) {
    const isUndecided = coverage.runCount === 0 || undecided !== undefined;
    return isUndecided ? ExitCode.unknown : ExitCode.valid;
  }
  const { status, failure } = conclusion.finding;
  if (status === "slow") return ExitCode.unknown;
  return failure.kind === "crash" ? ExitCode.failed : ExitCode.invalid;
}

export function printResult(out: Stream, result: FuzzReport): void {
  const { conclusion, path } = result;
  if (conclusion === undefined) {
    printCoverage(out, result);
    return;
  }
  const tone = conclusion.finding.status === "slow" ? "warning" : "failure";
  out.print(out.paint(tone, wrap(headline(conclusion))));
  for (const paragraph of explain(conclusion, result.command)) out.print(`\n${wrap(paragraph)}`);
  out.print(`\nReproduce: ${reproduceCommand(conclusion, result.command)}`);
  if (path !== undefined) out.print(`Report: ${join(path, "report.html")}`);
}

function printCoverage(out: Stream, result: FuzzReport): void {
  const { command, coverage, realTimeRunCount, searchMs, undecided, signalExitCode } = result;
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
  if (undecided === undefined) return;
  const { runNumber, failure, trial } = undecided;
  out.print(`\n${wrap(`Run ${runNumber} failed, but was not confirmed: ${failure.text}`)}`);
  out.print(`Repeat: ${formatTestCommand(trial, command.output.store)}`);
}

function headline({ finding, shrunk }: Conclusion): string {
  const { status, failure, runNumber } = finding;
  const details = shrunk === undefined ? `run ${runNumber}` : `run ${runNumber}, ${shrunk.summary}`;
  if (status === "slow") return `Unknown: slow convergence (${details})`;
  const verdict = failure.kind === "crash" ? "Failed" : "Invalid";
  return `${verdict}: ${shrunk?.title ?? failure.title} (${details})`;
}

function explain(conclusion: Conclusion, { space }: FuzzCommand): readonly string[] {
  const { finding, shrunk, trial, conditions, realTime } = conclusion;
  const { failure, status, spec, runNumber, curedAfterSeconds } = finding;
  const paragraphs = [
    ...(shrunk?.paragraphs ?? [
      toSentence(failure.text, spec.nodes),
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
        `${spec.recoverySeconds} s, but had after ${curedAfterSeconds} s. The search confirmed no other failure.`,
    );
  }
  if (
    status === "confirmed" &&
    failure.kind === "missing" &&
    trial.spec.recoverySeconds < spec.recoverySeconds
  ) {
    paragraphs.push(`Run ${runNumber} itself failed even with a long recovery period.`);
  }
  if (conditions.length > 0) {
    const needs = formatList(
      conditions.map(({ text }) => text),
      "and",
    );
    const subject = space.challenge === undefined ? "your test" : `challenge ${space.challenge}`;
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

function reproduceCommand(conclusion: Conclusion, { output }: FuzzCommand): string {
  return formatTestCommand(reproductionOf(conclusion), output.store);
}

/** The line that `--verbose` prints for each run. */
export function describeTrial(
  runNumber: number,
  trial: Trial,
  suspect: Suspect | undefined,
): string {
  const { spec, verdict } = trial;
  const details = [
    pluralize(spec.nodes.length, "node"),
    pluralize(countOperations(trial), "operation"),
    `latency ${spec.latencyMs} ms`,
    pluralize(verdict?.faults.length ?? 0, "fault"),
    `${spec.clock} time`,
  ];
  return `Run ${runNumber}: ${details.join(", ")}: ${suspect?.failure.title ?? "passed"}`;
}

export function toJson(result: FuzzReport): object {
  const { command, coverage, realTimeRunCount, searchMs, conclusion, path } = result;
  const code = verdictCode(result);
  const isComplete = result.signalExitCode === undefined || conclusion !== undefined;
  const validity = { 0: true, 1: false, 2: "unknown" }[code] ?? null;
  return {
    "valid?": isComplete ? validity : null,
    fuzz: {
      "exit-code": fuzzExitCode(result),
      seed: command.space.base.seed,
      "run-count": coverage.runCount,
      "real-time-run-count": realTimeRunCount,
      "search-ms": Math.round(searchMs),
      varied: coverage,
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
    clock: trial.spec.clock,
    "real-time": realTime ?? null,
    "original-operation-count": countOperations(finding.trial),
    "operation-count": countOperations(trial),
    "ruled-out-by": conditions.map(({ args }) => args),
    reproduce: reproduceCommand(conclusion, command),
    store: path ?? null,
  };
}
