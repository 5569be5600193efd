/** The title and the verdict word of a failure, which every command takes from here. */

import { pairCalls } from "../history/calls.ts";
import { pluralize, printable, toSentence } from "../history/text.ts";
import { type Trial } from "../pool/pool.ts";
import { describeReplyLoop } from "../run/storm-traffic.ts";
import { type Summary } from "../verdict/summary.ts";
import { type CheckedRun } from "../verdict/checked-run.ts";
import { type VerdictWord } from "../verdict/explanation.ts";
import { operationsWithoutSuccess } from "../verdict/stats.ts";
import { type Verdict } from "../verdict/verdict.ts";
import { type Failure } from "../workloads/failure.ts";
import { decidingFailures, failuresIn } from "./classify.ts";
import { describeStormCause } from "./storms.ts";

interface Judged {
  /** The status of a finding or a shrunk run. Only "slow" changes the name. */
  readonly status: string;
  readonly failure: Failure;
}

export function isSlowConvergence({ status, failure }: Judged): boolean {
  return status === "slow" && !failure.isLate;
}

export function titleOf(judged: Judged, ownTitle: string = judged.failure.title): string {
  return isSlowConvergence(judged) ? "slow convergence" : ownTitle;
}

export function verdictWord({ status, failure }: Judged): VerdictWord {
  if (status === "slow" || failure.isLate) return "Unknown";
  return failure.kind === "crash" ? "Failed" : "Invalid";
}

/** Returns the title to show, and the trial with that title and its verdict word for the report. */
export function withName(
  judged: Judged,
  ownTitle: string,
  trial: Trial,
): { readonly title: string; readonly trial: Trial } {
  const title = titleOf(judged, ownTitle);
  const { run } = trial;
  const explanation = run.explanation && { ...run.explanation, title, word: verdictWord(judged) };
  return { title, trial: { ...trial, run: { ...run, explanation } } };
}

/**
 * The failures that are worth showing without a rerun. A correct cluster is often silent during a
 * fault, so such a silence is left out unless it bears on the verdict.
 */
export function apparentFailures(checked: CheckedRun): readonly Failure[] {
  return failuresIn(checked).filter(
    ({ silence, isOverlooked }) => !(silence?.isUnderFaults && isOverlooked),
  );
}

/** The failures that `eddy shrink` takes up. One type of request may well block during a fault. */
export function shrinkableFailures(checked: CheckedRun): readonly Failure[] {
  return decidingFailures(failuresIn(checked)).filter(
    ({ silence, isOverlooked }) =>
      !(isOverlooked && silence?.f !== undefined && silence.isUnderFaults),
  );
}

/**
 * Names the failure that decides the verdict in the headline of a run's summary, and any sign of a
 * storm in the caveats. The verdict stays as it is.
 */
export function withFailureNamed<Run extends CheckedRun>(checked: Run): Run {
  const { run, history, summary, verdict } = checked;
  if (run.end !== "complete" || verdict === undefined) return checked;
  const { storm, nodes, concurrency, validity } = verdict;
  const [first] = decidingFailures(apparentFailures(checked));
  const failure = validity === false && first?.isOverlooked ? undefined : first;
  const signs = [
    storm?.replyLoop && failure?.type !== "overload" && describeReplyLoop(storm.replyLoop),
    storm && describeStormCause(storm, pairCalls(history, nodes, concurrency)),
  ];
  const caveats = [...signs.flatMap((text) => (text ? printable(text) : [])), ...summary.caveats];
  const named = failure
    ? nameFailure(summary, failure, verdict)
    : validity === false
      ? withTitle(summary, brokenRule(verdict), nodes)
      : summary;
  return { ...checked, summary: { ...named, caveats } };
}

function nameFailure(summary: Summary, failure: Failure, verdict: Verdict): Summary {
  const { nodes, maelstromValidity } = verdict;
  const isUnproven = failure.type === "no-reply" && !failure.isLate;
  const name = isUnproven ? `possible ${failure.title}` : failure.title;
  if (summary.headline.includes(name)) return summary;
  // The rest of the summary says nothing about a failure that Maelstrom's rules ignore.
  const isIgnored = summary.title === "Valid" && maelstromValidity === true;
  const isDescribed = !isIgnored && failure.silence === undefined && failure.type !== "overload";
  const detail = isDescribed ? "" : printable(failure.text.split("\n")[0] ?? "");
  const title = isIgnored ? "Valid by Maelstrom's rules" : summary.title;
  return withTitle({ ...summary, title }, name, nodes, detail);
}

function withTitle(
  summary: Summary,
  name: string,
  nodes: readonly string[] = [],
  detail = "",
): Summary {
  const sentences = [detail, summary.text]
    .filter(Boolean)
    .map((text) => toSentence(text.replace(/:$/u, ""), nodes));
  const text = [`${name}.`, ...sentences].join(" ");
  return { ...summary, text, headline: `${summary.title}: ${text}` };
}

/** Names the rule that makes a run invalid although none of its failures does. */
function brokenRule({ stats, workloadVerdict, availability }: Verdict): string {
  const [f] = operationsWithoutSuccess(stats);
  if (f !== undefined) return printable(`no ${f} succeeded`);
  if (workloadVerdict.validity !== false)
    return availability.validity ? "limit exceeded" : "unavailable";
  const type = workloadVerdict.reasons.find(({ anomalyType }) => anomalyType)?.anomalyType;
  // A set's reasons have no type. It has no failure if only a read before the final ones shows a loss.
  return type?.replaceAll("-", " ") ?? "lost value";
}

/** Says why a run has no failure, although it may not have passed. */
export function describeNoFailure({ summary, verdict }: CheckedRun): string {
  if (verdict === undefined || summary.validity === "none") {
    return "the test ended without a verdict, and no node was at fault.";
  }
  const timeouts =
    verdict.timeoutCount === 0
      ? ""
      : ` ${pluralize(verdict.timeoutCount, "request")} timed out, but that alone is not a hang.`;
  if (summary.validity === true) return `the run is valid.${timeouts}`;
  if (summary.validity === "unknown") return `the verdict is unknown: ${summary.text}${timeouts}`;
  const reasons = summary.reasons.map(({ text }) => toSentence(text, verdict.nodes ?? []));
  return (
    "the run is invalid only by a rule for whole tests, which a small run of a correct node can " +
    `break too. ${[summary.text, ...reasons].filter(Boolean).join(" ")}${timeouts}`
  );
}
