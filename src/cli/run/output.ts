/** Prints the outcome of a test, for people and for scripts. */

import { join } from "node:path";
import { toArgs } from "../../harness/args.ts";
import { type RunFacts, type RunResult } from "../../harness/execute.ts";
import { describeException } from "../../harness/run/logged-exceptions.ts";
import { describeLog } from "../../harness/clusters/process/failures.ts";
import { type Outcome } from "../../harness/run/outcome.ts";
import { apparentFailures } from "../../harness/triage/naming.ts";
import { completeSpec, type RunSpec } from "../../harness/spec.ts";
import { type Results } from "../../harness/store/results.ts";
import { reportPath } from "../../harness/store/run-reader.ts";
import { formatWarningHeading } from "../../harness/verdict/summary.ts";
import { ExitCode } from "../exit.ts";
import { formatCommandLine } from "../self.ts";
import { printOut, type Stream } from "../terminal.ts";
import { formatSummary, wrap } from "../text.ts";
import { CLOSING_LINES } from "./maelstrom-output.ts";
import { formatShrinkCommand } from "../spec/repeat.ts";
import { type TestCommand } from "../spec/settings.ts";

/** One of a command's `--test-count` tests. Its `spec` has its own seed. */
export interface Test extends TestCommand {
  /** Position in the sequence of tests, starting at 1. */
  readonly index: number;
  /** The arguments that repeat this test. */
  readonly args: readonly string[];
  /** The stream for human-readable output: stderr with `--json`, otherwise stdout. */
  readonly out: Stream;
}

/** How a test ended, even if the harness failed. There are results only if there is a verdict. */
export interface Ending {
  readonly run: RunFacts;
  readonly exitCode: number;
  readonly results?: Results;
}

/** Prints protocol violations and warnings. */
export function printIncidents(out: Stream, { violations, warnings }: Outcome): void {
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
export function printVerdict({ output, out }: Test, path: string, result: RunResult): void {
  const { summary } = result;
  out.print(formatSummary(summary, out.paint));
  out.print(`\nResults: ${path}`);
  if (summary.validity === false || summary.caveats.length > 0) {
    out.print(`Report:  ${reportPath(path)}`);
  }
  if (apparentFailures(result).length === 0) return;
  out.print(`Shrink:  ${formatShrinkCommand(result, output.store.directory)}`);
}

/**
 * Prints the "Repeat:" command if the test did not pass. Then prints the result for scripts, as
 * JSON or EDN.
 */
export function printFooter(
  { spec, output, testCount, index, args, out }: Test,
  { run: { end, reason }, exitCode, results }: Ending,
  path: string | undefined,
  outcome: Outcome | undefined,
): void {
  const repeat = formatCommandLine(args);
  const hasPassed = exitCode === ExitCode.valid;
  if (!hasPassed && end !== "aborted") {
    out.print(`Repeat:  ${repeat}${spec.clock === "virtual" ? "" : TIMING_CAVEAT}`);
  }
  if (hasPassed && index === testCount) suggestFuzzing(spec, out);
  if (output.isJson && (!hasPassed || index === testCount)) {
    // The JSON output contains this summary and, if there is a verdict, all of results.json.
    const summary = {
      end,
      "exit-code": exitCode,
      seed: spec.seed,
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
  if (output.isJson || out.isTerminal || closingLine === undefined) return;
  out.print(closingLine);
  if (results) out.print(results.line);
}

/**
 * Suggests `eddy fuzz` after a user's node passes a challenge, since one test can miss rare bugs.
 */
function suggestFuzzing(
  { challenge, workload, workloadFile, node, clock }: RunSpec,
  out: Stream,
): void {
  if (challenge === undefined || node.kind === "built-in") return;
  // Leave out the test's other options, because `eddy fuzz` varies only the settings that its
  // command line does not specify.
  const args = [
    "fuzz",
    ...toArgs(completeSpec({ challenge, workload, workloadFile, node, clock }), []),
  ];
  out.print(`One run can miss rare bugs. Search for them with: ${formatCommandLine(args)}`);
}

const TIMING_CAVEAT = "\n         (same workload and faults; real-time scheduling will differ)";

function incidentJson({ timeMs, ...incident }: Outcome["violations" | "warnings"][number]): object {
  // A violation's `reply` only chooses its title, so it is left out.
  const { node = null } = incident;
  return { ...incident, reply: undefined, node, "time-ms": Math.round(timeMs) };
}
