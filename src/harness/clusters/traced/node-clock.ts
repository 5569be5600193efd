/**
 * The time that one node sees. The node runs in turns, and each turn is one event scheduled on the
 * test's clock. The node's clock catches up with the test's clock at the start of a turn, and may
 * run slightly ahead during the turn.
 */

/**
 * CLOCK_REALTIME at the start of every test: 2026-01-01T00:00:00Z. File times are real, so this date
 * must be in the past. Otherwise new files would look old, and Go, for one, would delete them from
 * its build cache.
 */
export const REALTIME_ORIGIN_SECONDS = 1_767_225_600;

/** CLOCK_MONOTONIC, and every other clock that is not a wall clock, at the start of every test. */
export const MONOTONIC_ORIGIN_SECONDS = 1000;

/**
 * The smallest amount by which the clock advances. Each process has its own copy of the time, and
 * advances that copy slightly on every read (see vdso.ts). The tracer regularly overwrites the copy
 * with this clock's time. Between two such updates, the reads advance the copy by less than this
 * amount in total, so an update never moves the copy backwards.
 */
export const MIN_STEP_NS = 1000;

/** By default, Linux may extend a sleep by up to this much. */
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

  /** Given a deadline from `deadlineAfter`, returns how much of the original timeout is left. */
  remainingTimeout(deadlineNs: number): number {
    return Math.max(0, deadlineNs - TIMER_SLACK_NS - this.#nowNs);
  }
}
