/**
 * Runs many tests of one node program concurrently, for `eddy fuzz`, `eddy shrink` and `eddy play`.
 * Each run is called a trial: it is recorded in memory and checked, but not stored.
 *
 * The pool prefers virtual time, and falls back to real time if virtual time fails or is slower.
 * Each of the two clocks has a lane, which executes runs on that clock and decides how many runs
 * the machine can sustain at once.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UsageError } from "../option-values.ts";
import { makeRunner, needsTracing, type Runner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { type Lane, VirtualTimeFailure } from "./lane.ts";
import { RealTimeLane } from "./real-time-lane.ts";
import { LagMonitor, SpeedMeter } from "./speed.ts";
import { toTrial, withClock, type ClockKind, type Trial } from "./trial.ts";
import { VirtualLane } from "./virtual-lane.ts";

export { withClock, type ClockKind, type LogLine, type Trial } from "./trial.ts";

export interface PoolOptions {
  /** Never use virtual time (`--real-time`). */
  readonly isRealTime?: boolean | undefined;
  /** Never use real time. If virtual time fails, the pool rejects instead of falling back. */
  readonly isVirtualOnly?: boolean | undefined;
  /** The maximum number of concurrent runs. By default, the pool adapts to the machine. */
  readonly jobs?: number | undefined;
  /** Called at most once, with a sentence that says why the pool has fallen back to real time. */
  readonly onFallback?: (line: string) => void;
}

export interface TrialOptions {
  /** Run in real time even if the pool uses virtual time. Ignored if `hasRealTime` is false. */
  readonly isRealTime?: boolean;
  /**
   * Make this an exclusive run, which only other exclusive runs can overlap. The pool first stops
   * all non-exclusive runs, and restarts them from the beginning when the last exclusive run ends.
   */
  readonly isExclusive?: boolean;
  /** Raise the limits on recorded events and log lines to those of a stored run's journal. */
  readonly isDetailed?: boolean;
  /**
   * Make the pool fall back to real time if this run's virtual clock lags this far behind the wall
   * clock.
   */
  readonly maxLagMs?: number;
  /** Called when the run starts, and again each time it is restarted. */
  readonly onStart?: () => void;
}

export interface Pool {
  /** The clock that the next run will use. It can change from virtual to real, but never back. */
  readonly clock: ClockKind;
  /** Roughly how many runs can execute at once. Any further runs wait in a queue. */
  readonly concurrency: number;
  /**
   * Whether the pool can use real time. False with `isVirtualOnly`. Also false if the node uses
   * eddy's library but its file is not executable, because real time starts nodes as processes.
   */
  readonly hasRealTime: boolean;
  /**
   * Runs a test of the pool's node. The pool chooses the clock, and ignores `command.isVirtual`. If
   * the run is aborted, the promise resolves with undefined once the nodes have stopped. The
   * promise rejects only if the harness fails.
   */
  run(
    command: TestCommand,
    signal: AbortSignal,
    options?: TrialOptions,
  ): Promise<Trial | undefined>;
  /** Aborts every run, and resolves when no process or temporary file is left. */
  close(): Promise<void>;
}

/**
 * Opens a pool for the node program that `command` specifies. Rejects with a UsageError if that
 * program cannot run on either clock.
 */
export async function openPool(command: TestCommand, options: PoolOptions = {}): Promise<Pool> {
  const pool = new TrialPool(options, await makeRealTimeRunner(command, options));
  try {
    if (!options.isRealTime) await pool.startVirtualTime(withClock(command, "virtual"));
    return pool;
  } catch (error) {
    await pool.close();
    throw error;
  }
}

/** Returns undefined if the node must not or cannot run in real time. */
async function makeRealTimeRunner(
  command: TestCommand,
  { isRealTime, isVirtualOnly }: PoolOptions,
): Promise<Runner | undefined> {
  if (isVirtualOnly) return undefined;
  try {
    return await makeRunner(withClock(command, "real"));
  } catch (error) {
    if (error instanceof UsageError && !isRealTime && !needsTracing(command)) return undefined;
    throw error;
  }
}

