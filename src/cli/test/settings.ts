/** What the command line of `eddy test` sets. */

import { DEFAULT_OPTIONS, type AvailabilityGoal, type TestOptions } from "../../tester/tester.ts";
import { type HistoryForm } from "../../tester/system.ts";

/** What a test is asked for besides the options of the test itself, if nothing else is said. */
const COMMAND_DEFAULTS = {
  testCount: 1,
  isVirtual: false,
  /** The node's executable, as given; undefined for eddy itself. */
  bin: undefined as string | undefined,
  /** A line for the shell that runs a node; undefined if there is none. */
  shellCommand: undefined as string | undefined,
  availability: undefined as AvailabilityGoal | undefined,
  /** Whether the nodes promise to lose nothing when they are killed. */
  isDurable: false,
  /** The name of the one whose limits count. */
  challenge: undefined as string | undefined,
  /** The folder that takes the results of all runs. */
  storeDir: "store",
  historyForm: "full" as HistoryForm,
  /** Whether standard output is for one JSON object only. */
  isJson: false,
  /** Whether the results are printed as EDN before the summary. */
  printsEdn: false,
  /** Opens the report in the browser. */
  opensReport: false,
  isVerbose: false,
  logsStderr: false,
  logsNetSend: false,
  logsNetRecv: false,
  /** What was understood, but is probably not what was meant. */
  notes: [] as string[],
  /** What follows `--`. */
  nodeArgs: [] as readonly string[],
  /** The arguments without those that choose among several tests. */
  repeatArgs: [] as readonly string[],
};

/** All that the command line says. The seed is that of the first test; each further one has the next. */
export type TestCommand = TestOptions & Readonly<typeof COMMAND_DEFAULTS>;

/** What the options set, row by row. The nodes are known before. */
export type Draft = { -readonly [Field in keyof TestCommand]: TestCommand[Field] };

export const DEFAULTS: TestCommand = { ...DEFAULT_OPTIONS, ...COMMAND_DEFAULTS };
