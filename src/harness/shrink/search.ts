/**
 * Searches for the smallest plan that fails in the same way as a recorded run.
 *
 * The search first finds a starting point, which is any plan that reproduces the failure. The
 * search then keeps reducing that plan for as long as the reduced plan still fails, and measures how
 * often the result fails with the full recovery period. It only proposes: the caller's `judge`
 * decides whether a plan counts, and the search falls back to a less reduced one if not.
 */

import { toArgs } from "../args.ts";
import { hasPassed } from "../execute.ts";
import { pairCalls, type Call } from "../history/calls.ts";
import {
  probePlans,
  type Attempt,
  type Evidence,
  type FailedAttempt,
} from "../explain/evidence.ts";
import { lengthenFaults, normalizeClients, renumberNodes } from "../plan/edits.ts";
import { type Failure } from "../workloads/failure.ts";
import { hasFinalPhase, toSpec, withOptions, withSeeds, type Plan } from "../plan/plan.ts";
import { QUICK_RECOVERY_SECONDS } from "../triage/recovery.ts";
import { type WaitResult } from "../triage/rerun.ts";
import { sentMessages } from "../plan/messages.ts";
import { planFromHistory } from "../plan/recorded-plan.ts";
import { type Trial } from "../pool/pool.ts";
import { findAnchors, reaim } from "./reaim.ts";
import { REDUCTIONS, removeMoreOperations, removeOperations } from "./reductions.ts";
import { excerpts, guesses, unansweredRequests } from "./starting-points.ts";

export interface SearchOptions<Run, Status> {
  /** The plan of the recorded run. */
  readonly recorded: Plan;
  /**
   * True if that run has fewer nodes than the user's test. Like any smaller cluster, it is then tried
   * from n0 first, because a challenge's search replays the finding on nodes that may rely on n0.
   */
  readonly isResized: boolean;
  /** The failures of the recorded run, and the calls that they cite. */
  readonly failures: readonly Failure[];
  readonly calls: readonly Call[];
  /** True if the failures may only show that the nodes need more time to converge. */
  readonly mayBeSlow: boolean;
  readonly fullRecoverySeconds: number;
  /**
   * True if attempts run in virtual time, where the seed determines the run and waiting takes no
   * real time. This is a method because the caller may switch clocks during the search.
   */
  isVirtual(): boolean;
  /** The number of candidates to run at once. */
  capacity(): number;
  /** The most runs that can be in progress at once, if the user has set a limit. */
  readonly jobs: number | undefined;
  /** When this signal aborts, the search stops looking for a starting point. */
  readonly startDeadline: AbortSignal;
  /** When this signal aborts, the search stops reducing `found`, which leaves time to judge it. */
  reduceDeadline(found?: FailedAttempt<Run>): AbortSignal;
  /** When this signal aborts, no further run starts. */
  readonly signal: AbortSignal;
  /** Returns the nearest plan that the search may try. */
  restrict(plan: Plan): Plan;
  /** Runs a plan once. Resolves with undefined if `signal` aborts the run. */
  attempt(plan: Plan, signal: AbortSignal): Promise<Attempt<Run> | undefined>;
  /** Starts any longer wait that `judge` will need, to overlap it with the reruns. */
  waitAhead(found: FailedAttempt<Run>, signal: AbortSignal): Promise<WaitResult>;
  /** Resolves with undefined if the run does not count as a failure. */
  judge(measured: Measured<Run>): Promise<Minimal<Run, Status> | undefined>;
}

export interface Measured<Run> extends Evidence<Run> {
  readonly wait: WaitResult;
}

export interface Minimal<Run, Status> extends Evidence<Run> {
  readonly status: Status;
}

interface FailedCandidate<Run> extends FailedAttempt<Run> {
  /** The plan as it was proposed. In `plan`, the faults may have been aimed again. */
  readonly candidate: Plan;
}

/** The number of reruns that measure how often a plan fails. */
const RERUN_COUNT = 8;
/**
 * The number of seeds to try when a failure is flaky. This number applies both when reproducing the
 * recorded run and when reducing a plan further.
 */
