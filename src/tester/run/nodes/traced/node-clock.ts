/**
 * The time that one node sees. The node runs in turns, each of which is one event on the test's
 * clock. Its own clock catches up with the test's at the start of a turn, and may run slightly
 * ahead during the turn.
 */

/** CLOCK_REALTIME at the start of every test: 2027-01-15T08:00:00Z. */
export const REALTIME_ORIGIN_SECONDS = 1_800_000_000;

/** The value of CLOCK_MONOTONIC, and of the remaining clocks, at the start of every test. */
export const MONOTONIC_ORIGIN_SECONDS = 1000;

/**
 * The smallest amount by which the clock advances. Each process has its own copy of the time, which
 * it advances slightly on every read (see vdso.ts). The copy gains less than one step in this way,
 * so it never moves backwards when the tracer overwrites it with a later time.
 */
export const MIN_STEP_NS = 1000;

/** Linux lets a sleep end this much late by default. */
const TIMER_SLACK_NS = 50_000;

export class NodeClock {
  #nowNs = 0;

  /** Whole nanoseconds since the start of the test. */
  get nowNs(): number {
    return this.#nowNs;
  }

  advanceTo(timeNs: number): void {
    if (timeNs > this.#nowNs) this.#nowNs = Math.max(Math.ceil(timeNs), this.#nowNs + MIN_STEP_NS);
  }

  advanceBy(durationNs: number): void {
    this.advanceTo(this.#nowNs + durationNs);
  }

  /**
   * Returns the time at which a wait with this timeout ends, including the timer slack. A zero
   * timeout ends at once.
   */
  deadlineAfter(timeoutNs: number): number {
    return timeoutNs === 0 ? this.#nowNs : this.#nowNs + timeoutNs + TIMER_SLACK_NS;
  }

  /** The unexpired part of the timeout that was passed to `deadlineAfter`. */
  remainingTimeout(deadlineNs: number): number {
    return Math.max(0, deadlineNs - TIMER_SLACK_NS - this.#nowNs);
  }
}
