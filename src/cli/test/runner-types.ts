/**
 * The interface shared by the three ways to run a test's nodes: as processes in real time, as
 * processes traced with ptrace in virtual time, and inside eddy's own process in virtual time.
 */

import { type Outcome, type RunObserver, type TestOptions } from "../../tester/tester.ts";
import { type LogListener } from "../../tester/system.ts";

export interface Runner {
  run(test: TestOptions, context: RunContext): Promise<Outcome>;
  /**
   * Handles uncaught errors. Only a runner that executes a user's code in this process has this
   * handler. With any other runner, an uncaught error is a bug in the harness.
   */
  readonly onUncaught?: (error: unknown) => void;
}

export interface RunContext {
  /**
   * The run's directory. Logs go to node-logs/NAME.log, and the files of durable nodes go to
   * node-data/.
   */
  readonly directory: string;
  /** Called for each line that a node logs. */
  readonly onLog?: LogListener | undefined;
  readonly observer: RunObserver;
  readonly signal: AbortSignal;
  /**
   * Selects the CPU core to which a traced run is pinned. The index is taken modulo the number of
   * cores. Parallel workers pass different indexes, so that each worker gets its own core.
   */
  readonly coreIndex?: number | undefined;
}