const RETRY_COUNT = 4;
/** A recorded run with at most this many operations is retried with more seeds than usual. */
const SMALL_RUN_OPERATIONS = 100;
/**
 * Faults are aimed again only in a plan with at most this many operations. It costs up to a run per
 * fault, and in larger Raft findings those runs were better spent on other cuts.
 */
const MAX_AIMED_OPERATIONS = 32;
/** For a hang, this many guesses are also tried with the recorded recovery period. */
const IDLE_GUESS_COUNT = 2;
/** A plan with at most this many operations is often minimal already. */
const TINY_PLAN_OPERATIONS = 3;

/** The reason why the search found no minimal plan. */
export type NoMinimal =
  /**
   * The failure occurs only with a short recovery period, so the node is slow rather than wrong.
   */
  | "slow"
  /** Every starting point was tried, and none reproduced the failure. */
  | "not-reproduced"
  /** The search was stopped before it had tried every starting point. */
  | "out-of-time";

export function findMinimal<Run extends Trial, Status>(
  options: SearchOptions<Run, Status>,
): Promise<Minimal<Run, Status> | NoMinimal> {
  return new Search(options).run();
}

class Search<Run extends Trial, Status> {
  readonly #options: SearchOptions<Run, Status>;
  /** The command lines of the plans that have already run without being aborted. */
  readonly #tried = new Set<string>();
  #lastSeed = 0;

  constructor(options: SearchOptions<Run, Status>) {
    this.#options = options;
  }

