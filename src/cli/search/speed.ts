/** Detects nodes for which virtual time is slower than real time with many clusters at once. */

/** Real time sustains at least this many clusters per core, because nodes mostly sleep. */
const REAL_TIME_RUNS_PER_CORE = 4;

/** The wall-clock time that runs must have taken in total before their speed is trusted. */
const MIN_SAMPLE_MS = 8000;

export class SpeedMeter {
  #virtualMs = 0;
  #wallMs = 0;
  /** The virtual time that real time would have covered in `#wallMs`. */
  #breakEvenMs = 0;

  /**
   * Records a finished run. `runsPerCore` is the demand at the time, waiting runs included: real time
   * could have run those at once.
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

/** Watches a single run, and calls `onLag` if its virtual clock falls too far behind the wall clock. */
export class LagMonitor implements Disposable {
  readonly #maxLagMs: number | undefined;
  readonly #onLag: () => void;
  /** The wall clock minus the virtual clock at the first report. Startup is slow on either clock. */
  #offsetMs: number | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** Without `maxLagMs`, any lag is tolerated. */
  constructor(maxLagMs: number | undefined, onLag: () => void) {
    this.#maxLagMs = maxLagMs;
    this.#onLag = onLag;
  }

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
