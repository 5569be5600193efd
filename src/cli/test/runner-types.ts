/**
 * The interface shared by the three ways to run a test's nodes: as processes in real time, as
 * traced processes in virtual time, and inside eddy's own process in virtual time.
 */

import { type Outcome, type RunObserver, type TestOptions } from "../../tester/tester.ts";
import { type LogListener } from "../../tester/system.ts";

export interface Runner {
  run(test: TestOptions, context: RunContext): Promise<Outcome>;
  /**
   * Handles uncaught errors. It is defined only if the runner executes a user's code in this
   * process. With any other runner, an uncaught error is a bug in the harness.
   */
  readonly onUncaught?: (error: unknown) => void;
}

export interface RunContext {
  /** The run directory. Logs go to node-logs/NAME.log, and durable nodes' files to node-data/. */
  readonly directory: string;
  /** Called for each line that a node logs. */
  readonly onLog?: LogListener | undefined;
  readonly observer: RunObserver;
  readonly signal: AbortSignal;
  /**
   * The CPU core to which a traced run pins itself, modulo the number of cores. Parallel workers
   * each pass a different index.
   */
  readonly coreIndex?: number | undefined;
}
