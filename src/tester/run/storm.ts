/**
 * Detects a message storm: nodes that send to each other forever, the most common beginner's mistake.
 * The test is stopped early, while the journal is still small enough to inspect.
 */

import { type Clock } from "./time.ts";

/** Messages tolerated on top of the budget for a correct algorithm. */
export const STORM_MESSAGES = 10_000;

/** Rounds of flooding that the budget allows up front. */
const INITIAL_ROUNDS = 25;

/** The budget then grows by `ROUNDS_PER_REFILL` rounds at this interval, to allow periodic resends. */
const REFILL_INTERVAL_MS = 50;
const ROUNDS_PER_REFILL = 2;

/**
 * Returns a function to call for each server message; it returns true once the budget is exceeded.
 * `messagesPerRound` is the cost of one round of flooding, in which every node sends every value to
 * every neighbour.
 *
 * Refilling on a timer is deliberate. A storm starves the harness's timers, so the budget barely grows
 * during one, whereas unrelated load on the machine hardly delays the timer.
 */
export function makeStormDetector(
  clock: Clock,
  tolerance: number,
  messagesPerRound: () => number,
): () => boolean {
  let budget = tolerance;
  let isRefillPending = false;
  return () => {
    if (!isRefillPending) {
      isRefillPending = true;
      clock.at(clock.now() + REFILL_INTERVAL_MS, () => {
        isRefillPending = false;
        budget += ROUNDS_PER_REFILL * messagesPerRound();
      });
    }
    budget--;
    return budget + INITIAL_ROUNDS * messagesPerRound() < 0;
  };
}
