/** Runs tests in this process, with a node that is given as a function. */

import { type Backend } from "../../src/harness/clusters/backend.ts";
import { inProcessBackend } from "../../src/harness/clusters/in-process/backend.ts";
import { execute } from "../../src/harness/execute.ts";
import { type Pool, type Trial, type TrialOptions } from "../../src/harness/pool/pool.ts";
import { type NodeFactory } from "../../src/harness/clusters/in-process/cluster.ts";
import { startRecording } from "../../src/harness/run/recording.ts";
import { type Outcome } from "../../src/harness/run/outcome.ts";
import { type SimulationEnvironment } from "../../src/harness/simulate.ts";
import { withClock, type ClockKind, type RunSpec } from "../../src/harness/spec.ts";
import { checkOptions, type TestOptions } from "../../src/harness/workloads/test-options.ts";

/** Runs a test in virtual time, without checking it. */
export async function runVirtual(
  options: TestOptions,
  makeNode: NodeFactory,
  { observer, signal, ...backendOptions }: SimulationEnvironment = {},
): Promise<Outcome> {
  checkOptions(options);
  return inProcessBackend(makeNode, backendOptions).run(options, { observer, signal });
}

/** A function stands for an in-process node. */
type TestNode = NodeFactory | Backend;

/** Runs, records and checks a spec, as a pool does. */
export async function runTrial(spec: RunSpec, node: TestNode): Promise<Trial> {
  const backend = typeof node === "function" ? inProcessBackend(node) : node;
  const { recording, observer } = startRecording();
  return { ...(await execute(spec, backend, { observer })), recording };
}

export const NEVER_ABORTED: AbortSignal = new AbortController().signal;

interface PoolSetup {
  /** If true, the pool accepts real-time runs. They are in fact simulated, like all the others. */
  readonly hasRealTime?: boolean;
  readonly onTrial?: ((trial: Trial) => void) | undefined;
}

/** A pool that starts no process. It calls `chooseNode` as soon as each run is submitted. */
export function inProcessPool(
  chooseNode: (options: TrialOptions) => TestNode | Promise<TestNode>,
  { hasRealTime = false, onTrial }: PoolSetup = {},
): Pool {
  let queue: Promise<unknown> = Promise.resolve();
  let clock: ClockKind = "virtual";
  return {
    get clock() {
      return clock;
    },
    capacity: 1,
    hasRealTime,
    async run(spec, signal, options = {}) {
      const own = options.isRealTime && hasRealTime ? "real" : clock;
      queueMicrotask(() => options.onStart?.(own));
      const node = await chooseNode(options);
      // Queue the runs, because only one simulation can run in this process at a time.
      const next = queue.then(async () => {
        if (signal.aborted) return undefined;
        const trial = await runTrial(withClock(spec, own), node);
        if (signal.aborted) return undefined;
        onTrial?.(trial);
        return trial;
      });
      queue = next;
      return next;
    },
    fallBack() {
      if (hasRealTime) clock = "real";
    },
    async [Symbol.asyncDispose]() {
      await queue;
    },
  };
}
