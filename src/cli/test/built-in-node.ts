/**
 * Builds and parses the arguments of eddy's built-in node. `eddy test` runs that node when neither
 * `--bin` nor `--command` is given.
 */

import { parseNodeArgs, type NodeCommand } from "../node.ts";
import { asUsageError, UsageError } from "../option-values.ts";
import { type TestCommand } from "./settings.ts";

export function usesBuiltInNode({ bin, shellCommand }: TestCommand): boolean {
  return bin === undefined && shellCommand === undefined;
}

export function parseBuiltInNodeArgs(command: TestCommand): NodeCommand {
  return asUsageError(
    (message) => `node arguments: ${message}`,
    () => {
      const node = parseNodeArgs(builtInNodeArgs(command));
      if (node === undefined) {
        throw new UsageError("--help cannot be passed to the node; run eddy --help");
      }
      return node;
    },
  );
}

/** Returns the built-in node's arguments. For a g-set test, adds `--workload g-set` to them. */
export function builtInNodeArgs({ workload, nodeArgs }: TestCommand): readonly string[] {
  return workload === "g-set" ? ["--workload", workload, ...nodeArgs] : nodeArgs;
}
