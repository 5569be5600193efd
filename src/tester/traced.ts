/** Runs a test in virtual time, with one traced process per node. Import it only on Linux. */

import { type ProcessRunOptions } from "./real.ts";
import { makeJitter, NO_DELAYS } from "./run/jitter.ts";
import { TracedCluster } from "./run/nodes/traced/cluster.ts";
import { TurnRunner } from "./run/nodes/traced/turn-runner.ts";
import { type Environment, type Outcome, runTest } from "./run/run-test.ts";
import { VirtualClock } from "./run/time.ts";
import { WORKLOADS } from "./workloads/index.ts";
import { checkOptions, type TestOptions } from "./workloads/test-options.ts";

export { findObstacle } from "./run/nodes/traced/probe.ts";

export interface TracedRunOptions extends ProcessRunOptions {
  /** Gives parallel workers a core each. It is taken modulo the number of cores. */
  readonly coreIndex?: number | undefined;
}

/**
 * Rejects with a TracerLimit if a node does something that virtual time cannot run. A process should
 * run one such test at a time, and start no other processes meanwhile: they would share its core.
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
      // A TracerLimit stops the clock, so the test never reaches its own clean-up.
      makeCluster: (observer) =>
        cleanup.adopt(new TracedCluster(clusterOptions, observer), (cluster) => cluster.close()),
    }),
  );
}
