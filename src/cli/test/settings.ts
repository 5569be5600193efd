/** The parsed form of an `eddy test` command line, and its defaults. */

import { DEFAULT_OPTIONS, type AvailabilityGoal, type TestOptions } from "../../tester/tester.ts";
import { type HistoryForm } from "../../tester/system.ts";

/** Defaults for the settings that belong to the command rather than to the test itself. */
const COMMAND_DEFAULTS = {
  testCount: 1,
  isVirtual: false,
  /** The node's executable, as typed. Undefined for the built-in node. */
  bin: undefined as string | undefined,
  /** A shell command that starts the node, as an alternative to `bin`. */
  shellCommand: undefined as string | undefined,
  availability: undefined as AvailabilityGoal | undefined,
  /** If true, a killed node must not lose data. */
  isDurable: false,
  /** The Gossip Glomers challenge whose limits apply. */
  challenge: undefined as string | undefined,
  /** The parent directory of all run directories. */
  storeDir: "store",
  historyForm: "full" as HistoryForm,
  /** If true, stdout carries a single JSON object and nothing else. */
  isJson: false,
  /** If true, the results are printed as EDN before the summary. */
  printsEdn: false,
  opensReport: false,
  isVerbose: false,
  logsStderr: false,
  logsNetSend: false,
  logsNetRecv: false,
  /** Warnings about options that are valid but probably not what the user intended. */
  notes: [] as string[],
  /** The arguments after `--`. */
  nodeArgs: [] as readonly string[],
  /** The arguments that repeat this test, without `--seed`, `--test-count` and `nodeArgs`. */
  repeatArgs: [] as readonly string[],
};

/** A parsed command line. `seed` is that of the first test; later tests use consecutive seeds. */
export type TestCommand = TestOptions & Readonly<typeof COMMAND_DEFAULTS>;

/** A TestCommand under construction. `nodes` is set before any option is applied. */
export type Draft = { -readonly [Field in keyof TestCommand]: TestCommand[Field] };

export const DEFAULTS: TestCommand = { ...DEFAULT_OPTIONS, ...COMMAND_DEFAULTS };
