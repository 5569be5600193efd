/**
 * Chooses how a test's nodes run. In real time they are ordinary processes. In virtual time they
 * run inside eddy's own process if possible, and otherwise as processes whose system calls eddy
 * traces.
 */

import { existsSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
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

/** Rejects with a UsageError if the node cannot be run in the way that `command` specifies. */
export async function makeRunner(command: TestCommand): Promise<Runner> {
  const { workload, isVirtual, bin } = command;
  // A workload has an `example` only if the built-in node does not support that workload.
  const { example } = WORKLOADS[workload];
  if (example !== undefined && usesBuiltInNode(command)) {
    throw new UsageError(
      `eddy's built-in node does not support the ${workload} workload; specify a node with --bin ` +
        `or --command. ${suggestExample(workload, example)}`,
    );
  }
  if (!isVirtual) return realTimeRunner(command);
  if (needsTracing(command)) return tracedRunner(command);
  return bin === undefined ? builtInRunner(command) : programRunner(resolve(bin), command.nodeArgs);
}

/** True if the node cannot run inside this process, so `--virtual` has to trace it as a process. */
export function needsTracing({ bin, shellCommand, isDurable }: TestCommand): boolean {
  if (bin === undefined) return shellCommand !== undefined;
  // `--durable` needs tracing, because the in-process runner has no simulated disk for a user's
  // program.
  return isDurable || !isLibraryProgram(resolve(bin));
}

/**
 * Where each kind of installation keeps the examples. The paths are relative to the directory of
 * the executable, or to the directory of main.ts if eddy runs from source.
 */
const EXAMPLE_DIRECTORIES = [
  // A release archive, or eddy running from source.
  "examples",
  // A git clone, or a package installed from git.
  "../src/examples",
  // The npm tarballs, where the executable is in a package of its own.
  "../eddy/examples",
];

function suggestExample(workload: string, file: string): string {
  const path = findExample(file);
  if (path === undefined) {
    return `The example node src/examples/${file} in eddy's source passes this workload.`;
  }
  const args = ["test", "-w", workload, "--virtual", "--bin", path];
  return `A bundled example node passes this workload:\n    ${formatCommandLine(args)}`;
}

/**
 * Returns the path of an example node, as a relative path if it is below the working directory.
 * Returns undefined if the examples are not installed, as is the case after `make install`.
 */
function findExample(file: string): string | undefined {
  const home = dirname(Bun.isStandaloneExecutable ? process.execPath : Bun.main);
  const directories = [...EXAMPLE_DIRECTORIES.map((path) => join(home, path)), "src/examples"];
  const path = directories.map((directory) => resolve(directory, file)).find(existsSync);
  if (path === undefined) return undefined;
  const relativePath = relative(".", path);
  return relativePath.startsWith("..") ? path : relativePath;
}
