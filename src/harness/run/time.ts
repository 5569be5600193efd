/** The clock that drives a test, in real or virtual time. */

import { engine } from "#engine";
import { Timers } from "../../node/timers.ts";
import { type Engine } from "./engine.ts";

export interface Clock {
  /** Milliseconds since the clock was created, possibly fractional. */
  now(): number;

  /**
   * Calls `callback` at `timeMs`, or as soon as possible after that time. Callbacks that are due at
   * the same time run in the order in which they were scheduled.
   */
  at(timeMs: number, callback: () => void): ScheduledCall;

  /** Virtual time only: called when a callback ran for too long and was aborted. */
  onStuck?: () => void;
}

/** Resolves at `timeMs`, or as soon as possible after it. */
export function sleepUntil(clock: Clock, timeMs: number): Promise<void> {
  return new Promise((resolve) => clock.at(timeMs, resolve));
}

export interface ScheduledCall {
  /** Has no effect if the callback has already run. */
  cancel(): void;
}

/** The longest delay that `setTimeout` supports. */
export const MAX_TIMEOUT_MS: number = 2 ** 31 - 1;

/** Real time. All timers share one `setTimeout`, which is armed for the earliest deadline. */
export class RealClock implements Clock {
  readonly #startMs = performance.now();
  readonly #timers = new Timers();
  #timeout: ReturnType<typeof setTimeout> | undefined;
  /**
   * The deadline for which `#timeout` is armed. Infinity if unarmed, and -Infinity after `stop`.
   */
  #timeoutMs = Infinity;

  now(): number {
    return performance.now() - this.#startMs;
  }

  at(timeMs: number, callback: () => void): ScheduledCall {
    const timer = this.#timers.set(timeMs, 0, callback);
    this.#arm();
    return timer;
  }

  /** Disables all current and future timers, so that nothing keeps the process alive. */
  stop(): void {
    clearTimeout(this.#timeout);
    this.#timeoutMs = -Infinity;
  }

  /**
   * Sets the timeout for the earliest timer. The delay is rounded up, because Bun truncates a
   * fractional delay to whole milliseconds, which would make the timeout fire early. If the timeout
   * fires early anyway, no timer is due and the timeout is simply set again.
   */
  #arm(): void {
    const { next } = this.#timers;
    if (next >= this.#timeoutMs || next === Infinity) return;
    clearTimeout(this.#timeout);
    this.#timeoutMs = next;
    const delayMs = Math.min(MAX_TIMEOUT_MS, Math.max(0, Math.ceil(next - this.now())));
    this.#timeout = setTimeout(() => this.#fire(), delayMs);
  }

  #fire(): void {
    this.#timeoutMs = Infinity;
    this.#timers.run(this.now(), rethrow);
    this.#arm();
  }
}

function rethrow(error: unknown): never {
  throw error;
}

/**
 * A run in virtual time yields to the event loop after this much real time, so that the event loop
 * can handle signals and output.
 */
const SLICE_MS = 50;

/** Virtual time, which jumps straight to the next timer instead of waiting for it. */
export class VirtualClock implements Clock {
  onStuck?: () => void;
  readonly #engine: Engine;
  readonly #timers = new Timers();
  #nowMs = 0;
  /**
   * The number of calls to `now`. An engine that cannot access the microtask queue assumes that the
   * queue is empty once this count stops growing.
   */
  #readCount = 0;

  constructor(runtime: Engine = engine) {
    this.#engine = runtime;
  }

  now(): number {
    this.#readCount++;
    return this.#nowMs;
  }

  /**
   * Schedules a callback. While `run` drives the clock, the microtasks that `callback` queues are
   * drained before the next timer fires.
   */
  at(timeMs: number, callback: () => void): ScheduledCall {
    return this.#timers.set(Math.max(timeMs, this.#nowMs), 0, callback);
  }

  /** Advances to the next timer and fires it. Returns false if no timer is pending. */
  step(): boolean {
    const { next } = this.#timers;
    if (next === Infinity) return false;
    this.#nowMs = next;
    this.#timers.runNext(next);
    return true;
  }

  /**
   * Fires timers until `promise` settles, and returns the promise's result. Throws if no timers are
   * left while the promise is still pending.
   */
  async run<Result>(promise: Promise<Result>): Promise<Result> {
    const state = { isPending: true };
    const settled = (): void => {
      state.isPending = false;
    };
    promise.then(settled, settled);
    const clockReads = (): number => this.#readCount;
    await this.#engine.settle(clockReads);
    while (state.isPending) {
      let settling: void | Promise<void> = undefined;
      const isInTime = this.#engine.runInTime(() => {
        const endMs = performance.now() + SLICE_MS;
        while (state.isPending && settling === undefined && performance.now() < endMs) {
          if (!this.step())
            throw new Error(`Simulation deadlocked at ${this.#nowMs} ms: no timers are pending`);
          settling = this.#engine.settle(clockReads);
        }
      });
      if (!isInTime) this.onStuck?.();
      await settling;
      await this.#engine.eventLoopTurn();
    }
    return promise;
  }
}
