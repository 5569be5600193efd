/**
 * Runs a test in virtual time, with each node as a process under ptrace. Import this module only on
 * Linux.
 */

import { type ProcessRunOptions } from "./real.ts";
import { makeJitter, NO_DELAYS } from "./run/jitter.ts";
import { TracedCluster } from "./run/nodes/traced/cluster.ts";
import { TurnRunner } from "./run/nodes/traced/turn-runner.ts";
import { type Environment, type Outcome, runTest } from "./run/run-test.ts";
import { VirtualClock } from "./run/time.ts";
import { WORKLOADS } from "./workloads/index.ts";
import { checkOptions, type TestOptions } from "./workloads/test-options.ts";

export { findTracingProblem } from "./run/nodes/traced/probe.ts";

export interface TracedRunOptions extends ProcessRunOptions {
  /**
   * Selects the CPU core to which the test is pinned. The index is taken modulo the number of
   * cores. Parallel workers pass different indexes, so that each worker gets its own core.
   */
  readonly coreIndex?: number | undefined;
}

/**
 * Runs the test. Rejects with a TracerLimit if a node does something that the tracer does not
 * support.
 *
 * The calling thread is pinned to one core during the test. Run only one traced test at a time in a
 * process. Start no other child processes meanwhile, because they would be pinned to that core too.
 */
export async function runTraced(
  options: TestOptions,
  { onLog: listener, coreIndex, ...processOptions }: TracedRunOptions,
  environment: Pick<Environment, "observer" | "signal" | "stormMessages">,
): Promise<Outcome> {
  checkOptions(options);
  using cleanup = new DisposableStack();
  const turns = cleanup.adopt(new TurnRunner(coreIndex), (runner) => runner.close());
  const clock = new VirtualClock(turns);
  const { seed } = options;
  const delays = options.hasJitter ? makeJitter(seed) : NO_DELAYS;
  const onLogLine = (node: string, line: string): void => listener?.(node, line, clock.now());
  const clusterOptions = { options: { ...processOptions, onLogLine }, seed, clock, delays, turns };

  return await clock.run(
    runTest(WORKLOADS[options.workload], options, {
      ...environment,
      clock,
      delays,
      // `runTest` normally closes the cluster. But if a TracerLimit is thrown, the virtual clock
      // stops firing timers and `runTest` never finishes. So `cleanup` closes the cluster too.
      makeCluster: (observer) =>
        cleanup.adopt(new TracedCluster(clusterOptions, observer), (cluster) => cluster.close()),
    }),
  );
}
