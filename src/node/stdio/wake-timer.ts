/** The single `setTimeout` behind all of a node's timers. */

/** The longest delay that `setTimeout` accepts. */
const MAX_DELAY_MS = 2 ** 31 - 1;

export class WakeTimer {
  readonly #onFire: () => void;
  #timeout: NodeJS.Timeout | undefined;
  /** The time at which the timer is due to fire, or Infinity if it is not set. */
  #armedForMs = Infinity;

  constructor(onFire: () => void) {
    this.#onFire = onFire;
  }

  /**
   * Makes sure that the timer fires no later than `timeMs`, on the clock of `performance.now()`.
   *
   * If the timer is already set for an earlier time, it is left as it is, which is cheaper than
   * replacing the timeout whenever a deadline is postponed. The timer can therefore fire early, so
   * `onFire` must check the time and call `fireBy` again if necessary.
   */
  fireBy(timeMs: number): void {
    if (timeMs >= this.#armedForMs) return;
    clearTimeout(this.#timeout);
    this.#armedForMs = timeMs;
    const delayMs = Math.max(0, Math.ceil(timeMs - performance.now()));
    this.#timeout = setTimeout(() => this.#fire(), Math.min(delayMs, MAX_DELAY_MS));
  }

  #fire(): void {
    this.#armedForMs = Infinity;
    this.#onFire();
  }
}
