/**
 * A deterministic timer queue. The caller supplies the time, and timers with the same deadline fire
 * in the order in which they were set.
 */

import { type Scheduled, TimeQueue } from "./time-queue.ts";

export interface Timer {
  /** Cancels the timer. Does nothing if it is no longer pending. */
  cancel(): void;
}

export class Timers {
  readonly #queue = new TimeQueue<Entry>();
  #sequence = 0;

  /** The earliest deadline in milliseconds, or Infinity if no timer is pending. */
  get next(): number {
    return this.#queue.first?.timeMs ?? Infinity;
  }

  get size(): number {
    return this.#queue.size;
  }

  /** Schedules `callback` for `timeMs`. If `periodMs` is not 0, the timer then repeats. */
  set(timeMs: number, periodMs: number, callback: () => void): Timer {
    const entry: Entry = {
      timeMs,
      sequence: this.#sequence++,
      index: 0,
      periodMs,
      callback,
      cancel: () => this.#queue.remove(entry),
    };
    this.#queue.add(entry);
    return entry;
  }

  /**
   * Fires the timers that are due at `nowMs`. If a callback sets a new timer, that timer waits for
   * the next call to `run`, even if its deadline has passed. The loop therefore always terminates.
   */
  run(nowMs: number, onError: (error: unknown) => void): void {
    const sequenceLimit = this.#sequence;
    while (this.next <= nowMs && (this.#queue.first?.sequence ?? sequenceLimit) < sequenceLimit) {
      try {
        this.runNext(nowMs);
      } catch (error) {
        onError(error);
      }
    }
  }

  /**
   * Fires the earliest timer, whether or not it is due. A periodic timer is rescheduled, skipping
   * any periods that it has missed.
   */
  runNext(nowMs: number): void {
    const entry = this.#queue.take();
    if (entry !== undefined && entry.periodMs > 0) {
      const next = entry.timeMs + entry.periodMs;
      entry.timeMs = next > nowMs ? next : nowMs + entry.periodMs;
      entry.sequence = this.#sequence++;
      this.#queue.add(entry);
    }
    entry?.callback();
  }
}

interface Entry extends Timer, Scheduled {
  readonly periodMs: number;
  readonly callback: () => void;
}
