/** The interface between `eddy test` and the ways of running nodes. */

import { type Outcome, type RunObserver, type TestOptions } from "../../tester/tester.ts";
import { type LogListener } from "../../tester/system.ts";

export interface Runner {
  run(test: TestOptions, context: RunContext): Promise<Outcome>;
  /**
   * Handles uncaught errors when node code runs in this process. Otherwise they are bugs in the
   * harness.
   */
  readonly onUncaught?: (error: unknown) => void;
}

export interface RunContext {
  /**
   * The run directory. Logs go to node-logs/NAME.log, and the state of durable nodes to node-data/.
   */
  readonly directory: string;
  /** Called for each line that a node logs. */
  readonly logged?: LogListener | undefined;
  readonly observer: RunObserver;
  readonly signal: AbortSignal;
  /** For parallel workers: the core to which a traced run pins itself, modulo the number of cores. */
  readonly coreIndex?: number | undefined;
}
