/** Works out how to start a spec's node as an OS process, on either clock. */

import { mkdirSync } from "node:fs";
import { basename, resolve } from "node:path";
import { builtInNodeArgs } from "../../args.ts";
import { type ProcessOptions } from "./process-options.ts";
import { type Environment } from "../../run/run-test.ts";
import { type NodeSpec } from "../../spec.ts";
import { shellArgv } from "./shell-command.ts";

/** How to start the nodes of every run on a backend. */
export interface Launch extends Pick<Environment, "stormMessages"> {
  /** Creates the subdirectories that the nodes need in a run's directory. */
  prepare(directory: string): ProcessOptions;
}

/** The command that starts eddy: the compiled executable, or Bun with the entry script. */
export function selfCommand(): ProcessOptions["command"] {
  return Bun.isStandaloneExecutable ? [process.execPath] : [process.execPath, Bun.main];
}

/**
 * As in Maelstrom, nodes start in the system's temporary directory. With `isIsolated`, each run has
 * a directory of its own instead, which is also its TMPDIR.
 */
export function makeLaunch(node: NodeSpec, isDurable: boolean, isIsolated: boolean): Launch {
  const command = toCommand(node);
  const isBuiltIn = node.kind === "built-in";
  const needsWorkDir = isIsolated || (isDurable && !isBuiltIn);
  const needsDataArgs = isDurable && isBuiltIn && node.data === undefined;
  return {
    // The built-in node's `storm` strategy causes a storm on purpose.
    stormMessages: isBuiltIn ? Infinity : undefined,
    prepare(directory) {
      const logDir = resolve(directory, "node-logs");
      const dataDir = resolve(directory, "node-data");
      mkdirSync(logDir);
      // Each test gets a fresh working directory. Otherwise, files that a node writes to relative
      // paths would leak into the next test.
      if (needsWorkDir) mkdirSync(dataDir);
      const dataArgs = ["--data-dir", dataDir, "--run-id", basename(resolve(directory))];
      return {
        command: [...command, ...(needsDataArgs ? dataArgs : [])],
        logDir,
        workDir: needsWorkDir ? dataDir : undefined,
        environment: isIsolated ? { TMPDIR: dataDir } : undefined,
      };
    },
  };
}

function toCommand(node: NodeSpec): ProcessOptions["command"] {
  switch (node.kind) {
    case "built-in":
      return [...selfCommand(), ...builtInNodeArgs(node)];
    case "command":
      // Nodes start in a temporary directory, but a command such as `python3 node.py` expects to
      // run in the user's.
      return shellArgv(node.line, node.args, process.cwd());
    case "bin":
      return [resolve(node.path), ...node.args];
  }
}
