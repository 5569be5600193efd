/** Shrinks a failing run without starting any process. The node is given as a function. */

import { withClock, type Pool, type Trial } from "../../../src/cli/search/pool.ts";
import { record, toTrial } from "../../../src/cli/search/trial.ts";
import { parseRecordedArgs } from "../../../src/cli/shrink/plan-command.ts";
import { shrinkRun, type NotShrunk, type Shrunk } from "../../../src/cli/shrink/shrink-run.ts";
import { type Runner } from "../../../src/cli/test/runner.ts";
import { type TestCommand } from "../../../src/cli/test/settings.ts";
import { type NodeFactory } from "../../../src/tester/run/nodes/in-process.ts";
import { failuresIn } from "../../../src/tester/shrink/failure.ts";
import { runVirtual } from "../../../src/tester/virtual.ts";

const NEVER_ABORTED = new AbortController().signal;

export async function runTrial(command: TestCommand, makeNode: NodeFactory): Promise<Trial> {
  const runner: Runner = { run: (test, { observer }) => runVirtual(test, makeNode, { observer }) };
  return toTrial(
    command,
    await record(runner, command, { directory: "unused", signal: NEVER_ABORTED }),
  );
}

interface ShrinkSetup {
  /**
   * The node to use when the shrinker requests a real-time run. Such a run is in fact simulated,
   * like all the others. Without this node, the shrinker is told that real time is unavailable.
   */
  readonly realTimeNode?: NodeFactory;
  /** The node for the original failing run. It defaults to `realTimeNode`, or else `makeNode`. */
  readonly originalNode?: NodeFactory;
  readonly signal?: AbortSignal;
  readonly onTrial?: (trial: Trial) => void;
  readonly onFallback?: (line: string) => void;
}

/**
 * Runs a test that is expected to fail, and shrinks it. `args` are the test's options, either as a
 * list or as one space-separated string.
 */
export async function shrinkInProcess(
  args: string | readonly string[],
  makeNode: NodeFactory,
  {
    realTimeNode,
    originalNode = realTimeNode ?? makeNode,
    signal = NEVER_ABORTED,
    onTrial,
    onFallback = () => {},
  }: ShrinkSetup = {},
): Promise<Shrunk | NotShrunk> {
  const command = parseRecordedArgs(typeof args === "string" ? args.split(" ") : args);
  const { checked, outcome } = await runTrial(command, originalNode);
  const failures = failuresIn(checked, outcome.violations);
  if (failures.length === 0) throw new Error("The original run did not fail");
  let queue: Promise<unknown> = Promise.resolve();
  const pool: Pool = {
    clock: "virtual",
    concurrency: 1,
    hasRealTime: realTimeNode !== undefined,
    run(test, stop, { isRealTime } = {}) {
      // Queue the runs, because only one simulation can run in this process at a time.
      const next = queue.then(async () => {
        if (stop.aborted) return undefined;
        const clocked = withClock(test, isRealTime ? "real" : "virtual");
        const trial = await runTrial(clocked, (isRealTime ? realTimeNode : undefined) ?? makeNode);
        onTrial?.(trial);
        return trial;
      });
      queue = next;
      return next;
    },
    close: async () => {},
  };
  const options = { pool, seconds: 600, signal, progress() {}, onFallback };
  return shrinkRun({ command, checked, failures }, options);
}

export function expectShrunk(result: Shrunk | NotShrunk): Shrunk {
  if (!("plan" in result)) throw new Error(result.text);
  return result;
}
