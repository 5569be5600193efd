/**
 * Runs tests in virtual time, with each node as a process under ptrace. Import this module only on
 * Linux (see support.ts).
 */

import { makeJitter, NO_DELAYS } from "../../run/jitter.ts";
import { TracedCluster } from "./cluster.ts";
import { TurnEngine } from "./turn-engine.ts";
import { runTest } from "../../run/run-test.ts";
import { VirtualClock } from "../../run/time.ts";
import { getWorkload } from "../../workloads/index.ts";
import { type Backend } from "../backend.ts";
import { inDirectory } from "../directory.ts";
import { type Launch } from "../process/command.ts";

/**
 * A run rejects with a TracerLimit if a node does something that the tracer does not support.
 *
 * During a run, the calling thread is pinned to the core `coreIndex`, modulo the number of cores.
 * Run only one traced test at a time in a process. Start no other child processes meanwhile,
 * because they would be pinned to that core too.
 */
export function tracedBackend({ prepare, stormMessages }: Launch, coreIndex?: number): Backend {
  return {
    run: (options, { observer, signal, directory, onClock }) =>
      inDirectory(directory, async (path) => {
        using cleanup = new DisposableStack();
        const turns = cleanup.adopt(new TurnEngine(coreIndex), (engine) => engine.close());
        const clock = new VirtualClock(turns);
        onClock?.(clock);
        const { seed } = options;
        const delays = options.hasJitter ? makeJitter(seed) : NO_DELAYS;
        const processOptions = {
          ...prepare(path),
          onLogLine: (node: string, line: string) => observer?.log?.(node, line, clock.now()),
        };
        const clusterOptions = { options: processOptions, seed, clock, delays, turns };
        return await clock.run(
          runTest(getWorkload(options.workload), options, {
            clock,
            delays,
            observer,
            signal,
            stormMessages,
            // `runTest` normally closes the cluster. But after a TracerLimit, the virtual clock
            // stops firing timers and `runTest` never finishes. So `cleanup` closes it too.
            makeCluster: (validator) =>
              cleanup.adopt(new TracedCluster(clusterOptions, validator), (cluster) =>
                cluster.close(),
              ),
          }),
        );
      }),
  };
}
