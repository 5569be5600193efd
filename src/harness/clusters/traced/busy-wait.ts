/**
 * Slows down busy-wait loops. Computation takes no virtual time, so without a delay, a thread that
 * keeps polling or reading the clock would stop the clock from advancing. That thread would also
 * starve any thread that it is waiting for.
 */

import { MIN_STEP_NS } from "./node-clock.ts";

/**
 * The number of consecutive unsuccessful polls that are not delayed. It is normal for an event
 * loop, or the fast path of a lock, to poll a few times.
 */
const FREE_POLLS = 16;

const POLLS_PER_DOUBLING = 2;

/**
 * A loop that reads the clock may be waiting, or may be working through a large table. Its delay
 * therefore grows so slowly that a million reads cost about as much as on a real machine.
 */
const CLOCK_BATCHES_PER_DOUBLING = 2048;

/**
 * The longest delay. It bounds how late a busy-waiting thread notices the event that it is waiting
 * for.
 */
const MAX_DELAY_NS = 1e6;

/** Counts what one thread has done since it last blocked or found input. */
export class BusyWait {
  #polls = 0;
  #clockBatches = 0;

  /** Counts a call that found nothing to do, and returns how long to delay the thread. */
  nextPollDelayNs(): number {
    const excess = ++this.#polls - FREE_POLLS;
    return excess <= 0 ? 0 : backoffNs(excess / POLLS_PER_DOUBLING);
  }

  /** Counts a batch of clock reads (see vdso.ts), and returns how long the batch takes. */
  nextClockDelayNs(): number {
    return backoffNs(++this.#clockBatches / CLOCK_BATCHES_PER_DOUBLING);
  }

  /** Call when the thread blocks or finds input. */
  reset(): void {
    this.#polls = 0;
    this.#clockBatches = 0;
  }
}

function backoffNs(doublings: number): number {
  return Math.min(MAX_DELAY_NS, MIN_STEP_NS * 2 ** Math.floor(doublings));
}
