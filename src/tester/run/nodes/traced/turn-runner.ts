/**
 * The virtual clock's engine for traced nodes. A turn normally ends within the clock's callback. If a
 * thread takes long, the turn is suspended and the clock held while the event loop runs, so Ctrl+C
 * always works and the run stays deterministic.
 */

import { engine } from "../../engine.bun.ts";
import { type Engine } from "../../engine.ts";
import { TracerLimit } from "./limit.ts";
import { CorePin } from "./linux/affinity.ts";
import { Heartbeat } from "./linux/heartbeat.ts";

interface TurnTaker {
  readonly name: string;
  /** Returns true when the turn is over. */
  continueTurn(): boolean;
}

export class TurnRunner implements Engine {
  readonly #heartbeat = new Heartbeat();
  readonly #pin: CorePin;
  #suspended: TurnTaker | undefined;

  /** See CorePin for `coreIndex`. */
  constructor(coreIndex?: number) {
    this.#pin = new CorePin(coreIndex);
  }

  run(node: TurnTaker): void {
    try {
      this.#suspended = node.continueTurn() ? undefined : node;
    } catch (error) {
      throw error instanceof TracerLimit ? error.forNode(node.name) : error;
    }
  }

  settle(clockReads: () => number): void | Promise<void> {
    return this.#suspended === undefined ? engine.settle(clockReads) : this.#finishTurn();
  }

  /** No timeout applies here: the watchdog bounds a node's turn, and can name the cause. */
  runInTime(work: () => void): boolean {
    this.#heartbeat.during(work);
    return true;
  }

  eventLoopTurn(): Promise<void> {
    this.#pin.releaseOtherThreads();
    return engine.eventLoopTurn();
  }

  close(): void {
    this.#heartbeat.close();
    this.#pin.release();
  }

  async #finishTurn(): Promise<void> {
    for (let node = this.#suspended; node !== undefined; node = this.#suspended) {
      await engine.eventLoopTurn();
      const suspended = node;
      this.#heartbeat.during(() => this.run(suspended));
    }
  }
}