/** A run that has been submitted to the pool and has not finished. */
interface Job extends TrialOptions {
  /** Jobs start in order of ID. A preempted job keeps its ID, and thus its place in the queue. */
  readonly id: number;
  readonly command: TestCommand;
  readonly signal: AbortSignal;
  readonly result: PromiseWithResolvers<Trial | undefined>;
}

/**
 * One execution of a job. A job needs another attempt each time it is preempted, either by an
 * exclusive run or by the fallback to real time.
 */
interface Attempt {
  readonly job: Job;
  readonly clock: ClockKind;
  /** Stops the run. The job returns to the queue, unless `job.signal` has been aborted too. */
  readonly preemption: AbortController;
}

/**
 * The pool falls back to real time if a virtual run takes this much longer than the same run would
 * take in real time.
 */
const OVERRUN_MARGIN_MS = 10_000;

class TrialPool implements Pool {
  readonly #options: PoolOptions;
  readonly #real: RealTimeLane | undefined;
  readonly #speed = new SpeedMeter();
  /** Each running attempt, with a promise that resolves when it has cleaned up. */
  readonly #running = new Map<Attempt, Promise<void>>();
  #virtual: VirtualLane | undefined;
  #queue: Job[] = [];
  #clock: ClockKind = "real";
  #jobCount = 0;
  #isClosed = false;

