/** The fuzzer: searches many short, varied runs for a failure, confirms it and shrinks it. */

import { pluralize } from "../history/text.ts";
import { type Pool } from "../pool/pool.ts";
import { conclude, withoutShrinking, type Conclusion } from "./conclude.ts";
import {
  FOLLOW_UP_MS,
  Search,
  WIND_DOWN_MS,
  type SearchObserver,
  type SearchResult,
} from "./search.ts";
import { type FuzzOptions } from "./space.ts";

export interface FuzzObserver extends SearchObserver {
  /** Receives a status line several times a second. */
  onStatus?(text: string): void;
  /** Called if the harness fails while shrinking. The finding is then reported unshrunk. */
  onShrinkError?(error: unknown): void;
}

export interface FuzzResult extends SearchResult {
  readonly searchMs: number;
  /** The finding, after shrinking. */
  readonly conclusion: Conclusion | undefined;
}

const STATUS_INTERVAL_MS = 200;

/** If `signal` aborts, resolves with what has been found so far. */
export async function fuzz(
  options: FuzzOptions,
  pool: Pool,
  signal: AbortSignal,
  observer: FuzzObserver = {},
): Promise<FuzzResult> {
  const startMs = performance.now();
  const search = new Search(options, pool, observer);
  const timer = setInterval(() => {
    observer.onStatus?.(describeProgress(options, search, performance.now() - startMs));
  }, STATUS_INTERVAL_MS);
  await search.run(signal).finally(() => clearInterval(timer));
  const searchMs = performance.now() - startMs;
  const result = { ...search.result(), searchMs };
  const { finding } = result;
  if (finding === undefined) return { ...result, conclusion: undefined };
  const overrunMs = Math.max(0, searchMs - options.seconds * 1000);
  const shrinkSeconds = (FOLLOW_UP_MS - WIND_DOWN_MS - overrunMs) / 1000;
  const conclusion = await conclude(finding, { options, pool, signal }, shrinkSeconds, (text) => {
    observer.onStatus?.(`Shrinking run ${finding.runNumber} (${finding.failure.title}): ${text}`);
  }).catch((error: unknown) => {
    observer.onShrinkError?.(error);
    return withoutShrinking(finding);
  });
  return { ...result, conclusion };
}

function describeProgress({ seconds }: FuzzOptions, search: Search, elapsedMs: number): string {
  const [suspect] = search.pending;
  const effort = `${pluralize(search.coverage.runCount, "run")}, ${Math.floor(elapsedMs / 1000)} of ${seconds} s`;
  if (suspect !== undefined) {
    return `${effort}: confirming run ${suspect.runNumber} (${suspect.failure.title})`;
  }
  return search.finding?.status === "slow" ? `${effort}: slow convergence so far` : effort;
}
