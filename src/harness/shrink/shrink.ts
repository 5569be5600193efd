/**
 * Shrinks a failed run within a time budget, for `eddy shrink`, `eddy fuzz` and `eddy play`. The
 * shrinker searches in virtual time if it can, and then replays the result in real time.
 */

import { canIsolate } from "../clusters/isolation.ts";
import { type Attempt, type FailedAttempt } from "../explain/evidence.ts";
import { explain } from "../explain/explain.ts";
import { pairCalls } from "../history/calls.ts";
import { type Operation } from "../history/history.ts";
import { pluralize } from "../history/text.ts";
import { toScenario, toSpec, withOptions, type Plan } from "../plan/plan.ts";
import { planFromHistory } from "../plan/recorded-plan.ts";
import { type Pool, type Trial } from "../pool/pool.ts";
import { type RunSpec } from "../spec.ts";
import { differsInLateness, failuresIn, isSameFailure, isTimeout } from "../triage/classify.ts";
import {
  confirm,
  confirmationSeconds,
  hasLasted,
  waitAhead,
  type Finding,
} from "../triage/confirm.ts";
import { abortAfter, withGrace } from "../triage/deadline.ts";
import { mildLatency, peakRate, toMild } from "../triage/mild.ts";
import { withName } from "../triage/naming.ts";
import {
  FULL_RECOVERY_SECONDS,
  QUICK_RECOVERY_SECONDS,
  withoutShortcut,
} from "../triage/recovery.ts";
import { rerunInRealTime, type RealTimeResult, type RerunContext } from "../triage/rerun.ts";
import { isAboutConvergence, mustOutlastWait, suspectsIn } from "../triage/suspects.ts";
import { waitLonger } from "../triage/wait.ts";
import { type Failure } from "../workloads/failure.ts";
import { findMinimal, type Measured, type Minimal, type NoMinimal } from "./search.ts";

export interface FailedRun {
  readonly spec: RunSpec;
  readonly history: readonly Operation[];
  /**
   * The failures of the run. The shrinker uses only the failures of the same kind as the first one.
   * The minimal run must reproduce at least one failure of that kind.
   */
  readonly failures: readonly Failure[];
}

export interface ShrinkOptions {
  readonly pool: Pool;
  /** The user's own test, if the failed run was derived from one. */
  readonly base?: RunSpec;
  readonly maxRate?: RerunContext["maxRate"];
  readonly jobs?: RerunContext["jobs"];
  /** The time budget. */
  readonly seconds: number;
  /** Stops the search. The result is the smallest run so far that triage accepts. */
  readonly signal: AbortSignal;
  /** Receives a status, such as "2 operations left (40 runs, 3 s)", whenever a run starts. */
  readonly progress: (text: string) => void;
  /** Receives a sentence that says why the search falls back to real time. */
  readonly onFallback?: (line: string) => void;
}

export interface Shrunk {
  readonly plan: Plan;
  /** A recorded run of the plan, in which the failure occurred. */
  readonly trial: Trial;
  readonly failure: Failure;
  /** The plan was rerun `rerunCount` times with different seeds, and failed `failedCount` times. */
  readonly failedCount: number;
  readonly rerunCount: number;
  /** True if those reruns show that the plan does not always fail. */
  readonly isFlaky: boolean;
  readonly originalOperationCount: number;
  /**
   * Whether a failure that was found in virtual time also occurred in real time. Undefined if no
   * real-time replay was completed.
   */
  readonly realTime: RealTimeResult | undefined;
  /** "dismissed" if a replay would not count even the original run's failure. */
  readonly status: Finding["status"] | "dismissed";
  /** True if the search tried virtual time first, but found the failure only in real time. */
  readonly needsRealTime: boolean;
  /** A short name for the failure, such as "lost update". */
  readonly title: string;
  /** How much smaller the run became, such as "shrunk from 212 operations to 2, on 1 node, …". */
  readonly summary: string;
  /** The cause of the failure, or an empty string if the recorded messages do not prove a cause. */
  readonly cause: string;
  /** The full explanation: the steps of the run, the cause, and how reproducible the failure is. */
  readonly paragraphs: readonly string[];
}

