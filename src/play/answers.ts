/** Computes the answers to the lessons' questions from a run, and grades the user's guesses. */

import { computeMetrics } from "../view/run/metrics.ts";
import { type RunView } from "../view/run/run.ts";
import { plural, formatTime } from "../view/run/format.ts";
import { findValue } from "../view/run/carried-values.ts";
import { holdersAt } from "../view/run/trace.ts";

export interface Answer {
  /** The correct answer, to compare with the guess. */
  readonly value: number | string;
  /** The answer in words, as the lesson displays it. */
  readonly text: string;
}

/** Counts the broadcast values that are missing from at least one node at the end of the run. */
export function countMissing(run: RunView): number {
  const { texts } = run.record.values;
  return texts.filter((text) => countHolders(run, text) < run.nodes.length).length;
}

export function describeMissing(run: RunView): string {
  const missing = countMissing(run);
  const values = plural(run.record.values.texts.length, "value");
  if (missing === 0) return `All ${values} reached every node.`;
  return `${missing} of ${values} did not reach every node.`;
}

/** Counts the nodes that hold the given value at the end of the run. */
export function countHolders(run: RunView, value: string): number {
  return holdersAt(run, findValue(run, value)).size;
}

/**
 * Summarises a run's cost, for example:
 * "12.3 messages per operation, median latency 100 ms, max 200 ms".
 */
export function describeCost(run: RunView): string {
  const { perOperation = 0, medianLatencyMs = 0, maxLatencyMs = 0 } = computeMetrics(run);
  return (
    `${perOperation.toFixed(1)} messages per operation, ` +
    `median latency ${formatTime(medianLatencyMs)}, max ${formatTime(maxLatencyMs)}`
  );
}

/** A guess within this relative error counts as close enough. */
const TOLERANCE = 0.05;

/** Returns the feedback to show for a guess. */
export function gradeGuess(guess: number | string, value: number | string, unit: string): string {
  if (guess === value) return "Correct.";
  if (typeof guess !== "number" || typeof value !== "number") {
    return `Not quite. You guessed "${guess}".`;
  }
  const prefix = `Your guess of ${guess.toLocaleString("en")}${unit} is`;
  if (Math.abs(guess - value) <= Math.abs(value) * TOLERANCE) return `${prefix} close enough.`;
  return `${prefix} too ${guess < value ? "low" : "high"}.`;
}
