/**
 * Looks for the smallest run that fails as a given one did: first guesses, then copies of what was
 * done, from which halves and then single steps are taken out as long as the rest fails (delta
 * debugging, Zeller 2002). Tries run side by side.
 */

import { type Failure } from "./set-failure.ts";
import {
  copiesOf,
  guessesFor,
  smallerThan,
  withLargeValues,
  type FailedRun,
  type Plan,
} from "./plans.ts";
import { causeOf, type NetworkEvent } from "./cause.ts";

export interface Try extends Plan {
  readonly recoverySeconds: number;
  readonly seed: number;
}

/** What came of a try. */
export interface Report {
  readonly one: Try;
  /** Undefined if it did not fail as the run that is to be shrunk. */
  readonly failure: Failure | undefined;
  /** Whether `eddy test` does not call it valid. */
  readonly isInvalid: boolean;
  readonly events: readonly NetworkEvent[];
}

interface Search {
  readonly run: FailedRun;
  /** The recovery of most tries. */
  readonly shortRecoverySeconds: number;
  /** A value has to be lost with this recovery, too: a node may be slow without being wrong. */
  readonly fullRecoverySeconds: number;
  /** How many nodes may run at once, of all tries together. */
  readonly nodesAtOnce: number;
  /** Aborted when it is time to confirm what was found so far. */
  readonly hurry: AbortSignal;
  /** Ends the search; what was found so far counts. */
  readonly signal: AbortSignal;
  attempt(one: Try, signal: AbortSignal): Promise<Report>;
}

export interface Smallest {
  /** The run, with the short recovery and, if there was time to find it, a seed that makes it invalid. */
  readonly one: Try;
  /** "n1 is missing value 0" */
  readonly headline: string;
  /** Why; empty if the messages do not tell. */
  readonly cause: string;
  /** How many of the last tries failed, if it is a loss with the full recovery. */
  readonly failedCount: number;
  readonly tryCount: number;
}

/** "slow" if small runs fail only with the short recovery; undefined if none does, or none in time. */
export async function findSmallest(search: Search): Promise<Smallest | "slow" | undefined> {
  const { run, hurry, signal, nodesAtOnce, shortRecoverySeconds, fullRecoverySeconds } = search;
  const inTurn = makeRoom(nodesAtOnce);
  let tryCount = 0;

  for (const recoverySeconds of new Set([shortRecoverySeconds, fullRecoverySeconds])) {
    let next = await firstToFail([...guessesFor(run), ...copiesOf(run)], recoverySeconds);
    if (next === undefined) return recoverySeconds === shortRecoverySeconds ? undefined : "slow";
    /** Each smaller than the one before. */
    const found: Failed[] = [];
    let smallest: Smallest | undefined;
    while (next !== undefined) {
      found.push(next);
      const stop = new AbortController();
      // Most guesses are the smallest run already, and it takes a while to see that they fail again.
      [next, smallest] = await Promise.all([
        firstToFail(smallerThan(next.one), recoverySeconds).then((smaller) => {
          if (smaller !== undefined) stop.abort();
          return smaller;
        }),
        settle(next, stop.signal),
      ]);
    }
    // What fails only now and then may have been made too small: then half of the steps are taken back.
    while (smallest !== undefined && smallest.failedCount < 2 && !signal.aborted) {
      found.length >>= 1;
      const last = found.at(-1);
      smallest = last && (await settle(last));
    }
    if (smallest !== undefined) return smallest;
  }
  return "slow";

  /** Tries plans side by side. Returns the first in their order that fails. */
  async function firstToFail(
    plans: readonly Plan[],
    recoverySeconds: number,
  ): Promise<Failed | undefined> {
    const tries = plans.map((plan) => ({
      one: { ...plan, recoverySeconds, seed: ++tryCount },
      stop: new AbortController(),
    }));
    const ends = await Promise.all(
      tries.map(async ({ one, stop }, index) => {
        const end = await attempt(one, AbortSignal.any([hurry, stop.signal]));
        if (isFailed(end)) for (const later of tries.slice(index + 1)) later.stop.abort();
        return end;
      }),
    );
    return ends.find(isFailed);
  }

  /** Sees how often a run fails, and why. */
  async function settle(found: Failed, stop?: AbortSignal): Promise<Smallest> {
    const isLoss = found.failure.kind === "missing";
    const one = isLoss ? { ...found.one, recoverySeconds: fullRecoverySeconds } : found.one;
    const { large, restore } = withLargeValues(one);
    const told = await repeat(large, stop);
    const isOfValues = !told.some(isFailed);
    const ends = isOfValues ? await repeat(one, stop) : told;
    const failed = ends.filter(isFailed);
    const shown = failed.find(({ isInvalid }) => isInvalid) ?? failed[0] ?? found;
    const isSure = failed.length > 1 && failed.length === ends.length;
    const cause = isOfValues ? isSure && OTHER_VALUES : causeOf(shown.events, shown.failure);
    // What nobody broadcast may be made of a value, which then stays as it was.
    const isPhantom = shown.failure.kind === "phantom" && !isOfValues;
    const toText = isPhantom ? String : restore;
    return {
      one: { ...(isPhantom ? large : found.one), seed: shown.one.seed },
      headline: toText(shown.failure.text),
      cause: toText(cause || ""),
      failedCount: failed.length,
      tryCount: ends.length,
    };
  }

  async function repeat(one: Try, stop?: AbortSignal): Promise<readonly Report[]> {
    // Many nodes do not run at once, and the full recovery is long.
    const isLong = one.nodes.length > 2 && one.recoverySeconds === fullRecoverySeconds;
    const seeds = isLong ? [1, 2, 3] : [1, 2, 3, 4, 5, 6, 7, 8];
    const ends = await Promise.all(seeds.map((seed) => attempt({ ...one, seed }, stop)));
    return ends.filter((end) => end !== undefined);
  }

  /** Undefined if it was stopped. */
  function attempt(one: Try, stop: AbortSignal = signal): Promise<Report | undefined> {
    const signals = AbortSignal.any([signal, stop]);
    return inTurn(one.nodes.length, async () => {
      if (signals.aborted) return undefined;
      const report = await search.attempt(one, signals);
      return signals.aborted && !report.failure ? undefined : report;
    });
  }
}

interface Failed extends Report {
  readonly failure: Failure;
}

function isFailed(end: Report | undefined): end is Failed {
  return end?.failure !== undefined;
}

/** Lets so many nodes run at once, or one try that has more; the others wait for their turn. */
function makeRoom(nodesAtOnce: number) {
  let free = nodesAtOnce;
  const waiting: (() => void)[] = [];
  return async <Result>(size: number, work: () => Promise<Result>): Promise<Result> => {
    const isFull = (): boolean => size > free && free < nodesAtOnce;
    while (isFull()) await new Promise<void>((goOn) => waiting.push(goOn));
    free -= size;
    try {
      return await work();
    } finally {
      free += size;
      for (const goOn of waiting.splice(0)) goOn();
    }
  };
}

const OTHER_VALUES =
  "The failure depends on the values: it does not occur with values around 7 million.";
