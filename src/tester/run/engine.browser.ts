/** The `Engine` for a browser's web worker. */

import { type Engine } from "./engine.ts";

/**
 * Browsers do not expose the microtask queue. Any client or node that a promise resumes reads the
 * clock within 5 microtasks, so the queue counts as drained after this many without a clock read.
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
  runInTime(work) {
    work();
    return true;
  },
  /** No need to yield: the worker has no other work, and the page can terminate it at any time. */
  eventLoopTurn: () => Promise.resolve(),
};
