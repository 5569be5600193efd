/** The time of a test: real, or virtual and as fast as the machine allows. */

import { engine } from "#engine";
import { Timers } from "../../node/timers.ts";
import { type Engine } from "./engine.ts";

export interface Clock {
  /** Milliseconds since the clock was made, possibly fractional. */
  now(): number;

  /** Calls `callback` at `timeMs`, or as soon as possible afterwards; of one time, in order of asking. */
  at(timeMs: number, callback: () => void): ScheduledCall;

  /** In virtual time: called when a callback did not return, and was ended. */
  stuck?: () => void;
}

/** Resolves at that time, or as soon as possible afterwards. */
export function reached(clock: Clock, timeMs: number): Promise<void> {
  return new Promise((resolve) => clock.at(timeMs, resolve));
}

export interface ScheduledCall {
  /** Forgets the call. Cancelling one that was made does nothing. */
  cancel(): void;
}

/** Real time, with one timer of the platform for the next of all alarms. */
export class RealClock implements Clock {
  readonly #startMs = performance.now();
  readonly #timers = new Timers();
  #timeout: ReturnType<typeof setTimeout> | undefined;
  #timeoutMs = Infinity;

  now(): number {
    return performance.now() - this.#startMs;
  }

  at(timeMs: number, callback: () => void): ScheduledCall {
    const timer = this.#timers.set(timeMs, 0, callback);
    this.#arm();
    return timer;
  }

  /** Forgets all alarms, so that nothing keeps the process alive. */
  stop(): void {
    clearTimeout(this.#timeout);
    this.#timeoutMs = -Infinity;
  }

  /**
   * A timeout that fires early finds nothing due and is set again, so an earlier one does no harm.
   * Fractions are rounded up, since Bun would cut them off and fire too early each time.
   */
  #arm(): void {
    const { next } = this.#timers;
    if (next >= this.#timeoutMs || next === Infinity) return;
    clearTimeout(this.#timeout);
    this.#timeoutMs = next;
    // No timer of the platform can wait for longer than 2^31 − 1 ms.
    const delayMs = Math.min(2 ** 31 - 1, Math.max(0, Math.ceil(next - this.now())));
    this.#timeout = setTimeout(() => this.#ring(), delayMs);
  }

  #ring(): void {
    this.#timeoutMs = Infinity;
    this.#timers.run(this.now(), rethrow);
    this.#arm();
  }
}

function rethrow(error: unknown): never {
  throw error;
}

/** Real time after which a run lets the process look after its signals and its output. */
const SLICE_MS = 50;

/** Virtual time: it jumps from event to event, as fast as the machine allows. */
export class VirtualClock implements Clock {
  stuck?: () => void;
  readonly #engine: Engine;
  readonly #timers = new Timers();
  #nowMs = 0;
  #lookCount = 0;

  constructor(given: Engine = engine) {
    this.#engine = given;
  }

  now(): number {
    this.#lookCount++;
    return this.#nowMs;
  }

  /** What `callback` leaves to promises is done before the next call, if `run` makes them. */
  at(timeMs: number, callback: () => void): ScheduledCall {
    return this.#timers.set(Math.max(timeMs, this.#nowMs), 0, callback);
  }

  /** Makes the next call. False if there is none. */
  step(): boolean {
    const { next } = this.#timers;
    if (next === Infinity) return false;
    this.#nowMs = next;
    this.#timers.runNext(next);
    return true;
  }

  /** Runs until `promise` is settled, and gives its result. Throws if it never can be. */
  async run<Result>(promise: Promise<Result>): Promise<Result> {
    const state = { isPending: true };
    const settled = (): void => {
      state.isPending = false;
    };
    promise.then(settled, settled);
    const looks = (): number => this.#lookCount;
    await this.#engine.settle(looks);
    while (state.isPending) {
      let settling: void | Promise<void> = undefined;
      const isDone = this.#engine.runInTime(() => {
        const endMs = performance.now() + SLICE_MS;
        while (state.isPending && settling === undefined && performance.now() < endMs) {
          if (!this.step())
            throw new Error(`Simulation deadlocked at ${this.#nowMs} ms: no timers are pending`);
          settling = this.#engine.settle(looks);
        }
      });
      if (!isDone) this.stuck?.();
      await settling;
      await this.#engine.eventLoopTurn();
    }
    return promise;
  }
}