  constructor(options: PoolOptions, realTimeRunner: Runner | undefined) {
    this.#options = options;
    this.#real =
      realTimeRunner && new RealTimeLane(realTimeRunner, options.jobs, () => this.#dispatch());
  }

  get clock(): ClockKind {
    return this.#clock;
  }

  get concurrency(): number {
    return this.#laneFor(this.#clock).concurrency;
  }

  get hasRealTime(): boolean {
    return this.#real !== undefined;
  }

  async startVirtualTime(command: TestCommand): Promise<void> {
    this.#virtual = new VirtualLane(command, this.#options.jobs);
    this.#clock = "virtual";
    try {
      await this.#virtual.prepare();
    } catch (error) {
      if (!(error instanceof VirtualTimeFailure)) throw error;
      if (!this.hasRealTime) throw new UsageError(error.message);
      this.#fallBack(`virtual time is unavailable: ${error.reason}`);
    }
  }

  async run(
    command: TestCommand,
    signal: AbortSignal,
    options: TrialOptions = {},
  ): Promise<Trial | undefined> {
    const job: Job = {
      ...options,
      id: this.#jobCount++,
      command,
      signal,
      result: Promise.withResolvers(),
    };
    const dispatch = (): void => this.#dispatch();
    signal.addEventListener("abort", dispatch);
    this.#queue.push(job);
    dispatch();
    try {
      return await job.result.promise;
    } finally {
      signal.removeEventListener("abort", dispatch);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#dispatch();
    for (const { preemption } of this.#running.keys()) preemption.abort();
    await Promise.all(this.#running.values());
    await Promise.all([this.#real?.close(), this.#virtual?.close()]);
  }

  /** Drops aborted jobs, then starts queued jobs in order while their lane has capacity. */
  #dispatch(): void {
    const isDropped = (job: Job): boolean => this.#isClosed || job.signal.aborted;
    for (const job of this.#queue.filter(isDropped)) job.result.resolve(undefined);
    this.#queue = this.#queue.filter((job) => !isDropped(job));

    const attempts = [...this.#running.keys()];
    const jobs = [...this.#queue, ...attempts.map(({ job }) => job)];
    const hasExclusiveJob = jobs.some((job) => job.isExclusive);
    if (hasExclusiveJob) {
      const others = attempts.filter(({ job }) => !job.isExclusive);
      for (const { preemption } of others) preemption.abort();
      if (others.length > 0) return;
    }

    const fullClocks = new Set<ClockKind>();
    for (const job of this.#queue) {
      if (this.#running.size >= (this.#options.jobs ?? Infinity)) return;
      if (hasExclusiveJob && !job.isExclusive) continue;
      const clock = job.isRealTime && this.hasRealTime ? "real" : this.#clock;
      if (!this.#laneFor(clock).hasRoomFor(job.command)) fullClocks.add(clock);
      if (!fullClocks.has(clock)) this.#start(job, clock);
    }
  }

  #start(job: Job, clock: ClockKind): void {
    this.#queue = this.#queue.filter((queued) => queued !== job);
    const attempt: Attempt = { job, clock, preemption: new AbortController() };
    const settle = (trial: Trial | undefined): void => {
      if (trial === undefined) this.#queue = [...this.#queue, job].toSorted((a, b) => a.id - b.id);
      else job.result.resolve(trial);
    };
    const done = this.#attempt(attempt)
      .then(settle, job.result.reject)
      .finally(() => {
        this.#running.delete(attempt);
        this.#dispatch();
      });
    this.#running.set(attempt, done);
    // Defer the callback. It might submit another run, which would re-enter `#dispatch`.
    if (job.onStart !== undefined) queueMicrotask(job.onStart);
  }

  /** Resolves with undefined if the run did not finish. */
  async #attempt({ job, clock, preemption }: Attempt): Promise<Trial | undefined> {
    const command = withClock(job.command, clock);
    using cleanup = new DisposableStack();
    const path = cleanup.adopt(mkdtempSync(join(tmpdir(), "eddy-trial-")), tryRemove);
    const abort = (): void => preemption.abort();
    job.signal.addEventListener("abort", abort);
    cleanup.defer(() => job.signal.removeEventListener("abort", abort));
    if (clock === "virtual") cleanup.adopt(this.#watchForOverrun(command), clearTimeout);
    const lag = cleanup.use(new LagMonitor(job.maxLagMs, () => this.#fallBack(TOO_SLOW)));

    const startMs = performance.now();
    try {
      const options = {
        directory: path,
        signal: preemption.signal,
        isDetailed: job.isDetailed,
        onProgress: clock === "virtual" ? (reachedMs: number) => lag.report(reachedMs) : undefined,
      };
      const recording = await this.#laneFor(clock).run(command, options);
      if (recording === undefined) return undefined;
      if (clock === "virtual") {
        this.#recordSpeed(recording.outcome.durationMs, performance.now() - startMs);
      }
      return toTrial(command, recording);
    } catch (error) {
      if (!(error instanceof VirtualTimeFailure && this.hasRealTime)) throw error;
      this.#fallBack(`virtual time failed: ${error.reason}`);
      return undefined;
    }
  }

  #watchForOverrun({ timeLimitSeconds, recoverySeconds }: TestCommand): NodeJS.Timeout {
    const limitMs = (timeLimitSeconds + recoverySeconds) * 1000 + OVERRUN_MARGIN_MS;
    return setTimeout(() => this.#fallBack(TOO_SLOW), Math.min(limitMs, MAX_TIMEOUT_MS));
  }

  #recordSpeed(virtualMs: number, wallMs: number): void {
    const jobs = [...this.#queue, ...this.#running.keys().map(({ job }) => job)];
    const demand = jobs.filter(({ isRealTime }) => !isRealTime).length;
    const runsAtOnce = Math.min(demand, this.#options.jobs ?? Infinity);
    this.#speed.record(virtualMs, wallMs, runsAtOnce / this.concurrency);
    if (this.#speed.isSlowerThanRealTime) this.#fallBack(TOO_SLOW);
  }

  /** Switches to real time permanently, and restarts the unfinished virtual runs. */
  #fallBack(reason: string): void {
    if (this.#clock === "real" || !this.hasRealTime) return;
    this.#clock = "real";
    for (const { clock, preemption } of this.#running.keys()) {
      if (clock === "virtual") preemption.abort();
    }
    this.#options.onFallback?.(`Running in real time, because ${reason.replace(/\.$/u, "")}.`);
  }

  #laneFor(clock: ClockKind): Lane {
    const lane = clock === "real" ? this.#real : this.#virtual;
    if (lane === undefined) throw new Error(`The pool cannot run in ${clock} time`);
    return lane;
  }
}

const TOO_SLOW = "virtual time is slower for this node";

/** The longest delay that `setTimeout` accepts. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

function tryRemove(directory: string): void {
  try {
    rmSync(directory, { recursive: true, force: true });
  } catch {
    // A leftover temporary directory is no reason to end a search. Windows cannot remove a file
    // that another program has open, and a node may have made a directory read-only.
  }
}
