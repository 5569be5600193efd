/** The fuzzer: searches many short, varied runs for a failure, confirms it and shrinks it. */

import { pluralize } from "../history/text.ts";
import { type Pool } from "../pool/pool.ts";
import { confirmationSeconds, type Suspect } from "../triage/confirm.ts";
import { abortAfter } from "../triage/deadline.ts";
import { titleOf } from "../triage/naming.ts";
import {
  conclude,
  startShrinking,
  withoutShrinking,
  type Conclusion,
  type Shrinking,
} from "./conclude.ts";
import { type RerunContext } from "../triage/rerun.ts";
import { type Gap } from "./gaps.ts";
import { mergeObservations } from "./observations.ts";
import { replayFinding, type Replay, type SavedFinding } from "./replay.ts";
import {
  FOLLOW_UP_MS,
  Search,
  WIND_DOWN_MS,
  type SearchObserver,
  type SearchResult,
} from "./search.ts";
import { maxRateOf, type FuzzOptions } from "./space.ts";

export interface FuzzObserver extends SearchObserver {
  /** Receives a status line several times a second. */
  onStatus?(text: string): void;
  onReplay?(replay: Replay): void;
  /** Called if the harness fails while shrinking. The finding is then reported unshrunk. */
  onShrinkError?(error: unknown): void;
}

export interface FuzzResult extends SearchResult {
  readonly searchMs: number;
  /** The finding, after shrinking. It is a `ReplayConclusion` if a saved finding failed. */
  readonly conclusion: Conclusion | undefined;
  readonly replays: readonly Replay[];
}

const STATUS_INTERVAL_MS = 200;

/** The search gets this long even if the replays have spent the time budget. */
const MIN_SEARCH_SECONDS = 1;

/**
 * Replays the `saved` findings, and searches for a new one unless a replay fails. The replays share
 * the search's time budget. If `interrupt` aborts, resolves with what has been found so far.
 */
export async function fuzz(
  options: FuzzOptions,
  pool: Pool,
  interrupt: AbortSignal,
  observer: FuzzObserver = {},
  saved: readonly SavedFinding[] = [],
): Promise<FuzzResult> {
  const startMs = performance.now();
  const elapsedMs = (): number => performance.now() - startMs;
  const totalMs = options.seconds * 1000 + FOLLOW_UP_MS - WIND_DOWN_MS;
  const signal = abortAfter(totalMs, interrupt);
  const context = {
    pool,
    signal,
    base: options.space.base,
    maxRate: maxRateOf(options.space),
    jobs: options.jobs,
  };
  const replays = await replayAll(saved, options, context, observer);
  const regression = replays.find(isRegression)?.conclusion;
  const replayMs = elapsedMs();
  const seconds = Math.max(MIN_SEARCH_SECONDS, options.seconds - replayMs / 1000);
  let early: Shrinking | undefined;
  let isSearching = true;
  const shrink = (suspect: Suspect, own: RerunContext): Shrinking => {
    const wantedMs = FOLLOW_UP_MS - WIND_DOWN_MS + 1000 * confirmationSeconds(suspect, own);
    const budget = Math.min(wantedMs, totalMs - elapsedMs()) / 1000;
    const label = `Shrinking run ${suspect.runNumber} (${suspect.failure.title})`;
    return startShrinking(suspect, own, budget, (text) => {
      if (!isSearching) observer.onStatus?.(`${label}: ${text}`);
    });
  };
  const search = new Search({ ...options, seconds }, pool, {
    ...observer,
    onLikelyFinding(suspect, dismissed) {
      if (early?.deadline.aborted === false) return;
      const stop = AbortSignal.any([signal, dismissed]);
      early = shrink(suspect, { ...context, pool: exclusively(pool), signal: stop });
      // An error is reported only if the result is used.
      early.shrunk.catch(() => {});
    },
  });
  if (regression === undefined) {
    const timer = setInterval(() => {
      observer.onStatus?.(describeProgress(options, search, elapsedMs()));
    }, STATUS_INTERVAL_MS);
    await search.run(signal).finally(() => clearInterval(timer));
  }
  isSearching = false;
  const searched = search.result();
  const undecided = searched.undecided ?? replays.find((replay) => replay.undecided)?.undecided;
  const gaps = withReplayGap(searched.gaps, replays, replayMs / 1000);
  const stages = [...replays, searched];
  const observations = mergeObservations(stages.map((stage) => stage.observations));
  const result = {
    ...searched,
    undecided,
    gaps,
    observations,
    missingPeer: stages.findLast((stage) => stage.missingPeer)?.missingPeer,
    replays,
    searchMs: elapsedMs() - replayMs,
  };
  const { finding } = result;
  // A saved finding of slowness is reported unless the search has found something worse.
  const replayed = regression ?? replays.find((replay) => replay.conclusion)?.conclusion;
  if (finding === undefined || (finding.status === "slow" && replayed !== undefined)) {
    return { ...result, finding: replayed?.finding, conclusion: replayed };
  }
  const shrinking = early?.deadline.aborted === false ? early : shrink(finding, context);
  const conclusion = await conclude(finding, shrinking, context).catch((error: unknown) => {
    observer.onShrinkError?.(error);
    return withoutShrinking(finding, { ...context, signal: AbortSignal.abort() });
  });
  return { ...result, finding: conclusion.finding, conclusion };
}

