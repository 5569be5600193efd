/** Shrinks a failed run within a time budget, for `eddy shrink`, `eddy fuzz` and `eddy play`. */

import {
  describeException,
  explain,
  failuresIn,
  findMinimal,
  FULL_RECOVERY_SECONDS,
  isSameFailure,
  isTimeout,
  planFromHistory,
  pluralize,
  SHORT_RECOVERY_SECONDS,
  withOptions,
  type Attempt,
  type CheckedRun,
  type Failure,
  type Minimal,
  type NoMinimal,
  type Plan,
} from "../../tester/tester.ts";
import { ExitCode } from "../exit.ts";
import { type Pool, type Trial } from "../search/pool.ts";
import { type TestCommand } from "../test/settings.ts";
import { planCommand } from "./plan-command.ts";
import { trialExitCode, makeReproduction } from "./reproduce.ts";

export interface FailedRun {
  readonly command: TestCommand;
  readonly checked: Pick<CheckedRun, "history">;
  /** The minimal run must have a failure like one of these, and of the same kind as the first. */
  readonly failures: readonly Failure[];
}

export interface ShrinkOptions {
  readonly pool: Pool;
  readonly seconds: number;
  /** Stops the search. The smallest failing run so far is the result. */
  readonly signal: AbortSignal;
  /** Receives a status line whenever a run starts. */
  readonly progress: (text: string) => void;
  /** Receives a sentence that says why the search falls back to real time. */
  readonly onFallback?: (line: string) => void;
}

export interface Shrunk {
  readonly plan: Plan;
  readonly trial: Trial;
  readonly failure: Failure;
  /** The test that reproduces the failure. */
  readonly command: TestCommand;
  /** Its arguments, starting with "test", and with `--test-count` if the failure is flaky. */
  readonly reproduceArgs: readonly string[];
  /** How often the plan failed when it was run with several seeds. */
  readonly failedCount: number;
  readonly tryCount: number;
  readonly originalOperationCount: number;
  /** The result of replaying a run from virtual time. Undefined if there was no replay. */
  readonly realTime: "reproduced" | "not-reproduced" | undefined;
  /** True if the search tried virtual time first, but found the failure only in real time. */
  readonly needsRealTime: boolean;
  /** "lost update" */
  readonly title: string;
  /** "shrunk from 212 operations to 2" */
  readonly summary: string;
  /** The cause of the failure. Empty unless the messages prove one. */
  readonly cause: string;
  /** The explanation below the headline: the steps, the cause, and how reproducible the failure is. */
  readonly paragraphs: readonly string[];
}

export interface NotShrunk {
  readonly reason: NoMinimal | "interrupted";
  readonly text: string;
}

export function shrinkRun(run: FailedRun, options: ShrinkOptions): Promise<Shrunk | NotShrunk> {
  return new Shrinker(run, options).shrink();
}

/** Deadlines, as fractions of the time budget. The rest is left for storing the result. */
const END_FRACTION = 0.95;
const VIRTUAL_START_FRACTION = 0.4;
const VIRTUAL_REDUCE_FRACTION = 0.75;
const REAL_REDUCE_FRACTION = 0.65;

const REPLAY_COUNT = 4;

class Shrinker {
  readonly #run: FailedRun;
  readonly #options: ShrinkOptions;
  readonly #recorded: Plan;
  readonly #startMs = performance.now();
  readonly #end: AbortSignal;
  #runCount = 0;
  #fewestOperations: number;

  constructor(run: FailedRun, options: ShrinkOptions) {
    const failures = run.failures.filter(({ kind }) => kind === run.failures[0]?.kind);
    this.#run = { ...run, failures };
    this.#options = options;
    this.#recorded = planFromHistory(run.checked.history, run.command);
    this.#fewestOperations = this.#recorded.operations.length;
    this.#end = this.#deadline(END_FRACTION);
  }

  async shrink(): Promise<Shrunk | NotShrunk> {
    const { pool, onFallback } = this.#options;
    // If the original run failed in virtual time, falling back to real time cannot help.
    const canFallBack =
      pool.clock === "virtual" && pool.hasRealTime && !this.#run.command.isVirtual;
    const found = await this.#search(pool.clock === "real", canFallBack);
    if (typeof found === "object") {
      const realTime = await this.#replay(found);
      const isSpurious = realTime === "not-reproduced" && isTimeout(found.shown.failure);
      if (!isSpurious) return this.#shrunk(found, realTime, false);
      onFallback?.(
        "A timeout in virtual time did not recur, so the search continues in real time.",
      );
    } else if (found === "slow" || !canFallBack || this.#end.aborted) {
      return this.#notShrunk(found);
    } else if (pool.clock === "virtual") {
      // A pool that has switched to real time by itself has already said why.
      onFallback?.(`${FALLBACK_TEXTS[found]}, so the search continues in real time.`);
    }
    const real = await this.#search(true, false);
    return typeof real === "object" ? this.#shrunk(real, undefined, true) : this.#notShrunk(real);
  }

