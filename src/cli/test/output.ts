/** Prints the outcome of a test, for people and for scripts. */

import { join } from "node:path";
import {
  describeException,
  failuresIn,
  formatWarningHeading,
  type CheckedRun,
  type Outcome,
} from "../../tester/tester.ts";
import { describeLog } from "../../tester/system.ts";
import { ExitCode } from "../exit.ts";
import { formatCommandLine } from "../self.ts";
import { printOut, type Stream } from "../terminal.ts";
import { formatSummary, wrap } from "../text.ts";
import { type TestInstance, type TestResult } from "./instance.ts";
import { CLOSING_LINES } from "./maelstrom-output.ts";
import { DEFAULTS, type TestCommand } from "./settings.ts";

/** Prints protocol violations and warnings. */
export function printIncidents({ out }: TestInstance, { violations, warnings }: Outcome): void {
  for (const { message } of violations) out.print(`${wrap(message)}\n`);
  for (const warning of warnings) {
    const heading = formatWarningHeading(warning);
    const text = wrap(`${heading} ${warning.message}`).slice(heading.length);
    out.print(`${out.paint("warning", heading)}${text}\n`);
  }
}

/** Prints the parts of the nodes' logs that may explain why a run stopped without a verdict. */
export function printLogs(out: Stream, path: string, { violations, exceptions }: Outcome): void {
  const logDir = join(path, "node-logs");
  const shown = new Set<string>();
  for (const { kind, node } of violations) {
    // The messages for these kinds of violation already quote the node's log.
    if (kind === "early-exit" || kind === "no-start" || node === undefined) continue;
    const log = describeLog(join(logDir, `${node}.log`));
    if (log !== "") out.print(`${log}\n`);
    shown.add(node);
  }
  for (const exception of exceptions) {
    if (exception.nodes.every((node) => shown.has(node))) continue;
    out.print(`${wrap(describeException(exception, logDir))}\n`);
  }
}

/** Prints the summary, followed by the paths and commands for investigating the run. */
export function printVerdict(
  { command, out }: TestInstance,
  path: string,
  checked: CheckedRun,
): void {
  const { summary } = checked;
  out.print(formatSummary(summary, out.paint));
  out.print(`\nResults: ${path}`);
  if (summary.validity === false || summary.caveats.length > 0) {
    out.print(`Report:  ${join(path, "report.html")}`);
  }
  if (failuresIn(checked).length === 0) return;
  const { storeDir } = command;
  const storeArgs = storeDir === DEFAULTS.storeDir ? [] : [storeDir];
  out.print(`Shrink:  ${formatCommandLine(["shrink", ...storeArgs])}`);
}

/**
 * Prints the "Repeat:" command if the test did not pass. Then prints the result for scripts, as
 * JSON or EDN.
 */
export function printFooter(
  { command, index, out }: TestInstance,
  { run: { end, exitCode, repeat, reason }, results }: TestResult,
  path: string | undefined,
  outcome: Outcome | undefined,
): void {
  const hasPassed = exitCode === ExitCode.valid;
  if (!hasPassed && end !== "aborted") {
    out.print(`Repeat:  ${repeat}${command.isVirtual ? "" : TIMING_CAVEAT}`);
  }
  if (hasPassed && index === command.testCount) suggestFuzzing(command, out);
  if (command.isJson && (!hasPassed || index === command.testCount)) {
    // The JSON output contains this summary and, if there is a verdict, all of results.json.
    const summary = {
      end,
      "exit-code": exitCode,
      seed: command.seed,
      "test-count": index,
      store: path ?? null,
      repeat,
      "duration-ms": outcome === undefined ? null : Math.round(outcome.durationMs),
      violations: outcome?.violations.map(incidentJson) ?? [],
      warnings: outcome?.warnings.map(incidentJson) ?? [],
      error: end === "failed" ? reason : null,
    };
    const validity = exitCode === ExitCode.invalid ? false : null;
    printOut(JSON.stringify({ "valid?": validity, run: summary, ...results?.json }));
  }
  // When stdout is piped, it ends with Maelstrom's closing line and the verdict as EDN.
  const closingLine = CLOSING_LINES.get(exitCode);
  if (command.isJson || out.isTerminal || closingLine === undefined) return;
  out.print(closingLine);
  if (results) out.print(results.line);
}

/**
 * Suggests `eddy fuzz` after a user's node passes a challenge, since one test can miss rare bugs.
 */
function suggestFuzzing(command: TestCommand, out: Stream): void {
  const { challenge, bin, shellCommand, isVirtual, nodeArgs } = command;
  if (challenge === undefined || (bin ?? shellCommand) === undefined) return;
  // Leave out the test's other options, because `eddy fuzz` varies only the settings that its
  // command line does not specify.
  const args = ["fuzz", "--challenge", challenge];
  if (isVirtual) args.push("--virtual");
  if (bin !== undefined) args.push("--bin", bin);
  if (shellCommand !== undefined) args.push("--command", shellCommand);
  if (nodeArgs.length > 0) args.push("--", ...nodeArgs);
  out.print(`One run can miss rare bugs. Search for them with: ${formatCommandLine(args)}`);
}

const TIMING_CAVEAT = "\n         (same workload and faults; real-time scheduling will differ)";

function incidentJson({ timeMs, ...incident }: Outcome["violations" | "warnings"][number]): object {
  return { ...incident, node: incident.node ?? null, "time-ms": Math.round(timeMs) };
}
