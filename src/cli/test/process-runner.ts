/** Runs nodes as OS processes, either in real time or under ptrace in virtual time. */

import { mkdirSync } from "node:fs";
import { basename, resolve } from "node:path";
import { shellQuote } from "../../tester/tester.ts";
import {
  runReal,
  runTraced,
  checkSymlink,
  checkPlatform,
  checkExecutable,
  checkTracing,
} from "../../tester/system.ts";
import { UsageError } from "../option-values.ts";
import { nodeCommand } from "../self.ts";
import { printErr } from "../terminal.ts";
import { builtInNodeArgs, parseBuiltInNodeArgs, usesBuiltInNode } from "./built-in-node.ts";
import { isLibraryProgram } from "./program.ts";
import { type Runner } from "./runner-types.ts";
import { type TestCommand } from "./settings.ts";
import { shellArgv } from "./shell-command.ts";

/** Thrown when `--virtual` needs to trace the node, but this system does not allow tracing. */
export class TracingUnavailable extends UsageError {
  /** A clause such as "tracing needs Linux, and this is macOS". */
  readonly reason: string;

  constructor(reason: string) {
    super(
      `--virtual cannot run this node here: ${reason}. Omit --virtual to test it in real time. ` +
        "Only programs built on eddy's TypeScript library run in virtual time without tracing",
    );
    this.reason = reason;
  }
}

export function realTimeRunner(command: TestCommand): Runner {
  const problem = checkPlatform(process.platform);
  if (problem !== undefined) throw new UsageError(problem);
  return processRunner(command, runReal);
}

export async function tracedRunner(command: TestCommand): Promise<Runner> {
  const reason = await checkTracing();
  if (reason !== undefined) throw new TracingUnavailable(reason);
  return processRunner(command, runTraced);
}

function processRunner(command: TestCommand, run: typeof runTraced): Runner {
  const program = resolveNodeCommand(command);
  const isBuiltIn = usesBuiltInNode(command);
  const needsWorkDir = command.isDurable && !isBuiltIn;
  const hasDataDir = command.nodeArgs.some((arg) => arg.startsWith("--data-dir"));
  return {
    run(test, { directory, onLog, observer, signal, coreIndex }) {
      const logDir = resolve(directory, "node-logs");
      const dataDir = resolve(directory, "node-data");
      mkdirSync(logDir);
      // Each test gets a fresh working directory. Otherwise, files that a node writes to relative
      // paths would leak into the next test.
      if (needsWorkDir) mkdirSync(dataDir);
      const dataArgs = ["--data-dir", dataDir, "--run-id", basename(resolve(directory))];
      const needsDataArgs = command.isDurable && isBuiltIn && !hasDataDir;
      return run(
        test,
        {
          command: [...program, ...(needsDataArgs ? dataArgs : [])],
          logDir,
          workDir: needsWorkDir ? dataDir : undefined,
          onLog,
          coreIndex,
        },
        { observer, signal, stormMessages: isBuiltIn ? Infinity : undefined },
      );
    },
  };
}

/** Returns the node's argv, starting with an absolute path. */
function resolveNodeCommand(command: TestCommand): readonly [string, ...string[]] {
  const { bin, shellCommand, nodeArgs } = command;
  if (shellCommand !== undefined) {
    // Nodes start in a temporary directory. Change to the directory from which the user ran eddy,
    // because a command such as `python3 node.py` expects to run there.
    return shellArgv(shellCommand, nodeArgs, process.cwd());
  }
  if (bin === undefined) {
    // Validate the built-in node's arguments now. Otherwise, a bad argument would make every node
    // exit with a usage error.
    parseBuiltInNodeArgs(command);
    return [...nodeCommand(), ...builtInNodeArgs(command)];
  }
  const path = resolve(bin);
  const problem = checkExecutable(path);
  if (problem !== undefined) {
    const hints = [
      /\s/u.test(bin) ? `To run a program with arguments, use --command ${shellQuote(bin)}` : [],
      isLibraryProgram(path) && !command.isVirtual
        ? "To run it without making it executable, use --virtual"
        : [],
    ];
    throw new UsageError([`--bin: ${problem}`, ...hints.flat()].join("\n"));
  }
  const warning = checkSymlink(path);
  if (warning !== undefined) printErr(`eddy test: ${warning}`);
  return [path, ...nodeArgs];
}
