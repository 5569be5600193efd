import { type RunObserver } from "../run/observer.ts";
import { type Outcome } from "../run/outcome.ts";
import { type Clock } from "../run/time.ts";
import { type TestOptions } from "../workloads/test-options.ts";

/**
 * Runs tests of one node program. For each test, a backend creates a clock and a cluster, and calls
 * `runTest` with them. Each of the three kinds of cluster has a backend in its directory.
 */
export interface Backend {
  run(options: TestOptions, context: BackendContext): Promise<Outcome>;
  /**
   * Handles uncaught errors. Only a backend that runs a user's code in this process has a handler.
   * With any other, an uncaught error is a bug in the harness.
   */
  readonly onUncaught?: (error: unknown) => void;
}

export interface BackendContext {
  readonly observer?: RunObserver | undefined;
  /** Receives the clock of a run in virtual time, before the run starts. */
  readonly onClock?: ((clock: Clock) => void) | undefined;
  /** Aborts the run. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Where the nodes' files are kept: logs in node-logs/NAME.log, and the data of durable or isolated
   * nodes in node-data/. Without a directory, no file outlasts the run.
   */
  readonly directory?: string | undefined;
}
