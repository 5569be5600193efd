/** The fuzzer: searches many short, varied runs for a failure, confirms it and shrinks it. */

import { pluralize } from "../history/text.ts";
import { type Pool } from "../pool/pool.ts";
import { conclude, withoutShrinking, type Conclusion } from "./conclude.ts";
import { type Finding, type Suspect } from "./confirm.ts";
import { type Coverage } from "./coverage.ts";
import { FOLLOW_UP_MS, Search, WIND_DOWN_MS, type SearchObserver } from "./search.ts";
import { type FuzzOptions } from "./space.ts";
import { isSelfEvident } from "./suspects.ts";

export interface FuzzObserver extends SearchObserver {
  /** Receives a status line several times a second. */
  onStatus?(text: string): void;
  /** Called if the harness fails while shrinking. The finding is then reported unshrunk. */
  onShrinkError?(error: unknown): void;
}

export interface FuzzResult {
  readonly coverage: Coverage;
  readonly realTimeRunCount: number;
  readonly searchMs: number;
  /** The failure to report, after shrinking. Undefined if none was found. */
  readonly conclusion: Conclusion | undefined;
  /** A failure that the search has neither confirmed nor dismissed, if there is one. */
  readonly undecided: Suspect | undefined;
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
  const { coverage, realTimeRunCount, inconclusive, pending } = search;
  const result = { coverage, realTimeRunCount, searchMs, undecided: inconclusive ?? pending[0] };

  const finding = bestFinding(search);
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

/**
 * Chooses the failure to report. The first choice is the search's `finding`, unless that finding
 * only shows that the nodes converge slowly. The second choice is a `pending` failure, which the
 * search had no time to confirm. Such a failure qualifies only if a single occurrence proves a bug,
 * as it does for a wrong result. The last choice is a finding of slow convergence.
 */
function bestFinding({ finding, pending }: Search): Finding | undefined {
  if (finding !== undefined && finding.status !== "slow") return finding;
  const evident = pending.find(({ failure }) => isSelfEvident(failure));
  return evident === undefined ? finding : { ...evident, status: "seen-once" };
}

function describeProgress({ seconds }: FuzzOptions, search: Search, elapsedMs: number): string {
  const [suspect] = search.pending;
  const effort = `${pluralize(search.coverage.runCount, "run")}, ${Math.floor(elapsedMs / 1000)} of ${seconds} s`;
  if (suspect !== undefined) {
    return `${effort}: confirming run ${suspect.runNumber} (${suspect.failure.title})`;
  }
  return search.finding?.status === "slow" ? `${effort}: slow convergence so far` : effort;
}
