/** What a person, or a script, is told of a test. */

import { join } from "node:path";
import { failuresIn, headingOf, type JudgedRun, type Outcome } from "../../tester/tester.ts";
import { describeLog } from "../../tester/system.ts";
import { ExitCode } from "../exit.ts";
import { shellLine } from "../self.ts";
import { say, type Stream } from "../terminal.ts";
import { summaryText, wrap } from "../text.ts";
import { type OneTest, type TestEnd } from "./one-test.ts";
import { DEFAULTS } from "./settings.ts";

/** Tells what nodes did wrong. */
export function tellIncidents({ person }: OneTest, { violations, warnings }: Outcome): void {
  for (const { message } of violations) person.say(`${wrap(message)}\n`);
  for (const warning of warnings) {
    const heading = headingOf(warning);
    const text = wrap(`${heading} ${warning.message}`).slice(heading.length);
    person.say(`${person.paint("doubtful", heading)}${text}\n`);
  }
}

/** What nodes logged may say why they went wrong. */
export function tellLogs(person: Stream, path: string, violations: Outcome["violations"]): void {
  for (const { kind, node } of violations) {
    // These messages have it already.
    if (kind === "early-exit" || kind === "no-start" || node === undefined) continue;
    const log = describeLog(join(path, "node-logs", `${node}.log`));
    if (log !== "") person.say(`${log}\n`);
  }
}

/** Tells the verdict, and what can be done with the run. */
export function tellVerdict({ command, person }: OneTest, path: string, judged: JudgedRun): void {
  const { summary } = judged;
  person.say(summaryText(summary, person.paint));
  person.say(`\nResults: ${path}`);
  if (summary.validity === false || summary.doubts.length > 0) {
    person.say(`Report:  ${join(path, "report.html")}`);
  }
  if (failuresIn(judged).length === 0) return;
  const { storeFolder } = command;
  const folders = storeFolder === DEFAULTS.storeFolder ? [] : [storeFolder];
  person.say(`Shrink:  ${shellLine(["shrink", ...folders])}`);
}

/** Tells how to repeat a test, and scripts what became of it. */
export function tellEnd(
  { command, count, person }: OneTest,
  { run: { end, exitCode, repeat, reason }, results }: TestEnd,
  path: string | undefined,
  outcome: Outcome | undefined,
): void {
  const isValid = exitCode === ExitCode.valid;
  if (!isValid && end !== "aborted") {
    person.say(`Repeat: ${repeat}${command.isVirtual ? "" : NOT_THE_TIMING}`);
  }
  if (command.isJson && (!isValid || count === command.testCount)) {
    // What a script wants to know, beside results.json if there is a verdict.
    const summary = {
      end,
      "exit-code": exitCode,
      seed: command.seed,
      "test-count": count,
      store: path ?? null,
      repeat,
      "duration-ms": outcome === undefined ? null : Math.round(outcome.durationMs),
      violations: outcome?.violations.map(incidentJson) ?? [],
      warnings: outcome?.warnings.map(incidentJson) ?? [],
      error: end === "failed" ? reason : null,
    };
    const validity = exitCode === ExitCode.invalid ? false : null;
    say(JSON.stringify({ "valid?": validity, run: summary, ...results?.json }));
  }
  // Where standard output is no terminal, a verdict is the last line there.
  const isForScripts = !command.isJson && !person.isTerminal && exitCode !== ExitCode.failed;
  if (results && isForScripts) person.say(results.line);
}

const NOT_THE_TIMING = "\n  (same workload and faults; real-time scheduling will differ)";

function incidentJson({ timeMs, ...incident }: Outcome["violations" | "warnings"][number]): object {
  return { ...incident, node: incident.node ?? null, "time-ms": Math.round(timeMs) };
}
