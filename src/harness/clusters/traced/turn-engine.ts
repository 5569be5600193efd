/**
 * The Engine that the virtual clock uses for traced nodes, which are processes that run under
 * ptrace.
 *
 * A turn is a single event on that clock. During a turn, one node's threads run until all of them
 * are waiting. A turn normally ends within the clock's callback. If a thread runs for a long time,
 * the turn is suspended so that the event loop can handle Ctrl+C. The clock does not advance until
 * the turn has ended, so the run stays deterministic.
 */

import { engine } from "../../run/engine.bun.ts";
import { type Engine } from "../../run/engine.ts";
import { TracerLimit } from "./limit.ts";
import { CorePin } from "./linux/affinity.ts";
import { Heartbeat } from "./linux/heartbeat.ts";

interface TurnTaker {
  readonly name: string;
  /** Returns true when the turn is over. */
  continueTurn(): boolean;
}

export class TurnEngine implements Engine {
  readonly #heartbeat = new Heartbeat();
  readonly #pin: CorePin;
  #suspended: TurnTaker | undefined;

  /** `coreIndex` selects the CPU core to which the tracer and its nodes are pinned. See CorePin. */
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

  /**
   * Runs `work` with the heartbeat enabled. The heartbeat is a periodic signal that interrupts long
   * turns. Unlike other engines, this one sets no timeout on `work`. Each node has a watchdog that
   * already limits the length of a turn, and that can also report why the node is stuck.
   */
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
