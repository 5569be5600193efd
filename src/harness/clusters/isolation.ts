/** Keeps concurrent runs from seeing each other's files, where that is possible. */

import { existsSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { isAbsolute, resolve } from "node:path";
import { type NodeSpec } from "../spec.ts";
import { type Backend } from "./backend.ts";
import { inDirectory } from "./directory.ts";

/**
 * True if the node can be given a new working directory. A shell command cannot, and neither can a
 * program whose arguments name an existing file by a relative path. In a single test, such a path
 * starts from the temporary directory, or from eddy's own if the program runs in eddy's process.
 */
export function canIsolate(node: NodeSpec): boolean {
  if (node.kind !== "bin") return false;
  return !possiblePaths(node.args).some((path) => !isAbsolute(path) && exists(path));
}

/** True if the way in which the node is started lets concurrent runs use the same files. */
export function mayShareFiles(node: NodeSpec): boolean {
  if (node.kind === "built-in") return node.data !== undefined;
  return !canIsolate(node) || possiblePaths(node.args).some((path) => isAbsolute(path));
}

function exists(path: string): boolean {
  return existsSync(path) || existsSync(resolve(tmpdir(), path));
}

/** The arguments, with `--name=value` reduced to its value. */
function possiblePaths(args: readonly string[]): readonly string[] {
  return args.map((arg) => arg.replace(/^-[^=]*=/u, "")).filter((path) => path !== "");
}

/**
 * Isolates the runs of a program that runs in this process, by changing this process's working
 * directory and TMPDIR for the duration of each run. The runs must not overlap.
 */
export function isolateInProcess(backend: Backend): Backend {
  return {
    ...backend,
    run: (options, context) =>
      inDirectory(context.directory, async (directory) => {
        const dataDir = resolve(directory, "node-data");
        mkdirSync(dataDir);
        const original = { cwd: process.cwd(), temporary: tmpdir() };
        process.chdir(dataDir);
        process.env["TMPDIR"] = dataDir;
        try {
          return await backend.run(options, context);
        } finally {
          process.env["TMPDIR"] = original.temporary;
          process.chdir(original.cwd);
        }
      }),
  };
}
