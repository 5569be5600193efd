/**
 * The `Engine` for Bun. Bun can drain any chain of microtasks in one call, which takes 20 ns if the
 * queue is empty.
 */

import { drainMicrotasks } from "bun:jsc";
import { createContext, Script } from "node:vm";
import { getErrorCode } from "../../node/errors.ts";
import { type Engine } from "./engine.ts";

/**
 * `runInTime` calls its `work` function from this script, because a timeout can interrupt only code
 * that is run through `node:vm`.
 */
const scope = createContext();
const script = new Script("work()");

/** No garbage collection is forced below this RSS, because a collection would free too little. */
const MIN_GC_THRESHOLD_BYTES = 200e6;

/** The next collection is forced when RSS has grown by this factor since the previous one. */
const GC_GROWTH_FACTOR = 2;

let gcThresholdBytes = MIN_GC_THRESHOLD_BYTES;

export const engine: Engine = {
  settle: drainMicrotasks,
  runInTime(work, timeoutMs = 10_000) {
    scope["work"] = work;
    try {
      script.runInContext(scope, { timeout: timeoutMs });
      return true;
    } catch (error) {
      if (getErrorCode(error) !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      return false;
    }
  },
  async eventLoopTurn() {
    await new Promise((resolve) => setImmediate(resolve));
    collectGarbage();
  },
};

/**
 * Forces a full collection once RSS passes the threshold. Bun rarely collects the old generation by
 * itself, so without forced collections a five-minute run needs over 300 MB instead of 200 MB.
 */
function collectGarbage(): void {
  if (process.memoryUsage.rss() < gcThresholdBytes) return;
  Bun.gc(true);
  gcThresholdBytes = Math.max(MIN_GC_THRESHOLD_BYTES, process.memoryUsage.rss() * GC_GROWTH_FACTOR);
}
