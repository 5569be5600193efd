/**
 * Searches for the smallest plan that fails like a recorded run: it finds a failing starting point,
 * reduces it for as long as it still fails, and measures the result's failure rate. Candidates
 * run concurrently. How they run is up to the caller.
 */

import { isSetPlan, mapAddedValues, normalizeClients } from "./edits.ts";
import { type Failure } from "./failure.ts";
import { hasFinalPhase, toTestArgs, withOptions, type Plan } from "./plan.ts";
import { REDUCTIONS } from "./reductions.ts";
import { excerpts, guesses } from "./starting-points.ts";

/** The result of running a plan. */
export interface Attempt<Run> {
  readonly plan: Plan;
  readonly run: Run;
  /** The failures that are of the same kind as the recorded run's. */
  readonly failures: readonly Failure[];
  /** True if `eddy test` would exit with a non-zero code. */
  readonly isRejected: boolean;
}

export interface FailedAttempt<Run> extends Attempt<Run> {
  readonly failure: Failure;
}

export interface SearchOptions<Run> {
  readonly recorded: Plan;
  readonly failures: readonly Failure[];
  /** In virtual time a seed determines the run, and waiting is free. The clock may change. */
  isVirtual(): boolean;
  /** The number of candidates to run at once. */
  concurrency(): number;
  /** Ends the search for a starting point. */
  readonly startDeadline: AbortSignal;
  /** Ends the reduction, leaving time to confirm its result. */
  readonly reduceDeadline: AbortSignal;
  /** Ends everything. The smallest plan so far is returned unconfirmed. */
  readonly signal: AbortSignal;
  /** Resolves with undefined if aborted. */
  attempt(plan: Plan, signal: AbortSignal): Promise<Attempt<Run> | undefined>;
}

export interface Minimal<Run> {
  /** The run to show: one that `eddy test` rejects, if there is any. */
  readonly shown: FailedAttempt<Run>;
  /** How often the plan was rerun with different seeds to confirm the failure. */
  readonly tryCount: number;
  readonly failedCount: number;
  readonly rejectedCount: number;
  /** For sets: runs of the plan with `PROBE_OFFSET` added to its values. */
  readonly probes: readonly Attempt<Run>[];
  /** True if the runs were in virtual time, where the same plan always gives the same run. */
  readonly isDeterministic: boolean;
}

/** Makes a value distinguishable from the counters and times in a message, within 32 bits. */
export const PROBE_OFFSET = 7_000_000;

/** Keeps attempts short in real time. */
export const SHORT_RECOVERY_SECONDS = 2;
/** After a fault, a correct node may retransmit only every few seconds. */
export const FAIR_RECOVERY_SECONDS = 5;
/** A write counts as missing only after this long: a node may be slow without being wrong. */
export const FULL_RECOVERY_SECONDS = 10;

const CONFIRMATION_COUNT = 8;
const PROBE_COUNT = 2;
/** Seeds to try for a flaky plan: the recorded run, or a reduction that seems stuck. */
const RETRY_COUNT = 4;
/** Seeds to try in search of a failing run that `eddy test` also rejects. */
const MAX_REJECTION_SEEDS = 32;

export type NoMinimal =
  /** Plans fail only with a short recovery period. */
  | "slow"
  /** Every starting point was tried. */
  | "not-reproduced"
  /** The search was stopped before it had tried them all. */
  | "out-of-time";

export function findMinimal<Run>(options: SearchOptions<Run>): Promise<Minimal<Run> | NoMinimal> {
  return new Search(options).run();
}

class Search<Run> {
  readonly #options: SearchOptions<Run>;
  readonly #fullRecoverySeconds: number;
  /** The plans that have been run to the end, as command lines. */
  readonly #tried = new Set<string>();
  #lastSeed = 0;

  constructor(options: SearchOptions<Run>) {
    this.#options = options;
    const { recoverySeconds } = options.recorded.options;
    this.#fullRecoverySeconds = Math.max(recoverySeconds, FULL_RECOVERY_SECONDS);
  }

