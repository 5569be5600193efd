/**
 * Slows down busy-wait loops. Computation takes no virtual time, so a thread that polls or watches the
 * clock would otherwise never let time pass, and would starve the thread that it is waiting for.
 */

import { MIN_STEP_NS } from "../node-clock.ts";
import { type Thread } from "../tracee.ts";

/** Event loops and lock fast paths poll a few times as a matter of course. */
const FREE_POLLS = 16;

const POLLS_PER_DOUBLING = 2;

/** Bounds how late a busy-waiting thread notices what it was waiting for. */
const MAX_DELAY_NS = 1e6;

/**
 * Counts a call that found nothing to do, and returns how long to park the thread: zero at first, then
 * an exponential backoff. The count resets when the thread blocks or finds input.
 */
export function busyWaitDelayNs(thread: Thread): number {
  const excess = ++thread.idlePolls - FREE_POLLS;
  if (excess <= 0) return 0;
  return Math.min(MAX_DELAY_NS, MIN_STEP_NS * 2 ** Math.floor(excess / POLLS_PER_DOUBLING));
}
