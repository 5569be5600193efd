/** Builds the `eddy test` command that repeats a run or reproduces a failure. */

import { option, toArgs } from "../../harness/args.ts";
import { type RunSpec } from "../../harness/spec.ts";
import { formatCommandLine } from "../self.ts";
import { DEFAULT_STORE, type StoreOptions } from "./settings.ts";

interface Tests {
  readonly spec: RunSpec;
  readonly testCount?: number;
}

/** The arguments start with "test". `flags` are further options, such as `--json`. */
export function testCommandArgs(
  { spec, testCount = 1 }: Tests,
  { directory, historyFormat }: StoreOptions,
  flags: readonly string[] = [],
): readonly string[] {
  return [
    "test",
    ...(testCount > 1 ? ["--test-count", `${testCount}`] : []),
    ...flags,
    ...(directory === DEFAULT_STORE.directory ? [] : option("--store", directory)),
    ...(historyFormat === DEFAULT_STORE.historyFormat ? [] : ["--history", historyFormat]),
    ...toArgs(spec),
  ];
}

export function formatTestCommand(tests: Tests, store: StoreOptions): string {
  return formatCommandLine(testCommandArgs(tests, store));
}
