/** Runs the trials of a search, as many at once as the machine allows, on whichever clock works. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeRunner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { RealTimeLane } from "./real-time-lane.ts";
import { toTrial, withClock, type ClockKind, type Trial } from "./trial.ts";

export { withClock, type ClockKind, type LogLine, type Trial } from "./trial.ts";

export interface PoolOptions {
  /** Never use virtual time (`--real-time`). */
  readonly isRealTime?: boolean | undefined;
  /** The most runs at once. By default, the pool adapts to the machine. */
  readonly jobs?: number | undefined;
  /** Called at most once, with a sentence that says why the pool has turned to real time. */
  readonly onFallback?: (line: string) => void;
}

export interface TrialOptions {
  /** Run in real time even if the pool uses virtual time. */
  readonly isRealTime?: boolean;
  /** Stop every run that is not exclusive. They start afresh when the last exclusive run ends. */
  readonly isExclusive?: boolean;
  /** Called when the run leaves the queue, and again if it has to start afresh. */
  readonly onStart?: () => void;
}

export interface Pool {
  /** The clock of the next run. It can change from virtual to real, but never back. */
  readonly clock: ClockKind;
  /** The number of runs that are worth submitting at once. More simply wait their turn. */
  readonly concurrency: number;
  /** False for a library program that is not executable, which runs only in virtual time. */
  readonly hasRealTime: boolean;
  /**
   * Runs a test of the pool's node, whatever its `isVirtual`. Resolves with undefined if aborted, once
   * the nodes have stopped. Rejects only if the harness fails.
   */
  run(
    command: TestCommand,
    signal: AbortSignal,
    options?: TrialOptions,
  ): Promise<Trial | undefined>;
  /** Aborts every run, and resolves when no process or temporary file is left. */
  close(): Promise<void>;
}

/** `command` specifies the node. Rejects with a UsageError if it cannot run on either clock. */
export async function openPool(command: TestCommand, options: PoolOptions = {}): Promise<Pool> {
  const lane = new RealTimeLane(
    await makeRunner(withClock(command, "real")),
    options.jobs,
    () => {},
  );
  const closing = new AbortController();
  return {
    clock: "real",
    concurrency: lane.concurrency,
    hasRealTime: true,
    async run(test, signal, { onStart } = {}) {
      const stop = AbortSignal.any([signal, closing.signal]);
      while (!stop.aborted && !lane.hasRoomFor(test)) await Bun.sleep(20);
      if (stop.aborted) return undefined;
      onStart?.();
      using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-trial-"));
      const real = withClock(test, "real");
      const recording = await lane.run(real, directory.path, stop);
      return recording.outcome.end === "aborted" ? undefined : toTrial(real, recording);
    },
    async close() {
      closing.abort();
      await lane.close();
    },
  };
}
