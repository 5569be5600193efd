/** The parsed form of an `eddy test` command line. */

import { type RunSpec } from "../../harness/spec.ts";
import { type HistoryFormat } from "../../harness/store/run-writer.ts";

export interface TestCommand {
  /** The first test. With `--test-count`, its seed determines the seeds of the others. */
  readonly spec: RunSpec;
  readonly testCount: number;
  /**
   * If true, each test's seed is chosen so that the nemesis will partition the network. Otherwise
   * the tests use consecutive seeds.
   */
  readonly choosesSeeds: boolean;
  readonly output: OutputOptions;
  /** Warnings about options that are accepted, but are probably not what the user intended. */
  readonly notes: readonly string[];
}

export interface OutputOptions {
  readonly store: StoreOptions;
  /** If true, stdout carries a single JSON object and nothing else. */
  readonly isJson: boolean;
  /** If true, the results are printed as EDN before the summary. */
  readonly printsEdn: boolean;
  readonly opensReport: boolean;
  readonly isVerbose: boolean;
  readonly logsStderr: boolean;
  readonly logsNetSend: boolean;
  readonly logsNetRecv: boolean;
  /** The flags above that are set, as arguments. The command that repeats a test keeps them. */
  readonly flags: readonly string[];
}

export interface StoreOptions {
  /** The parent directory of all run directories. */
  readonly directory: string;
  readonly historyFormat: HistoryFormat;
}

export const DEFAULT_STORE: StoreOptions = { directory: "store", historyFormat: "full" };

export const DEFAULT_OUTPUT: OutputOptions = {
  store: DEFAULT_STORE,
  isJson: false,
  printsEdn: false,
  opensReport: false,
  isVerbose: false,
  logsStderr: false,
  logsNetSend: false,
  logsNetRecv: false,
  flags: [],
};

export type Mutable<Fields> = { -readonly [Field in keyof Fields]: Fields[Field] };

/** A TestCommand under construction. Options can rely on `spec.nodes`, which is set first. */
export interface Draft {
  readonly spec: Mutable<RunSpec>;
  readonly output: Mutable<OutputOptions>;
  readonly store: Mutable<StoreOptions>;
  readonly notes: string[];
  testCount: number;
}
