/** The `Engine` for a browser's web worker. */

import { type Engine } from "./engine.ts";

/**
 * The microtask queue is assumed to be empty once this many microtasks have run without anything
 * reading the clock. Browsers do not expose the queue, so its state has to be inferred. This number
 * is enough because a client or node that resumes after an `await` reads the clock within 5
 * microtasks.
 */
const IDLE_MICROTASKS = 12;

const RESOLVED = Promise.resolve();

export const engine: Engine = {
  async settle(clockReads) {
    for (let before = NaN; before !== clockReads();) {
      before = clockReads();
      let chain = RESOLVED;
      for (let i = 0; i < IDLE_MICROTASKS; i++) chain = chain.then(undefined);
      await chain;
    }
  },
  /** A browser cannot interrupt running code, so there is no timeout. */
  runInTime(work) {
    work();
    return true;
  },
  /** No need to yield: the worker has no other work, and the page can terminate it at any time. */
  eventLoopTurn: () => Promise.resolve(),
};