export interface NotShrunk {
  readonly reason: NoMinimal | "interrupted";
  /** An explanation for the user. */
  readonly text: string;
}

type Judged = Minimal<Trial, Shrunk["status"]>;

export function shrink(run: FailedRun, options: ShrinkOptions): Promise<Shrunk | NotShrunk> {
  return new Shrinker(run, options).shrink();
}

// The following deadlines are fractions of the time budget.

/** All runs stop here. The rest of the budget is left for storing the result. */
const END_FRACTION = 0.95;
/** If no run has failed in virtual time by this point, the search falls back to real time. */
const VIRTUAL_START_FRACTION = 0.4;
/**
 * The search stops trying smaller plans at this point, or sooner if triage will need the time. There
 * is one deadline for a search in virtual time and one for a search in real time.
 */
const VIRTUAL_REDUCE_FRACTION = 0.75;
const REAL_REDUCE_FRACTION = 0.65;
const MIN_REDUCE_FRACTION = 0.25;

/** An interrupted search in virtual time gets this long to confirm its smallest plan. */
const GRACE_MS = 5000;

class Shrinker {
  readonly #run: FailedRun;
  readonly #options: ShrinkOptions;
  /** The plan of the original run. */
  readonly #recorded: Plan;
  readonly #fullRecoverySeconds: number;
  readonly #startMs = performance.now();
  readonly #context: RerunContext;
  /** Whether triage has dismissed the failure of the whole run, and whether it is shrunk anyway. */
  #slowness: "unseen" | "seen" | "accepted" = "unseen";
  /** True once the silence of the whole run has turned out not to be a hang. */
  #hasRecovered = false;
  #runCount = 0;
  #fewestOperations: number;

