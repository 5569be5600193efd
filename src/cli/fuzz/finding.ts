/** Presents the finding of a search or a replay as text and as JSON. */

import { type Conclusion } from "../../harness/fuzz/conclude.ts";
import { countOperations } from "../../harness/fuzz/coverage.ts";
import { type ReplayConclusion } from "../../harness/fuzz/replay.ts";
import { reproducesOriginal } from "../../harness/fuzz/reproduce.ts";
import { type SearchSpace } from "../../harness/fuzz/space.ts";
import { formatList, toSentence } from "../../harness/history/text.ts";
import { type Trial } from "../../harness/pool/pool.ts";
import { REPLAY_TEXTS } from "../../harness/shrink/shrink.ts";
import { reportPath } from "../../harness/store/run-reader.ts";
import { type Stream } from "../terminal.ts";
import { wrap } from "../text.ts";
import { explainStartup } from "./startup.ts";

interface Context {
  readonly space: Pick<SearchSpace, "base" | "challenge">;
}

/** `path` is the directory of the stored run, unless storing failed. */
export function printFinding(
  out: Stream,
  conclusion: Conclusion,
  context: Context,
  path: string | undefined,
): void {
  const tone = conclusion.finding.status === "slow" ? "warning" : "failure";
  out.print(out.paint(tone, wrap(headline(conclusion))));
  for (const paragraph of explain(conclusion, context)) out.print(`\n${wrap(paragraph)}`);
  out.print("");
  if (path !== undefined) out.print(`Report: ${reportPath(path)}`);
}

const SLOW_TITLE = "slow convergence";

/** The run to store. Its report gets the same title as the headline. */
export function trialToStore({ finding, trial }: Conclusion): Trial {
  const { explanation } = trial.run;
  if (explanation === undefined || finding.status !== "slow") return trial;
  return { ...trial, run: { ...trial.run, explanation: { ...explanation, title: SLOW_TITLE } } };
}

function isReplay(conclusion: Conclusion): conclusion is ReplayConclusion {
  return "saved" in conclusion;
}

function titleOf(conclusion: Conclusion): string {
  if (isReplay(conclusion)) return conclusion.title;
  return conclusion.shrunk?.title ?? conclusion.finding.failure.title;
}

function headline(conclusion: Conclusion): string {
  const { finding, shrunk } = conclusion;
  const { status, failure, runNumber } = finding;
  const run = isReplay(conclusion) ? `run ${runNumber} of the replay` : `run ${runNumber}`;
  const details = shrunk === undefined ? run : `${run}, ${shrunk.summary}`;
  if (status === "slow") return `Unknown: ${SLOW_TITLE} (${details})`;
  const verdict = failure.kind === "crash" ? "Failed" : "Invalid";
  return `${verdict}: ${titleOf(conclusion)} (${details})`;
}

function explain(conclusion: Conclusion, { space }: Context): readonly string[] {
  const { finding, shrunk, trial, conditions, realTime } = conclusion;
  const { failure, status, spec, runNumber, curedAfterSeconds } = finding;
  const paragraphs = [...describeFailure(conclusion)];
  if (shrunk === undefined && realTime !== undefined) paragraphs.push(REPLAY_TEXTS[realTime]);
  if (shrunk === undefined && status === "seen-once") {
    paragraphs.push("The failure was seen only once, so it may be a rare race.");
  }
  if (reproducesOriginal(conclusion, space.base)) {
    paragraphs.push(`The command below replays run ${runNumber} instead, which is more reliable.`);
  }
  if (status === "slow") {
    paragraphs.push(
      `In run ${runNumber}, the nodes had not converged after a recovery period of ` +
        `${spec.recoverySeconds} s, but had after ${curedAfterSeconds} s. No other failure was confirmed.`,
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

function describeFailure(conclusion: Conclusion): readonly string[] {
  if (isReplay(conclusion)) {
    const { finding, isExpected, saved } = conclusion;
    const paragraphs = explainStartup(finding) ?? conclusion.paragraphs;
    if (isExpected) return paragraphs;
    return [...paragraphs, `The file records a different failure: ${saved.failure.title}.`];
  }
  const { failure, spec } = conclusion.finding;
  return (
    conclusion.shrunk?.paragraphs ??
    explainStartup(conclusion.finding) ?? [
      toSentence(failure.text, spec.nodes),
      "No smaller failing run was found in the time available.",
    ]
  );
}

export function findingToJson(
  conclusion: Conclusion,
  context: Context,
  path: string | undefined,
): object {
  const { finding, shrunk, trial, conditions, realTime } = conclusion;
  const { kind, type, text } = shrunk?.failure ?? finding.failure;
  return {
    status: finding.status,
    kind,
    type: type ?? null,
    title: titleOf(conclusion),
    text,
    explanation: explain(conclusion, context).join("\n\n"),
    run: finding.runNumber,
    clock: trial.spec.clock,
    "real-time": realTime ?? null,
    "original-operation-count": countOperations(finding.trial),
    "operation-count": countOperations(trial),
    "ruled-out-by": conditions.map(({ args }) => args),
    store: path ?? null,
  };
}
