/** The parsed form of an `eddy test` command line, and its defaults. */

import { DEFAULT_OPTIONS, type AvailabilityGoal, type TestOptions } from "../../tester/tester.ts";
import { type HistoryFormat } from "../../tester/system.ts";

/** A parsed command line. With `--test-count`, `seed` determines the seeds of all the tests. */
export interface TestCommand extends TestOptions {
  readonly testCount: number;
  readonly isVirtual: boolean;
  /** The node's executable, as typed. Undefined for the built-in node. */
  readonly bin: string | undefined;
  /** A shell command that starts the node, as an alternative to `bin`. */
  readonly shellCommand: string | undefined;
  readonly availability: AvailabilityGoal | undefined;
  /** If true, a node must not lose any data when it is killed. */
  readonly isDurable: boolean;
  /** The name of the Gossip Glomers challenge whose limits the test must stay within. */
  readonly challenge: string | undefined;
  /** The parent directory of all run directories. */
  readonly storeDir: string;
  readonly historyFormat: HistoryFormat;
  /** If true, stdout carries a single JSON object and nothing else. */
  readonly isJson: boolean;
  /** If true, the results are printed as EDN before the summary. */
  readonly printsEdn: boolean;
  readonly opensReport: boolean;
  readonly isVerbose: boolean;
  readonly logsStderr: boolean;
  readonly logsNetSend: boolean;
  readonly logsNetRecv: boolean;
  /** Warnings about options that are accepted, but are probably not what the user intended. */
  readonly notes: string[];
  /** The arguments after `--`, which are passed to the node. */
  readonly nodeArgs: readonly string[];
  /**
   * The command-line arguments needed to repeat this test, except for `--seed`, `--test-count` and
   * the arguments in `nodeArgs`.
   */
  readonly repeatArgs: readonly string[];
}

/**
 * A TestCommand under construction. `nodes` is set first, so the code that applies any other option
 * can rely on `nodes`.
 */
export type Draft = { -readonly [Field in keyof TestCommand]: TestCommand[Field] };

export const DEFAULTS: TestCommand = {
  ...DEFAULT_OPTIONS,
  testCount: 1,
  isVirtual: false,
  bin: undefined,
  shellCommand: undefined,
  availability: undefined,
  isDurable: false,
  challenge: undefined,
  storeDir: "store",
  historyFormat: "full",
  isJson: false,
  printsEdn: false,
  opensReport: false,
  isVerbose: false,
  logsStderr: false,
  logsNetSend: false,
  logsNetRecv: false,
  notes: [],
  nodeArgs: [],
  repeatArgs: [],
};