  constructor(run: FailedRun, options: ShrinkOptions) {
    const [first] = run.failures;
    const failures = run.failures.filter(
      (other) => other.kind === first?.kind && !differsInLateness(first, other),
    );
    this.#run = { ...run, failures };
    this.#options = options;
    this.#recorded = planFromHistory(run.history, run.spec);
    this.#fullRecoverySeconds = Math.max(run.spec.recoverySeconds, FULL_RECOVERY_SECONDS);
    this.#fewestOperations = this.#recorded.operations.length;
    const { pool, base = run.spec, maxRate = Infinity, jobs } = options;
    // A plan repeats the bursts of a random load, which exceed its mean rate.
    const peak = peakRate({ rate: 0, scenario: toScenario(this.#recorded) });
    const limit = run.spec.rate > 0 ? Math.max(peak, Math.min(maxRate, base.rate)) : maxRate;
    this.#context = { pool, base, maxRate: limit, jobs, signal: this.#deadline(END_FRACTION) };
  }

  async shrink(): Promise<Shrunk | NotShrunk> {
    const { pool, onFallback } = this.#options;
    // A search that finds nothing in virtual time can fall back to real time. That cannot help if
    // the original run used virtual time, because the failure then does not depend on real time.
    const canFallBack =
      pool.clock === "virtual" && pool.hasRealTime && this.#run.spec.clock === "real";
    const found = await this.#search(pool.clock === "real", canFallBack);
    if (typeof found === "object") return this.#toShrunk(found, false);
    if (found === "slow" || !canFallBack || this.#context.signal.aborted) {
      return this.#fallBackToOriginal(found);
    }
    // A pool that has itself switched to real time has already told the user why.
    if (pool.clock === "virtual") {
      onFallback?.(`${FALLBACK_TEXTS[found]}, so the search continues in real time.`);
    }
    const real = await this.#search(true, false);
    return typeof real === "object" ? this.#toShrunk(real, true) : this.#fallBackToOriginal(real);
  }

  /** Prefers a run that a replay would report. Failing that, a node that is merely slow will do. */
  async #search(isRealTime: boolean, canFallBack: boolean): Promise<Judged | NoMinimal> {
    const found = await this.#findMinimal(isRealTime, canFallBack);
    if (found !== "not-reproduced" || this.#slowness !== "seen") return found;
    this.#slowness = "accepted";
    return this.#findMinimal(isRealTime, canFallBack);
  }

  #findMinimal(isRealTime: boolean, canFallBack: boolean): Promise<Judged | NoMinimal> {
    const { pool, seconds } = this.#options;
    const { spec, history, failures } = this.#run;
    const signal = isRealTime
      ? this.#context.signal
      : this.#deadline(END_FRACTION, withGrace(this.#options.signal, GRACE_MS));
    const context = { ...this.#context, signal };
    const maxFraction = isRealTime ? REAL_REDUCE_FRACTION : VIRTUAL_REDUCE_FRACTION;
    const toSighting = ({ plan, run, failure }: FailedAttempt<Trial>) => {
      const full = withOptions(plan, { recoverySeconds: this.#fullRecoverySeconds });
      return { trial: { ...run, spec: toSpec(full, run.spec) }, failure };
    };
    return findMinimal({
      recorded: this.#recorded,
      isResized: spec.nodes.length < context.base.nodes.length,
      failures,
      calls: pairCalls(history, spec.nodes, spec.concurrency),
      mayBeSlow: failures.some((failure) => isAboutConvergence(failure, history)),
      fullRecoverySeconds: this.#fullRecoverySeconds,
      isVirtual: () => !isRealTime && pool.clock === "virtual",
      capacity: () => (isRealTime ? Math.max(pool.capacity, REAL_TIME_CAPACITY) : pool.capacity),
      jobs: context.jobs,
      startDeadline: this.#deadline(canFallBack ? VIRTUAL_START_FRACTION : maxFraction),
      reduceDeadline: (found) => {
        const needed = found === undefined ? 0 : confirmationSeconds(toSighting(found), context);
        const spare = Math.max(MIN_REDUCE_FRACTION, END_FRACTION - needed / seconds);
        return this.#deadline(Math.min(maxFraction, spare));
      },
      signal,
      restrict: (plan) => this.#restrict(plan),
      attempt: (plan, stop) => this.#attempt(plan, stop, isRealTime),
      waitAhead: (found, stop) => waitAhead(toSighting(found), { ...context, signal: stop }),
      judge: async (measured) => {
        const run = withoutShortcut(measured.shown.run, this.#fullRecoverySeconds);
        return run && this.#judge({ ...measured, shown: { ...measured.shown, run } }, context);
      },
    });
  }

  /** A timeout must not be kept by adding latency or, unless it has to outlast a wait, clients. */
  #restrict(plan: Plan): Plan {
    const { failures, spec } = this.#run;
    if (!failures.every(isTimeout)) return plan;
    const calm = withOptions(plan, mildLatency(plan.options, spec));
    const isMere = failures.every(
      (failure) => !mustOutlastWait(failure) && failure.type !== "endless-loop",
    );
    return isMere ? toMild(calm, this.#context.base) : calm;
  }

  async #attempt(
    plan: Plan,
    signal: AbortSignal,
    isRealTime: boolean,
  ): Promise<Attempt<Trial> | undefined> {
    const { pool, progress } = this.#options;
    const onStart = (): void => {
      this.#runCount++;
      progress(
        `${pluralize(this.#fewestOperations, "operation")} left (${this.#describeEffort()})`,
      );
    };
    const trial = await pool.run(toSpec(plan, this.#run.spec), signal, { isRealTime, onStart });
    if (trial === undefined) return undefined;
    const failures = await this.#lasting(trial, plan, signal);
    if (failures === undefined) return undefined;
    if (failures.length > 0) {
      this.#fewestOperations = Math.min(this.#fewestOperations, plan.operations.length);
    }
    return { plan, run: trial, failures };
  }

  /**
   * Skips the trial's suspects up to the first that counts, because a cut can turn a hang into a
   * passing silence. In real time, checking each one takes too long. Undefined if `signal` aborts.
   */
  async #lasting(
    trial: Trial,
    plan: Plan,
    signal: AbortSignal,
  ): Promise<readonly Failure[] | undefined> {
    const failures = this.#failuresIn(trial, plan);
    if (trial.spec.clock === "real" || this.#slowness === "accepted") return failures;
    let haveAllRecovered = failures.length > 0;
    for (const [index, failure] of failures.entries()) {
      if (!mustOutlastWait(failure)) return failures.slice(index);
      const context = { ...this.#context, signal };
      const wait = await waitLonger({ trial, failure }, context, { isRealTime: false });
      if (signal.aborted) return undefined;
      if (wait === "persisted") return failures.slice(index);
      haveAllRecovered &&= wait === "recovered";
    }
    this.#hasRecovered ||= haveAllRecovered && this.#isWhole(plan);
    return [];
  }

  /** The trial's suspects that match a failure of the original run. */
  #failuresIn(trial: Trial, plan: Plan): readonly Failure[] {
    const { base, maxRate } = this.#context;
    // A smaller run may end before a late reply, which would make a slow final read a hang.
    const isWanted = (failure: Failure): boolean =>
      this.#run.failures.some(
        (original) => isSameFailure(original, failure) && !differsInLateness(original, failure),
      );
    const seen = failuresIn(trial).filter(isWanted);
    if (seen.length === 0 || this.#slowness === "accepted") return seen;
    const suspects = suspectsIn(trial, base, maxRate).filter(isWanted);
    // The fuzzer shrinks only what triage has accepted.
    if (suspects.length === 0 && this.#isWhole(plan) && this.#options.base === undefined) {
      if (seen.some(({ silence }) => silence !== undefined)) this.#hasRecovered = true;
      else this.#slowness = "seen";
    }
    return suspects;
  }

  #isWhole({ operations, options }: Plan): boolean {
    const whole = this.#recorded;
    return operations.length === whole.operations.length && options.nodes === whole.options.nodes;
  }

  /** Asks triage about the run that would be shown and saved, as a replay of it would. */
  async #judge(measured: Measured<Trial>, context: RerunContext): Promise<Judged | undefined> {
    if (this.#slowness === "accepted") return { ...measured, status: "dismissed" };
    const { shown, rerunCount, failedCount, wait } = measured;
    const { run: trial, failure, plan } = shown;
    // If any rerun failed, the run that is shown is one of them.
    const rate = rerunCount < 2 ? undefined : Math.max(0, failedCount - 1) / (rerunCount - 1);
    const result = await confirm({ runNumber: 1, trial, failure }, context, { rate, wait });
    this.#hasRecovered ||= this.#isWhole(plan) && wait === "recovered" && isTimeout(failure);
    return typeof result === "string" ? undefined : { ...measured, status: result.status };
  }

  async #toShrunk(judged: Judged, needsRealTime: boolean): Promise<Shrunk> {
    const { failedCount, rerunCount, status } = judged;
    const explained = explain(judged);
    const { shown, cause, setting, paragraphs } = explained;
    const { plan, failure } = shown;
    const { title, trial } = withName({ status, failure }, explained.title, shown.run);
    const realTime = await rerunInRealTime(
      { trial, failure },
      this.#context,
      hasLasted(status, failure),
    );
    const originalOperationCount = this.#recorded.operations.length;
    // The reruns overlap, which hides a storm in real time.
    const isHidden = failure.type === "overload" && trial.spec.clock === "real";
    const isFlaky = failedCount < rerunCount && !isHidden;
    const reliability = [
      isFlaky && describeFailureRate(judged),
      realTime && REAL_TIME_TEXTS[realTime],
    ];
    return {
      plan,
      trial,
      failure,
      failedCount,
      rerunCount,
      isFlaky,
      originalOperationCount,
      realTime,
      status,
      needsRealTime,
      title,
      summary: describeSize(originalOperationCount, plan, setting),
      cause,
      paragraphs: [...paragraphs, reliability.filter(Boolean).join(" ")].filter(Boolean),
    };
  }

  async #fallBackToOriginal(result: NoMinimal): Promise<Shrunk | NotShrunk> {
    const { signal, seconds, base, pool } = this.#options;
    const { spec } = this.#run;
    const reason = result === "out-of-time" && signal.aborted ? "interrupted" : result;
    const giveUp = (why: string): NotShrunk => {
      const text = `No smaller run failed in the same way (${this.#describeEffort()}). ${why}`;
      return { reason, text };
    };
    if (reason === "interrupted") return giveUp("The search was interrupted.");
    if (reason === "out-of-time") {
      return giveUp(`Use --time ${Math.ceil(5 * seconds)} for a longer search.`);
    }
    if (reason === "slow") {
      return giveUp(`Runs failed only with a recovery period under ${FULL_RECOVERY_SECONDS} s.`);
    }
    if (this.#hasRecovered) {
      return giveUp("Requests timed out, but the nodes replied again later.");
    }
    // The fuzzer has the trial of its original run, and has confirmed it.
    if (base !== undefined) return giveUp("");
    // A plan repeats a run exactly only if that run had no random load.
    const run = await pool.run(spec, this.#context.signal, { isRealTime: spec.clock === "real" });
    if (run === undefined) return giveUp("No time was left to repeat the original run.");
    const plan = this.#recorded;
    const recurred = this.#failuresIn(run, plan);
    const [failure] = recurred;
    if (failure === undefined) {
      const difference = canIsolate(spec.node) ? ` ${FRESH_DIRECTORIES}` : "";
      return giveUp(`Even the original run did not fail again.${difference}`);
    }
    const shown = { plan, run, failure, failures: recurred };
    const evidence = { shown, rerunCount: 1, failedCount: 1, probes: [], isDeterministic: false };
    const judged = await this.#judge({ ...evidence, wait: undefined }, this.#context);
    if (judged !== undefined) return this.#toShrunk(judged, false);
    return giveUp("The original run failed again, but further reruns did not confirm the failure.");
  }

  #deadline(fraction: number, signal: AbortSignal = this.#options.signal): AbortSignal {
    const { seconds } = this.#options;
    const remainingMs = this.#startMs + seconds * 1000 * fraction - performance.now();
    return abortAfter(remainingMs, signal);
  }

  #describeEffort(): string {
    const elapsedSeconds = Math.ceil((performance.now() - this.#startMs) / 1000);
    return `${pluralize(this.#runCount, "run")}, ${elapsedSeconds} s`;
  }
}

/**
 * A real-time search attempts at least this many runs at once. In virtual time the pool allows only
 * one run per core, but real-time runs mostly sleep, so a core can handle many of them.
 */
const REAL_TIME_CAPACITY = 16;

const FRESH_DIRECTORIES =
  "Unlike the test, each rerun had a fresh working directory, which matters if the node keeps files.";

const FALLBACK_TEXTS = {
  "not-reproduced": "No failure was confirmed in virtual time",
  "out-of-time": "No failure has been confirmed in virtual time so far",
} as const;

export const REAL_TIME_TEXTS: Readonly<Record<RealTimeResult, string>> = {
  reproduced: "Found in virtual time, and reproduced in real time.",
  "seen-early":
    "Found in virtual time. A real-time run had the same symptom after a recovery period of only " +
    `${QUICK_RECOVERY_SECONDS} s. The full period was not tried there.`,
  "not-reproduced": "Found in virtual time. The failure did not reproduce in real time.",
};

function describeSize(originalCount: number, { operations }: Plan, setting: string): string {
  return operations.length < originalCount
    ? `shrunk from ${pluralize(originalCount, "operation")} to ${operations.length}, ${setting}`
    : `${pluralize(operations.length, "operation")} ${setting}`;
}

function describeFailureRate({ failedCount, rerunCount }: Judged): string {
  if (rerunCount < 2) return "";
  if (failedCount === 0)
    return `The failure did not recur in ${rerunCount} runs with different seeds.`;
  return `The failure is flaky: it occurred in ${failedCount} of ${rerunCount} runs with different seeds.`;
}
