/** Builds the commands that repeat or shrink a run, or replay a saved finding. */

import { option, toArgs } from "../../harness/args.ts";
import { DEFAULT_SPEC, type RunSpec } from "../../harness/spec.ts";
import { formatCommandLine } from "../self.ts";
import { DEFAULT_STORE, type StoreOptions } from "./settings.ts";

interface Test {
  readonly spec: RunSpec;
}

/** The arguments start with "test". `flags` are further options, such as `--json`. */
export function testCommandArgs(
  { spec }: Test,
  store: StoreOptions,
  flags: readonly string[] = [],
): readonly string[] {
  return ["test", ...flags, ...storeArgs(store), ...toArgs(spec)];
}

export function formatTestCommand(test: Test, store: StoreOptions): string {
  return formatCommandLine(testCommandArgs(test, store));
}

/** The command takes from `test` only what a saved finding leaves out, and `--virtual`. */
export function formatReplayCommand(
  path: string,
  test: RunSpec,
  store: StoreOptions,
  jobs: number | undefined,
): string {
  const { node, workloadFile, clock, initTimeoutSeconds } = test;
  const nodeArgs = toArgs({ ...DEFAULT_SPEC, node, workloadFile, clock, initTimeoutSeconds }, []);
  return formatCommandLine([
    "test",
    ...option("--replay", path),
    ...option("--jobs", jobs),
    ...storeArgs(store),
    ...nodeArgs,
  ]);
}

/** `directory` is a stored run, or a store whose latest run is meant. */
export function formatShrinkCommand(
  { spec }: Test,
  directory: string,
  flags: readonly string[] = [],
): string {
  const positionals = directory === DEFAULT_STORE.directory ? [] : [directory];
  return formatCommandLine([
    "shrink",
    ...flags,
    ...option("-w", spec.workloadFile),
    ...positionals,
  ]);
}

function storeArgs({ directory, historyFormat }: StoreOptions): readonly string[] {
  return [
    ...(directory === DEFAULT_STORE.directory ? [] : option("--store", directory)),
    ...(historyFormat === DEFAULT_STORE.historyFormat ? [] : ["--history", historyFormat]),
  ];
}
