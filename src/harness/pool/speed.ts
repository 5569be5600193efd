/**
 * Detects when real time would be faster than virtual time. A virtual-time run skips all waiting,
 * but occupies a whole core. In real time, several runs can share one core.
 */

/** Real time sustains at least this many clusters per core, because nodes mostly sleep. */
const REAL_TIME_RUNS_PER_CORE = 4;

/** The speed is not judged until the wall-clock times of the finished runs add up to this much. */
const MIN_SAMPLE_MS = 8000;

/** Compares the throughput of finished virtual runs with what real time would have achieved. */
export class SpeedMeter {
  #virtualMs = 0;
  #wallMs = 0;
  /** The total test duration that real-time runs would have covered on one core in `#wallMs`. */
  #breakEvenMs = 0;

  /**
   * Records a finished run. `runsPerCore` is the number of runs per core that were running or
   * queued when this run finished. Queued runs are included, because in real time they could have
   * been running already.
   */
  record(virtualMs: number, wallMs: number, runsPerCore: number): void {
    this.#virtualMs += virtualMs;
    this.#wallMs += wallMs;
    this.#breakEvenMs += wallMs * Math.max(1, Math.min(runsPerCore, REAL_TIME_RUNS_PER_CORE));
  }

  get isSlowerThanRealTime(): boolean {
    return this.#wallMs >= MIN_SAMPLE_MS && this.#virtualMs < this.#breakEvenMs;
  }
}

/** Watches one run, and calls `onLag` if its virtual clock falls too far behind the wall clock. */
export class LagMonitor implements Disposable {
  readonly #maxLagMs: number | undefined;
  readonly #onLag: () => void;
  /**
   * The wall clock minus the virtual clock at the first report. This initial lag is not counted,
   * because starting the nodes is slow on either clock.
   */
  #offsetMs: number | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** Without `maxLagMs`, any lag is tolerated. */
  constructor(maxLagMs: number | undefined, onLag: () => void) {
    this.#maxLagMs = maxLagMs;
    this.#onLag = onLag;
  }

  /**
   * Records the run's progress. `onLag` is called if the lag reaches `maxLagMs` before the next
   * report arrives.
   */
  report(virtualMs: number, wallMs: number = performance.now()): void {
    if (this.#maxLagMs === undefined) return;
    this.#offsetMs ??= wallMs - virtualMs;
    const lagMs = wallMs - virtualMs - this.#offsetMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#onLag, Math.max(0, this.#maxLagMs - lagMs));
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }
}
