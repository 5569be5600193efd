/** Points to an example node if eddy's own node does not serve a workload. */

import { existsSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { type RunSpec } from "../../harness/spec.ts";
import { getWorkload } from "../../harness/workloads/index.ts";
import { UsageError } from "../option-values.ts";
import { formatCommandLine } from "../self.ts";

export function rejectUnservedWorkload({ workload, workloadFile, node }: RunSpec): void {
  if (node.kind !== "built-in") return;
  // A workload has an `example` only if the built-in node does not support that workload.
  const { example } = getWorkload(workload);
  if (example === undefined && workloadFile === undefined) return;
  const suggestion = example === undefined ? "" : `. ${suggestExample(workload, example)}`;
  throw new UsageError(
    `eddy's built-in node does not support the ${workload} workload; specify a node with --bin ` +
      `or --command${suggestion}`,
  );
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