/** Returns a real-time pool whose runs go ahead of the search's, as those of a confirmation do. */
function exclusively(pool: Pool): Pool {
  return {
    clock: "real",
    capacity: pool.capacity,
    hasRealTime: true,
    run: (spec, signal, options) => pool.run(spec, signal, { ...options, isExclusive: true }),
    fallBack: (reason) => pool.fallBack(reason),
    [Symbol.asyncDispose]: () => pool[Symbol.asyncDispose](),
  };
}

/**
 * Stops at the first regression. A replay that starts within the time budget may finish after it,
 * as a confirmation may. Any later one is reported as unfinished.
 */
async function replayAll(
  saved: readonly SavedFinding[],
  options: FuzzOptions,
  { pool, signal }: RerunContext,
  observer: FuzzObserver,
): Promise<readonly Replay[]> {
  const budget = abortAfter(options.seconds * 1000, signal);
  const replays: Replay[] = [];
  for (const finding of saved) {
    observer.onStatus?.(`Replaying ${finding.path}`);
    const replay = await replayFinding(finding, pool, budget.aborted ? budget : signal, options);
    replays.push(replay);
    observer.onReplay?.(replay);
    if (isRegression(replay)) break;
  }
  return replays;
}

/** Adds the replays' time to the search's estimates, and adds a gap if any replay is unfinished. */
function withReplayGap(
  gaps: readonly Gap[],
  replays: readonly Replay[],
  replaySeconds: number,
): readonly Gap[] {
  const adjusted = gaps.map((gap) => ({
    ...gap,
    seconds: gap.seconds + Math.floor(replaySeconds),
  }));
  const count = replays.filter(({ isComplete }) => !isComplete).length;
  if (count === 0) return adjusted;
  const seconds = (2 * replaySeconds * replays.length) / Math.max(1, replays.length - count);
  return [{ name: "replays", text: pluralize(count, "saved finding"), seconds }, ...adjusted];
}

function isRegression({ finding }: Replay): boolean {
  return finding !== undefined && finding.status !== "slow";
}

function describeProgress({ seconds }: FuzzOptions, search: Search, elapsedMs: number): string {
  const [suspect] = search.pending;
  const effort = `${pluralize(search.coverage.runCount, "run")}, ${Math.floor(elapsedMs / 1000)} of ${seconds} s`;
  if (suspect !== undefined) {
    return `${effort}: confirming run ${suspect.runNumber} (${suspect.failure.title})`;
  }
  const { finding } = search;
  return finding?.status === "slow" ? `${effort}: ${titleOf(finding)} so far` : effort;
}