  async run(): Promise<Minimal<Run, Status> | NoMinimal> {
    const { recorded, isResized, mayBeSlow, isVirtual, startDeadline, signal } = this.#options;
    const reduceDeadline = this.#options.reduceDeadline();
    const deadline = AbortSignal.any([startDeadline, reduceDeadline]);
    const full = this.#options.fullRecoverySeconds;
    const { workload, recoverySeconds } = recorded.options;
    const short = Math.min(recoverySeconds, QUICK_RECOVERY_SECONDS);
    // A short recovery period speeds up real time, but can make a correct node fail and a broken
    // one pass. If it yields nothing that counts, the search starts again with the full period.
    let hasFailedWithShortRecovery = false;
    let chain: FailedAttempt<Run>[] = [];
    for (const seconds of isVirtual() || !hasFinalPhase(workload) ? [full] : [short, full]) {
      const points = [...this.#startingPoints(seconds, mayBeSlow ? seconds : recoverySeconds)];
      const starts = [
        ...chain.map(({ plan }) => withOptions(plan, { recoverySeconds: full })).toReversed(),
        ...(isResized ? points.map(renumberNodes) : []),
        ...points,
      ];
      const start = await this.#firstFailing(starts, deadline);
      if (start === undefined) continue;
      hasFailedWithShortRecovery = seconds < full;
      chain = [start];
      const minimal = await this.#minimize(chain);
      if (minimal !== undefined) return minimal;
      chain.pop();
    }
    if (deadline.aborted || signal.aborted) return "out-of-time";
    if (!mayBeSlow || recoverySeconds >= full) return "not-reproduced";
    if (hasFailedWithShortRecovery || (await this.#firstFailing([recorded], reduceDeadline)))
      return "slow";
    return reduceDeadline.aborted ? "out-of-time" : "not-reproduced";
  }

  /**
   * Yields the plans that may reproduce the failure: tiny generic plans, then excerpts of the
   * recorded run, then the whole run. The last ones use `wholeRecoverySeconds`.
   */
  *#startingPoints(recoverySeconds: number, wholeRecoverySeconds: number): Generator<Plan> {
    const { recorded, failures, calls } = this.#options;
    for (const plan of unansweredRequests(recorded, failures, calls))
      yield withOptions(plan, { recoverySeconds });
    for (const plan of guesses(recorded, this.#options.isVirtual())) {
      yield withOptions(plan, { recoverySeconds, seed: ++this.#lastSeed });
    }
    for (const plan of excerpts(recorded, failures, calls))
      yield withOptions(plan, { recoverySeconds });
    // A hang may begin only after a short recovery period would have ended.
    if (failures[0]?.kind === "hang" && recoverySeconds < wholeRecoverySeconds) {
      for (const plan of guesses(recorded, this.#options.isVirtual()).slice(0, IDLE_GUESS_COUNT))
        yield withOptions(plan, { recoverySeconds: wholeRecoverySeconds });
    }
    const whole = withOptions(recorded, { recoverySeconds: wholeRecoverySeconds });
    yield whole;
    // Retry the whole run with new seeds. A small run gets more retries, because its failure
    // depends more on luck and each retry is quicker.
    const isSmall = recorded.operations.length <= SMALL_RUN_OPERATIONS;
    const count = isSmall ? RETRY_COUNT ** 2 : RETRY_COUNT;
    for (let retry = 0; retry < count; retry++)
      yield withOptions(whole, { seed: ++this.#lastSeed });
  }

  /**
   * Reduces a failing plan, and returns the smallest result that counts. `chain` holds the failing
   * attempts so far, each with a simpler plan than the one before it.
   */
  async #minimize(chain: FailedAttempt<Run>[]): Promise<Minimal<Run, Status> | undefined> {
    const { isVirtual, mayBeSlow, fullRecoverySeconds, judge, signal } = this.#options;
    let minimal = await this.#reduce(chain, 1);
    const wasHurried = minimal.shown.plan.options.recoverySeconds < fullRecoverySeconds;
    if (mayBeSlow && wasHurried) return undefined;
    // If the failure is flaky, a simpler candidate may have passed by chance. In that case, reduce
    // again and try each candidate with several seeds.
    if (isFlaky(minimal) && minimal.shown.plan.operations.length > 2) {
      minimal = await this.#reduce(chain, RETRY_COUNT, minimal);
    }
    // Reduction may have left a fault barely long enough to cause the failure.
    if (isFlaky(minimal) && minimal.shown.plan.faults.length > 0) {
      const longer = await this.#measure(
        { ...minimal.shown, plan: lengthenFaults(minimal.shown.plan) },
        signal,
      );
      if (longer.failedCount > minimal.failedCount) minimal = longer;
    }
    // Conversely, a candidate may have failed by chance. As long as the reruns rarely fail, or the
    // failure does not count, undo the later half of the reductions.
    let rare: Minimal<Run, Status> | undefined;
    for (;;) {
      const isReliable = minimal.failedCount >= (isVirtual() || minimal.rerunCount < 2 ? 1 : 2);
      const judged = isReliable || rare === undefined ? await judge(minimal) : undefined;
      if (isReliable && judged !== undefined) return judged;
      rare ??= judged;
      chain.splice(Math.floor(chain.length / 2));
      const previous = chain.at(-1);
      if (previous === undefined || signal.aborted) return rare;
      minimal = await this.#measure(previous, signal);
    }
  }

  /**
   * Repeatedly reduces the last plan in `chain`, and appends each simpler attempt that still fails.
   * Each candidate is tried with up to `seedCount` seeds. When no candidate fails, this method
   * measures the last plan and returns the result. If the caller has already measured the plan
   * that `chain` ends with, the caller passes that result as `measured`.
   */
  async #reduce(
    chain: FailedAttempt<Run>[],
    seedCount: number,
    measured?: Measured<Run>,
  ): Promise<Measured<Run>> {
    const { reduceDeadline, signal } = this.#options;
    let firstIndex = 0;
    for (let known = measured; ; known = undefined) {
      const current = chain.at(-1);
      if (current === undefined) throw new Error("Cannot reduce an empty chain");
      const superseded = new AbortController();
      const reductionIndexes = new Map<Plan, number>();
      const candidates = this.#candidates(
        current,
        chain.at(-2),
        firstIndex,
        seedCount,
        reductionIndexes,
      );
      // Measuring is slow in real time, and a tiny plan is often minimal already. Such a plan is
      // therefore measured while the simpler candidates are still running, until one of them fails.
      const reducing = this.#firstFailing(candidates, reduceDeadline(current), current);
      const measure = (): Promise<Measured<Run>> =>
        this.#measure(current, AbortSignal.any([signal, superseded.signal]));
      const isEager =
        !this.#options.isVirtual() && current.plan.operations.length <= TINY_PLAN_OPERATIONS;
      const measuring = known === undefined && isEager ? measure() : known;
      const [simpler, minimal] = await Promise.all([
        reducing.then((found) => {
          if (found !== undefined) superseded.abort();
          return found;
        }),
        measuring,
      ]);
      if (simpler === undefined) return minimal ?? measure();
      chain.push(simpler);
      firstIndex = reductionIndexes.get(simpler.candidate) ?? 0;
    }
  }

  /**
   * Yields simpler plans, and records in `reductionIndexes` which reduction produced each plan.
   *
   * Reduction 0, `trimToAnomaly`, is always tried first, because its result depends on the latest
   * failure. Next come the reductions from `firstIndex` onwards, where `firstIndex` is the
   * reduction that succeeded most recently. The reductions between 0 and `firstIndex` have just
   * been tried, so they come last.
   */
  *#candidates(
    { plan, failure, run }: FailedAttempt<Run>,
    parent: FailedAttempt<Run> | undefined,
    firstIndex: number,
    seedCount: number,
    reductionIndexes: Map<Plan, number>,
  ): Generator<Plan> {
    const current = planKey(plan);
    const calls = pairCalls(run.history, run.spec.nodes, run.spec.concurrency);
    const rank = (index: number): number =>
      index > 0 && index < firstIndex ? index + REDUCTIONS.length : index;
    const entries = [...REDUCTIONS.entries()].toSorted(([a], [b]) => rank(a) - rank(b));
    if (parent !== undefined && REDUCTIONS[firstIndex] === removeOperations) {
      entries.unshift([firstIndex, removeMoreOperations(parent.plan)]);
    }
    for (let round = 0; round < seedCount; round++) {
      const seed = round === 0 ? plan.options.seed : ++this.#lastSeed;
      for (const [index, reduce] of entries) {
        for (const reduced of reduce(plan, failure, calls)) {
          if (planKey(reduced) === current) continue;
          const candidate = withOptions(reduced, { seed });
          reductionIndexes.set(candidate, index);
          yield candidate;
        }
      }
    }
  }

  /** Runs plans concurrently. Of those that fail, returns the one that comes first in `plans`. */
  async #firstFailing(
    plans: Iterable<Plan>,
    signal: AbortSignal,
    parent?: FailedAttempt<Run>,
  ): Promise<FailedCandidate<Run> | undefined> {
    const queue = plans[Symbol.iterator]();
    const started: AbortController[] = [];
    const results: (FailedCandidate<Run> | undefined)[] = [];
    const running = new Set<string>();
    const work = async (): Promise<void> => {
      while (results.length === 0 && !signal.aborted) {
        const { done, value: candidate } = queue.next();
        if (done) return;
        const plan = this.#options.restrict(candidate);
        const key = planKey(plan);
        if (this.#tried.has(key) || running.has(key)) continue;
        running.add(key);
        const stop = new AbortController();
        const index = started.push(stop) - 1;
        const attempt = await this.#attemptAimed(
          plan,
          parent,
          AbortSignal.any([signal, stop.signal]),
        );
        if (attempt === undefined) continue;
        this.#tried.add(key);
        const [failed] = failedAmong([attempt]);
        if (failed === undefined) continue;
        results[index] = { ...failed, candidate };
        for (const later of started.slice(index + 1)) later.abort();
      }
    };
    await Promise.all(Array.from({ length: this.#options.capacity() }, work));
    return results.find((failed) => failed !== undefined);
  }

  /**
   * Measures how often a plan fails, by rerunning the plan with its own seed and several other
   * seeds. The reruns have the full recovery period.
   */
  async #measure(found: FailedAttempt<Run>, signal: AbortSignal): Promise<Measured<Run>> {
    const { fullRecoverySeconds, waitAhead, isVirtual, jobs = Infinity } = this.#options;
    // Real time allows for only one round of runs.
    const room = isVirtual() ? Infinity : jobs;
    const plan = withOptions(found.plan, { recoverySeconds: fullRecoverySeconds });
    const needless = new AbortController();
    // Runs start in this order. The wait is the longest, and decides whether the plan counts.
    const [wait, attempts, probes] = await Promise.all([
      waitAhead({ ...found, plan }, AbortSignal.any([signal, needless.signal])),
      this.#attemptAll(withSeeds(plan, Math.min(RERUN_COUNT, room)), signal).then((all) => {
        if (failedAmong(all).length === 0) needless.abort();
        return all;
      }),
      this.#attemptAll(room > RERUN_COUNT ? probePlans(plan) : [], signal),
    ]);
    const failed = failedAmong(attempts);
    // Jepsen counts a value as lost only if the very last read lacks it. Prefer a run in which it
    // does, so that the stored run's verdict agrees with the finding.
    const shown = failed.find(({ run }) => !hasPassed(run)) ?? failed[0];
    return {
      shown: shown ?? { ...found, plan: normalizeClients(found.plan) },
      rerunCount: attempts.length,
      failedCount: failed.length,
      probes,
      wait,
      isDeterministic: this.#options.isVirtual(),
    };
  }

  async #attemptAll(plans: readonly Plan[], signal: AbortSignal): Promise<Attempt<Run>[]> {
    const attempts = plans.map((plan) => this.#attempt(plan, signal));
    return (await Promise.all(attempts)).filter((attempt) => attempt !== undefined);
  }

  /**
   * If a plan that has its parent's faults passes, aims each of them again at the message that it
   * hit in the parent's run. Only in virtual time does a message stay where it was seen.
   */
  async #attemptAimed(
    plan: Plan,
    parent: FailedAttempt<Run> | undefined,
    signal: AbortSignal,
  ): Promise<Attempt<Run> | undefined> {
    let current = plan;
    let attempt = await this.#attempt(current, signal);
    const canAim =
      plan.faults === parent?.plan.faults &&
      parent.plan.operations.length <= MAX_AIMED_OPERATIONS &&
      this.#options.isVirtual();
    for (const anchor of canAim ? findAnchors(parent.plan, sentMessages(parent.run)) : []) {
      if (attempt === undefined || attempt.failures.length > 0) break;
      const aimed = reaim(current, anchor, sentMessages(attempt.run));
      if (aimed === undefined) continue;
      current = aimed;
      attempt = await this.#attempt(current, signal);
    }
    return attempt && { ...attempt, plan: withSentRequests(current, attempt.run) };
  }

  async #attempt(plan: Plan, signal: AbortSignal): Promise<Attempt<Run> | undefined> {
    return signal.aborted ? undefined : this.#options.attempt(normalizeClients(plan), signal);
  }
}

/** Replaces the stand-ins in a plan with the requests that its run generated. */
function withSentRequests(plan: Plan, { history, spec }: Trial): Plan {
  const hasStandIns = plan.operations.some(({ isGenerated }) => isGenerated);
  return hasStandIns ? { ...plan, operations: planFromHistory(history, spec).operations } : plan;
}

function isFlaky({ failedCount, rerunCount }: Measured<unknown>): boolean {
  return failedCount > 0 && failedCount < rerunCount;
}

function failedAmong<Run>(attempts: readonly Attempt<Run>[]): FailedAttempt<Run>[] {
  return attempts.flatMap((attempt) => {
    const [failure] = attempt.failures;
    return failure === undefined ? [] : { ...attempt, failure };
  });
}

function planKey(plan: Plan): string {
  return toArgs(toSpec(normalizeClients(plan))).join(" ");
}
