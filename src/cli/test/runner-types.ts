/** The interface shared by the real-time, traced and in-process runners. */

import { type Outcome, type RunObserver, type TestOptions } from "../../tester/tester.ts";
import { type LogListener } from "../../tester/system.ts";

export interface Runner {
  run(test: TestOptions, context: RunContext): Promise<Outcome>;
  /** Set if node code runs in this process. Otherwise an uncaught error is a bug in the harness. */
  readonly onUncaught?: (error: unknown) => void;
}

export interface RunContext {
  /** The run directory. Logs go to node-logs/NAME.log, and durable nodes' files to node-data/. */
  readonly directory: string;
  /** Called for each line that a node logs. */
  readonly onLog?: LogListener | undefined;
  readonly observer: RunObserver;
  readonly signal: AbortSignal;
  /** For parallel workers: the core to which a traced run pins itself, modulo the number of cores. */
  readonly coreIndex?: number | undefined;
}
