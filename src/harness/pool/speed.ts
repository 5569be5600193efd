/**
 * Decides when real time would be faster than virtual time, by comparing the progress of the two
 * clocks. A virtual run skips all waiting, but occupies a whole core. A real run advances by one
 * second per second, but several can share a core.
 *
 * Virtual progress is measured against CPU time instead of the wall clock, so that other programs
 * on a busy machine do not make a node look slow.
 */

/** What a virtual run has done since its previous report. */
export interface Progress {
  readonly virtualMs: number;
  /** The CPU time that eddy and the nodes used. */
  readonly cpuMs: number;
}

/** Real time sustains at least this many clusters per core, because nodes mostly sleep. */
const REAL_TIME_RUNS_PER_CORE = 4;

/** Virtual time is abandoned once each core has lost this much time. */
const MAX_LOSS_MS = 4000;

/** Limits how long the fast runs at the start of a search can make up for slow ones later. */
const MAX_GAIN_MS = 20_000;

export class ClockRace {
  /** The time per core that real time would have saved so far. Negative if virtual time is ahead. */
  #lossMs = 0;

  /** `runCount` is the number of runs that real time could be advancing at once on `cores`. */
  record({ virtualMs, cpuMs }: Progress, runCount: number, cores: number): void {
    const runsPerCore = Math.max(1, Math.min(runCount / cores, REAL_TIME_RUNS_PER_CORE));
    const realMs = virtualMs / runsPerCore;
    const busyCores = Math.max(1, Math.min(runCount, cores));
    this.#lossMs = Math.max(-MAX_GAIN_MS, this.#lossMs + (cpuMs - realMs) / busyCores);
  }

  get isRealTimeFaster(): boolean {
    return this.#lossMs >= MAX_LOSS_MS;
  }
}
