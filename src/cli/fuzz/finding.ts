/** Presents the finding of `eddy fuzz` as text and as JSON. */

import { join } from "node:path";
import { type Conclusion } from "../../harness/fuzz/conclude.ts";
import { countOperations } from "../../harness/fuzz/coverage.ts";
import { reproducesOriginal, reproductionOf } from "../../harness/fuzz/reproduce.ts";
import { formatList, toSentence } from "../../harness/history/text.ts";
import { REPLAY_TEXTS } from "../../harness/shrink/shrink.ts";
import { formatTestCommand } from "../spec/repeat.ts";
import { type Stream } from "../terminal.ts";
import { wrap } from "../text.ts";
import { type FuzzCommand } from "./command.ts";

/** `path` is the directory of the stored run, unless storing failed. */
export function printFinding(
  out: Stream,
  conclusion: Conclusion,
  command: FuzzCommand,
  path: string | undefined,
): void {
  const tone = conclusion.finding.status === "slow" ? "warning" : "failure";
  out.print(out.paint(tone, wrap(headline(conclusion))));
  for (const paragraph of explain(conclusion, command)) out.print(`\n${wrap(paragraph)}`);
  out.print(`\nReproduce: ${reproduceCommand(conclusion, command)}`);
  if (path !== undefined) out.print(`Report: ${join(path, "report.html")}`);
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

export function findingToJson(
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
