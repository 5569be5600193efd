/**
 * Runs node programs inside this process, as a deterministic simulation in virtual time. The result
 * depends only on the options, the seed and the program. This backend also works in a browser.
 */

import { makeNode } from "../../../broadcast/make-node.ts";
import { type Engine } from "../../run/engine.ts";
import { makeJitter, NO_DELAYS } from "../../run/jitter.ts";
import { makeInProcessCluster, type InProcessOptions, type NodeFactory } from "./cluster.ts";
import { runTest, type Environment } from "../../run/run-test.ts";
import { VirtualClock } from "../../run/time.ts";
import { type BuiltInNode } from "../../spec.ts";
import { getWorkload } from "../../workloads/index.ts";
import { type Backend } from "../backend.ts";

export interface InProcessBackendOptions
  extends Pick<Environment, "stormMessages">, Omit<InProcessOptions, "seed" | "delays"> {
  /** Overrides the simulated CPU time that a node takes to process each line of input. */
  readonly lineMs?: number;
  /** Overrides the engine, which is the runtime-specific (Bun or browser) part of the simulator. */
  readonly engine?: Engine;
}

/** Calls `makeProgram` each time a node starts. */
export function inProcessBackend(
  makeProgram: NodeFactory,
  { stormMessages, lineMs, engine, ...nodeOptions }: InProcessBackendOptions = {},
): Backend {
  return {
    run(options, { observer, signal, onClock }) {
      const { seed, hasJitter } = options;
      const clock = new VirtualClock(engine);
      onClock?.(clock);
      const delays = hasJitter ? makeJitter(seed, lineMs) : NO_DELAYS;
      const log: InProcessOptions["log"] = (name, level, text, timeMs) => {
        nodeOptions.log?.(name, level, text, timeMs);
        for (const line of formatLogEntry(level, text, timeMs)) observer?.log?.(name, line, timeMs);
      };
      const makeCluster: Environment["makeCluster"] = (validator) =>
        makeInProcessCluster(clock, validator, makeProgram, { ...nodeOptions, log, seed, delays });
      const environment = { clock, makeCluster, observer, delays, signal, stormMessages };
      return clock.run(runTest(getWorkload(options.workload), options, environment));
    },
  };
}

/** Runs eddy's own node. Storms are not stopped, because its `storm` strategy causes one on purpose. */
export function builtInBackend({ options, logLevel }: BuiltInNode, hasDisks: boolean): Backend {
  return inProcessBackend((host) => makeNode(host, options), {
    logLevel,
    hasDisks,
    stormMessages: Infinity,
  });
}

/** Returns the lines that a log entry has in the node's log. */
export function formatLogEntry(level: string, text: string, timeMs: number): readonly string[] {
  return `${timeMs.toFixed(3)} ms ${level} ${text}`.split("\n");
}
