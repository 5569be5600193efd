/** The time that one node sees. It follows the test's clock, and may run up to a turn ahead of it. */

/** CLOCK_REALTIME at the start of every test: 2027-01-15T08:00:00Z. */
export const REALTIME_ORIGIN_SECONDS = 1_800_000_000;

/** Every other clock at the start of every test. */
export const MONOTONIC_ORIGIN_SECONDS = 1000;

/**
 * The smallest step. Between steps, a process advances its own copy of the time by less than this (see
 * vdso.ts), so overwriting that copy never moves it backwards.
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

  /** When a wait with this timeout ends. A zero timeout does not wait. */
  deadlineAfter(timeoutNs: number): number {
    return timeoutNs === 0 ? this.#nowNs : this.#nowNs + timeoutNs + TIMER_SLACK_NS;
  }

  /** The unexpired part of the timeout that was passed to `deadlineAfter`. */
  remainingTimeout(deadlineNs: number): number {
    return Math.max(0, deadlineNs - TIMER_SLACK_NS - this.#nowNs);
  }
}
