/** Explains a minimal run: its steps, what went wrong and, if the messages prove it, why. */

import { toSentence } from "../history/text.ts";
import { type Outcome } from "../run/run-test.ts";
import { isSetPlan } from "./edits.ts";
import { findExchanges, type NetworkEvent } from "./exchanges.ts";
import { type Failure } from "./failure.ts";
import { hasFinalPhase } from "./plan.ts";
import { PROBE_OFFSET, type FailedAttempt, type Minimal } from "./search.ts";
import { serviceCause } from "./service-cause.ts";
import { setCause } from "./set-cause.ts";
import { formatTimeline } from "./timeline.ts";

interface RecordedRun {
  readonly outcome: Pick<Outcome, "history" | "originMs">;
  readonly events: readonly NetworkEvent[];
}

export interface Explanation<Run> {
  /** The run that is explained. */
  readonly shown: FailedAttempt<Run>;
  /** A short noun phrase: "lost update". */
  readonly title: string;
  /** The cause of the failure. Empty unless the messages prove one. */
  readonly cause: string;
  /** The steps, the failure and the cause. */
  readonly paragraphs: readonly string[];
}

/** A failure that takes more characters to describe gets a paragraph instead of a table row. */
const MAX_ENDING_LENGTH = 64;

export function explain<Run extends RecordedRun>(minimal: Minimal<Run>): Explanation<Run> {
  const shown = pickShown(minimal);
  const { plan, failure, run } = shown;
  const exchanges = findExchanges(run.events);
  const proven = serviceCause(plan, exchanges, failure);
  const cause = proven?.text ?? (isSetPlan(plan) ? explainSet(minimal, shown) : "");
  const isEnding =
    hasFinalPhase(plan.options.workload) &&
    failure.kind !== "crash" &&
    failure.text.length <= MAX_ENDING_LENGTH;
  const timeline = formatTimeline(
    { ...run.outcome, plan, exchanges },
    isEnding ? failure.text : undefined,
  );
  const description = isEnding ? "" : toSentence(failure.text, plan.options.nodes);
  const paragraphs = [timeline, description, cause].filter((text) => text !== "");
  return { shown, title: proven?.title ?? failure.title, cause, paragraphs };
}

/**
 * A phantom value is often a corrupted real one. That is easier to see in a probe, whose large values
 * cannot be confused with message IDs or counters.
 */
function pickShown<Run>({ shown, probes }: Minimal<Run>): FailedAttempt<Run> {
  if (shown.failure.type !== "phantom") return shown;
  for (const probe of probes) {
    const failure = probe.failures.find(({ type }) => type === "phantom");
    if (failure !== undefined) return { ...probe, failure };
  }
  return shown;
}

/** A small value looks like any counter in a message, so trace it in a probe with the same failure. */
function explainSet<Run extends RecordedRun>(
  { probes, failedCount, tryCount, isDeterministic }: Minimal<Run>,
  { plan, failure, run }: FailedAttempt<Run>,
): string {
  const isTraceable =
    probes.some((probe) => probe.run === run) || typeof failure.value !== "number";
  if (isTraceable) return setCause(run.events, failure);
  for (const probe of probes) {
    const twin = probe.failures.find((other) => matchesProbeFailure(failure, other));
    if (twin !== undefined) return setCause(probe.run.events, twin, withoutProbeOffset);
  }
  const mayBeRace = !isDeterministic && plan.operations.length > 1;
  const isCertain = !mayBeRace && failedCount > 1 && failedCount === tryCount && probes.length > 1;
  return isCertain && probes.every(({ failures }) => failures.length === 0)
    ? "The failure depends on the values: it does not occur with values around 7 million."
    : "";
}

function matchesProbeFailure(failure: Failure, { type, node, value }: Failure): boolean {
  return (
    type === failure.type && node === failure.node && withoutProbeOffset(value) === failure.value
  );
}

function withoutProbeOffset(value: unknown): unknown {
  return typeof value === "number" && value >= PROBE_OFFSET ? value - PROBE_OFFSET : value;
}