  async run(): Promise<Minimal<Run> | NoMinimal> {
    const { recorded, failures, isVirtual, startDeadline, reduceDeadline } = this.#options;
    const deadline = AbortSignal.any([startDeadline, reduceDeadline]);
    const full = this.#fullRecoverySeconds;
    const { recoverySeconds } = recorded.options;
    const short = Math.min(recoverySeconds, SHORT_RECOVERY_SECONDS);
    const mayBeSlow = failures.some(({ kind }) => kind === "missing");
    let hasFailedWithShortRecovery = false;
    for (const seconds of isVirtual() ? [full] : mayBeSlow ? [short, full] : [short]) {
      const starts = this.#startingPoints(seconds, mayBeSlow ? seconds : recoverySeconds);
      const start = await this.#firstFailing(starts, deadline);
      if (start === undefined) break;
      hasFailedWithShortRecovery = seconds < full;
      const minimal = await this.#minimize(start);
      if (minimal !== undefined) return minimal;
    }
    if (deadline.aborted) return "out-of-time";
    if (!mayBeSlow || recoverySeconds >= full) return "not-reproduced";
    if (hasFailedWithShortRecovery || (await this.#firstFailing([recorded], reduceDeadline)))
      return "slow";
    return reduceDeadline.aborted ? "out-of-time" : "not-reproduced";
  }

  *#startingPoints(recoverySeconds: number, wholeRecoverySeconds: number): Generator<Plan> {
    const { recorded, failures } = this.#options;
    for (const plan of guesses(recorded)) {
      yield withOptions(plan, { recoverySeconds, seed: ++this.#lastSeed });
    }
    for (const plan of excerpts(recorded, failures)) yield withOptions(plan, { recoverySeconds });
    const whole = withOptions(recorded, { recoverySeconds: wholeRecoverySeconds });
    yield whole;
    // The smaller the run, the more its failure depends on luck, and the cheaper it is to retry.
    const count = recorded.operations.length > 100 ? RETRY_COUNT : RETRY_COUNT ** 2;
    for (let retry = 0; retry < count; retry++)
      yield withOptions(whole, { seed: ++this.#lastSeed });
  }

  /** Returns undefined if the failure turns out to be spurious. */
  async #minimize(start: FailedAttempt<Run>): Promise<Minimal<Run> | undefined> {
    const { isVirtual, signal } = this.#options;
    /** Each is simpler than the one before. */
    const chain = [start];
    let minimal = await this.#reduce(chain, 1);
    // If the plan is flaky, a simpler candidate may have passed by chance. Retry with more seeds.
    const isFlaky = minimal.failedCount < minimal.tryCount && minimal.failedCount > 0;
    if (isFlaky && minimal.shown.plan.operations.length > 2) {
      minimal = await this.#reduce(chain, RETRY_COUNT, minimal);
    }
    // A candidate may also have failed by chance. If the result hardly recurs, undo half of the
    // reductions.
    const smallest = minimal;
    while (minimal.failedCount < (isVirtual() ? 1 : 2)) {
      chain.splice(Math.floor(chain.length / 2));
      const previous = chain.at(-1);
      if (previous === undefined || signal.aborted) {
        // A wrong result counts however rare it is. Other failures may be due to a short recovery
        // period or a busy machine.
        const { kind } = smallest.shown.failure;
        const isConclusive =
          kind === "safety" || kind === "crash" || (kind === "missing" && smallest.failedCount > 0);
        return isConclusive || smallest.tryCount < 2 ? smallest : undefined;
      }
      minimal = await this.#confirm(previous, signal);
    }
    return this.#withRejectedRun(minimal);
  }

  /**
   * Extends `chain` until no reduction of its last plan fails with any of `seedCount` seeds.
   * `confirmed` is the confirmation of that plan, if it has one already.
   */
  async #reduce(
    chain: FailedAttempt<Run>[],
    seedCount: number,
    confirmed?: Minimal<Run>,
  ): Promise<Minimal<Run>> {
    const { reduceDeadline, signal } = this.#options;
    let firstIndex = 0;
    for (let known = confirmed; ; known = undefined) {
      const current = chain.at(-1);
      if (current === undefined) throw new Error("Cannot reduce an empty chain");
      const superseded = new AbortController();
      const reductionIndexes = new Map<Plan, number>();
      const candidates = this.#candidates(current, firstIndex, seedCount, reductionIndexes);
      // In real time, confirming takes long, and a tiny plan is often minimal, so confirm while reducing.
      const reducing = this.#firstFailing(candidates, reduceDeadline);
      const confirm = (): Promise<Minimal<Run>> =>
        this.#confirm(current, AbortSignal.any([signal, superseded.signal]));
      const isEager = !this.#options.isVirtual() && current.plan.operations.length <= 3;
      const confirming = known === undefined && isEager ? confirm() : known;
      const [simpler, minimal] = await Promise.all([
        reducing.then((found) => {
          if (found !== undefined) superseded.abort();
          return found;
        }),
        confirming,
      ]);
      if (simpler === undefined) return minimal ?? confirm();
      chain.push(simpler);
      firstIndex = reductionIndexes.get(simpler.plan) ?? 0;
    }
  }

  /**
   * Yields simpler plans. `trimToAnomaly` always goes first, because each failure gives it new input.
   * The reduction that last succeeded is next, since those before it have just been tried.
   */
  *#candidates(
    { plan, failure }: FailedAttempt<Run>,
    firstIndex: number,
    seedCount: number,
    reductionIndexes: Map<Plan, number>,
  ): Generator<Plan> {
    const current = planKey(plan);
    const rank = (index: number): number =>
      index > 0 && index < firstIndex ? index + REDUCTIONS.length : index;
    const entries = [...REDUCTIONS.entries()].toSorted(([a], [b]) => rank(a) - rank(b));
    for (let round = 0; round < seedCount; round++) {
      const seed = round === 0 ? plan.options.seed : ++this.#lastSeed;
      for (const [index, reduce] of entries) {
        for (const reduced of reduce(plan, failure)) {
          if (planKey(reduced) === current) continue;
          const candidate = withOptions(reduced, { seed });
          reductionIndexes.set(candidate, index);
          yield candidate;
        }
      }
    }
  }

  /** Runs plans concurrently, and returns the earliest one in the sequence that fails. */
  async #firstFailing(
    plans: Iterable<Plan>,
    signal: AbortSignal,
  ): Promise<FailedAttempt<Run> | undefined> {
    const queue = plans[Symbol.iterator]();
    const started: AbortController[] = [];
    const results: (FailedAttempt<Run> | undefined)[] = [];
    const running = new Set<string>();
    const work = async (): Promise<void> => {
      while (results.length === 0 && !signal.aborted) {
        const { done, value: plan } = queue.next();
        if (done) return;
        const key = planKey(plan);
        if (this.#tried.has(key) || running.has(key)) continue;
        running.add(key);
        const stop = new AbortController();
        const index = started.push(stop) - 1;
        const attempt = await this.#attempt(plan, AbortSignal.any([signal, stop.signal]));
        if (attempt === undefined) continue;
        this.#tried.add(key);
        const [failed] = failedAmong([{ ...attempt, plan }]);
        if (failed === undefined) continue;
        results[index] = failed;
        for (const later of started.slice(index + 1)) later.abort();
      }
    };
    await Promise.all(Array.from({ length: this.#options.concurrency() }, work));
    return results.find((failed) => failed !== undefined);
  }

  /** Reruns a plan with several seeds, starting with its own, and with enough time to recover. */
  async #confirm(found: FailedAttempt<Run>, signal: AbortSignal): Promise<Minimal<Run>> {
    const { workload, seed, recoverySeconds } = found.plan.options;
    const minSeconds =
      found.failure.kind === "missing" ? this.#fullRecoverySeconds : FAIR_RECOVERY_SECONDS;
    const seconds = hasFinalPhase(workload)
      ? Math.max(recoverySeconds, minSeconds)
      : recoverySeconds;
    const plan = withOptions(found.plan, { recoverySeconds: seconds });
    const probe = mapAddedValues(plan, (value) =>
      typeof value === "number" ? value + PROBE_OFFSET : value,
    );
    const [attempts, probes] = await Promise.all([
      this.#repeat(plan, seedsFrom(seed, CONFIRMATION_COUNT), signal),
      this.#repeat(probe, seedsFrom(seed, isSetPlan(plan) ? PROBE_COUNT : 0), signal),
    ]);
    const failed = failedAmong(attempts);
    const rejected = failed.filter(({ isRejected }) => isRejected);
    return {
      shown: rejected[0] ?? failed[0] ?? { ...found, plan: normalizeClients(found.plan) },
      tryCount: attempts.length,
      failedCount: failed.length,
      rejectedCount: rejected.length,
      probes,
      isDeterministic: this.#options.isVirtual(),
    };
  }

  /** Jepsen counts a missing value as lost only if the last read lacks it, and the seed orders the reads. */
  async #withRejectedRun(minimal: Minimal<Run>): Promise<Minimal<Run>> {
    const { plan, failure, isRejected } = minimal.shown;
    if (isRejected || failure.kind !== "missing") return minimal;
    const seeds = seedsFrom(plan.options.seed + CONFIRMATION_COUNT, MAX_REJECTION_SEEDS);
    while (seeds.length > 0 && !this.#options.signal.aborted) {
      const attempts = await this.#repeat(
        plan,
        seeds.splice(0, CONFIRMATION_COUNT),
        this.#options.signal,
      );
      const shown = failedAmong(attempts).find((attempt) => attempt.isRejected);
      if (shown !== undefined) return { ...minimal, shown };
    }
    return minimal;
  }

  async #repeat(
    plan: Plan,
    seeds: readonly number[],
    signal: AbortSignal,
  ): Promise<Attempt<Run>[]> {
    const attempts = seeds.map((seed) => this.#attempt(withOptions(plan, { seed }), signal));
    return (await Promise.all(attempts)).filter((attempt) => attempt !== undefined);
  }

  async #attempt(plan: Plan, signal: AbortSignal): Promise<Attempt<Run> | undefined> {
    return signal.aborted ? undefined : this.#options.attempt(normalizeClients(plan), signal);
  }
}

function failedAmong<Run>(attempts: readonly Attempt<Run>[]): FailedAttempt<Run>[] {
  return attempts.flatMap((attempt) => {
    const [failure] = attempt.failures;
    return failure === undefined ? [] : { ...attempt, failure };
  });
}

/** Consecutive seeds, wrapping around at 32 bits. */
function seedsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => (first + index) % 2 ** 32);
}

function planKey(plan: Plan): string {
  return toTestArgs(normalizeClients(plan)).join(" ");
}