  #search(isRealTime: boolean, reservesRealTime: boolean): Promise<Minimal<Trial> | NoMinimal> {
    const { pool } = this.#options;
    const reduceDeadline = this.#deadline(
      isRealTime ? REAL_REDUCE_FRACTION : VIRTUAL_REDUCE_FRACTION,
    );
    return findMinimal({
      recorded: this.#recorded,
      failures: this.#run.failures,
      isVirtual: () => !isRealTime && pool.clock === "virtual",
      concurrency: () =>
        isRealTime ? Math.max(pool.concurrency, REAL_TIME_CONCURRENCY) : pool.concurrency,
      startDeadline: reservesRealTime ? this.#deadline(VIRTUAL_START_FRACTION) : reduceDeadline,
      reduceDeadline,
      signal: this.#end,
      attempt: (plan, signal) => this.#attempt(plan, signal, isRealTime),
    });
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
        `Shrinking: ${pluralize(this.#fewestOperations, "operation")} left (${this.#effort()})`,
      );
    };
    const trial = await pool.run(planCommand(this.#run.command, plan), signal, {
      isRealTime,
      onStart,
    });
    if (trial === undefined) return undefined;
    const failures = failuresIn(trial.checked, trial.outcome.violations).filter((failure) =>
      this.#run.failures.some((original) => isSameFailure(original, failure)),
    );
    if (failures.length > 0) {
      this.#fewestOperations = Math.min(this.#fewestOperations, plan.operations.length);
    }
    return { plan, run: trial, failures, isRejected: trialExitCode(trial) !== ExitCode.valid };
  }

  /** Replays a run from virtual time in real time. Returns undefined if it cannot, or time runs out. */
  async #replay({ shown, failedCount, tryCount }: Minimal<Trial>): Promise<Shrunk["realTime"]> {
    if (shown.run.clock === "real" || !this.#options.pool.hasRealTime) return undefined;
    const { seed } = shown.plan.options;
    // Virtual time has shown that the full recovery period does not help, so do not wait for it again.
    const plan =
      shown.failure.kind === "missing"
        ? withOptions(shown.plan, { recoverySeconds: SHORT_RECOVERY_SECONDS })
        : shown.plan;
    const reproduced = new AbortController();
    const signal = AbortSignal.any([this.#end, reproduced.signal]);
    const count = failedCount < tryCount ? 2 * REPLAY_COUNT : REPLAY_COUNT;
    const attempts = await Promise.all(
      Array.from({ length: count }, async (_, index) => {
        // Half of the replays use the seed that is known to fail.
        const replay = withOptions(plan, { seed: index % 2 === 0 ? seed : seed + index });
        const attempt = await this.#attempt(replay, signal, true);
        if (attempt !== undefined && attempt.failures.length > 0) reproduced.abort();
        return attempt;
      }),
    );
    if (reproduced.signal.aborted) return "reproduced";
    return attempts.includes(undefined) ? undefined : "not-reproduced";
  }

  #shrunk(minimal: Minimal<Trial>, realTime: Shrunk["realTime"], needsRealTime: boolean): Shrunk {
    const { failedCount, tryCount } = minimal;
    const { shown, title, cause, paragraphs } = explain(minimal);
    const { plan, run: trial, failure } = shown;
    const { command, args } = makeReproduction(minimal, shown);
    const originalOperationCount = this.#recorded.operations.length;
    const exceptions = trial.outcome.exceptions
      .slice(0, 1)
      .map((logged) => describeException(logged));
    const reliability = [describeFailureRate(minimal), realTime && REPLAY_TEXTS[realTime]];
    const size = `${plan.operations.length}, on ${pluralize(plan.options.nodes.length, "node")}`;
    return {
      plan,
      trial,
      failure,
      command,
      reproduceArgs: args,
      failedCount,
      tryCount,
      originalOperationCount,
      realTime,
      needsRealTime,
      title,
      summary: `shrunk from ${pluralize(originalOperationCount, "operation")} to ${size}`,
      cause,
      paragraphs: [...paragraphs, ...exceptions, reliability.filter(Boolean).join(" ")].filter(
        Boolean,
      ),
    };
  }

  #notShrunk(result: NoMinimal): NotShrunk {
    const { seconds, signal } = this.#options;
    const reason = result === "out-of-time" && signal.aborted ? "interrupted" : result;
    const advice = {
      slow:
        `Runs fail only when the recovery period is under ${FULL_RECOVERY_SECONDS} s, so the nodes ` +
        "may be slow rather than incorrect.",
      interrupted: "The search was interrupted.",
      "out-of-time": `Use --time ${Math.ceil(5 * seconds)} to search for longer.`,
      "not-reproduced": "The search covered tiny runs, parts of the original run, and all of it.",
    };
    return {
      reason,
      text: `No smaller run failed in the same way (${this.#effort()}). ${advice[reason]}`,
    };
  }

  #deadline(fraction: number): AbortSignal {
    const { seconds, signal } = this.#options;
    const remainingMs = this.#startMs + seconds * 1000 * fraction - performance.now();
    return AbortSignal.any([
      signal,
      AbortSignal.timeout(Math.max(0, Math.min(remainingMs, MAX_TIMEOUT_MS))),
    ]);
  }

  #effort(): string {
    const elapsedSeconds = Math.ceil((performance.now() - this.#startMs) / 1000);
    return `${pluralize(this.#runCount, "run")}, ${elapsedSeconds} s`;
  }
}

/** Real-time runs mostly sleep, so they can exceed the pool's virtual-time limit of one per core. */
const REAL_TIME_CONCURRENCY = 16;

const MAX_TIMEOUT_MS = 2 ** 31 - 1;

const FALLBACK_TEXTS = {
  "not-reproduced": "The failure does not occur in virtual time",
  "out-of-time": "No run has failed in virtual time so far",
} as const;

const REPLAY_TEXTS = {
  reproduced: "Found in virtual time, and reproduced in real time.",
  "not-reproduced":
    "Found in virtual time. It did not reproduce in real time, where this schedule is rare but possible.",
} as const;

function describeFailureRate({ failedCount, tryCount }: Minimal<Trial>): string {
  if (tryCount < 2) return "The search ended before the failure could be confirmed.";
  if (failedCount === 0)
    return `The failure is rare: it did not recur in ${tryCount} further runs.`;
  return failedCount < tryCount
    ? `The failure is flaky: it occurred in ${failedCount} of ${tryCount} runs.`
    : "";
}
