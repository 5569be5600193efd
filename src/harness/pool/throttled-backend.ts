/**
 * Runs many tests at once in real time. Each core can host many clusters, because nodes sleep most
 * of the time. This backend measures the load, and admits further runs until the machine is busy.
 */

import { availableParallelism, cpus } from "node:os";
import { type Backend, type BackendContext } from "../clusters/backend.ts";
import { combineObservers, type RunObserver } from "../run/observer.ts";
import { type Outcome } from "../run/outcome.ts";
import { type TestOptions } from "../workloads/test-options.ts";
import { MAX_NODES, type PooledBackend } from "./pooled-backend.ts";

const CORES = availableParallelism();

/** High load never leaves room for fewer runs than this, so a search always makes progress. */
const MIN_RUNS = 2 * CORES;

/** The most runs that are admitted while the CPU is saturated but timers still fire on time. */
const MAX_SATURATED_RUNS = 8 * CORES;

const SAMPLE_INTERVAL_MS = 100;
const MAX_TIMER_LAG_MS = 25;
const MAX_CPU_UTILIZATION = 0.9;

export class ThrottledBackend implements PooledBackend {
  readonly capacity: number;
  readonly #backend: Backend;
  readonly #onRoom: () => void;
  readonly #gauge = new LoadGauge();
  readonly #sampler: NodeJS.Timeout;
  readonly #maxRuns: number;
  #runCount = 0;
  #nodeCount = 0;
  /** The number of clusters that are still starting, which is the CPU-heavy part of a run. */
  #startingCount = 0;

  /**
   * `jobs`, if given, is the maximum number of concurrent runs. `onRoom` is called whenever the
   * result of `hasRoomFor` may have become true.
   */
  constructor(backend: Backend, jobs: number | undefined, onRoom: () => void) {
    this.#backend = backend;
    this.#onRoom = onRoom;
    this.#maxRuns = jobs ?? Infinity;
    this.capacity = jobs ?? MAX_SATURATED_RUNS;
    this.#sampler = setInterval(() => {
      this.#gauge.sample();
      onRoom();
    }, SAMPLE_INTERVAL_MS).unref();
  }

  hasRoomFor({ nodes }: TestOptions): boolean {
    if (this.#runCount === 0) return true;
    if (this.#runCount >= this.#maxRuns || this.#startingCount >= CORES) return false;
    if (this.#nodeCount + nodes.length > MAX_NODES) return false;
    if (this.#runCount < MIN_RUNS) return true;
    if (this.#gauge.timerLagMs > MAX_TIMER_LAG_MS) return false;
    return this.#runCount < MAX_SATURATED_RUNS || this.#gauge.utilization < MAX_CPU_UTILIZATION;
  }

  async run(options: TestOptions, context: BackendContext): Promise<Outcome> {
    this.#runCount++;
    this.#nodeCount += options.nodes.length;
    this.#startingCount++;
    let isStarting = true;
    /** Called when the cluster has started and the workload begins, and again when the run ends. */
    const markStarted = (): void => {
      if (isStarting) this.#startingCount--;
      isStarting = false;
      // Spawning processes blocks the event loop. Wait briefly before starting the next run, so
      // that this run can send its first requests.
      setTimeout(this.#onRoom, 1);
    };
    const startup: RunObserver = {
      phase(phase) {
        if (phase === "load") markStarted();
      },
    };
    try {
      const observer = combineObservers(startup, context.observer ?? {});
      return await this.#backend.run(options, { ...context, observer });
    } finally {
      markStarted();
      this.#runCount--;
      this.#nodeCount -= options.nodes.length;
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#sampler);
  }
}

/** The weight of the latest sample in the moving averages. */
const SMOOTHING = 0.3;

/** Moving averages of the machine's CPU utilisation and of how late this process's timers fire. */
class LoadGauge {
  utilization = 0;
  timerLagMs = 0;
  #sampledAtMs = performance.now();
  #times = readCpuTimes();

  sample(): void {
    const nowMs = performance.now();
    const lagMs = Math.max(0, nowMs - this.#sampledAtMs - SAMPLE_INTERVAL_MS);
    this.timerLagMs += SMOOTHING * (lagMs - this.timerLagMs);
    this.#sampledAtMs = nowMs;

    const times = readCpuTimes();
    const total = times.total - this.#times.total;
    if (total <= 0) return;
    const utilization = 1 - (times.idle - this.#times.idle) / total;
    this.utilization += SMOOTHING * (utilization - this.utilization);
    this.#times = times;
  }
}

function readCpuTimes(): { readonly idle: number; readonly total: number } {
  let idle = 0;
  let total = 0;
  for (const { times } of cpus()) {
    idle += times.idle;
    total += times.idle + times.user + times.nice + times.sys + times.irq;
  }
  return { idle, total };
}
