/** Chooses how a test's nodes run: in real time, traced in virtual time, or in this process. */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { WORKLOADS } from "../../tester/tester.ts";
import { UsageError } from "../option-values.ts";
import { formatCommandLine } from "../self.ts";
import { usesBuiltInNode } from "./built-in-node.ts";
import { builtInRunner, programRunner } from "./in-process-runner.ts";
import { realTimeRunner, tracedRunner } from "./process-runner.ts";
import { isLibraryProgram } from "./program.ts";
import { type Runner } from "./runner-types.ts";
import { type TestCommand } from "./settings.ts";

export { TracingUnavailable } from "./process-runner.ts";
export { type Runner } from "./runner-types.ts";

/** Rejects with a UsageError if the node cannot run as the command asks. */
export async function makeRunner(command: TestCommand): Promise<Runner> {
  const { workload, isVirtual, bin } = command;
  const { example } = WORKLOADS[workload];
  if (example !== undefined && usesBuiltInNode(command)) {
    // The built-in node serves only the gossip workloads. Release archives have no src directory.
    const examples = existsSync("src/examples") ? "src/examples" : "examples";
    const args = ["test", "-w", workload, "--virtual", "--bin", `${examples}/${example}`];
    throw new UsageError(
      `eddy's built-in node does not support the ${workload} workload; specify a node with --bin ` +
        "or --command. This bundled example passes:\n" +
        `    ${formatCommandLine(args)}`,
    );
  }
  if (!isVirtual) return realTimeRunner(command);
  if (needsTracing(command)) return tracedRunner(command);
  return bin === undefined ? builtInRunner(command) : programRunner(resolve(bin), command.nodeArgs);
}

/** True if `--virtual` has to trace the node's processes, because it cannot run it in this process. */
export function needsTracing({ bin, shellCommand, isDurable }: TestCommand): boolean {
  if (bin === undefined) return shellCommand !== undefined;
  // In this process, a user's program has no disk.
  return isDurable || !isLibraryProgram(resolve(bin));
}
