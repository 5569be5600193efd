/** Runners for `eddy test`: OS processes in real time, or in-process programs in virtual time. */

import { existsSync, mkdirSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { makeNode } from "../../broadcast/make-node.ts";
import { formatThrown } from "../../node/errors.ts";
import { type LogLevel } from "../../node/host.ts";
import {
  shellQuote,
  runVirtual,
  WORKLOADS,
  type MakeGuest,
  type Outcome,
  type RunObserver,
  type TestOptions,
} from "../../tester/tester.ts";
import {
  runReal,
  TextFile,
  checkSymlink,
  checkPlatform,
  checkExecutable,
  type LogListener,
} from "../../tester/system.ts";
import { parseNodeArgs, type NodeCommand } from "../node.ts";
import { nodeCommand, formatCommandLine } from "../self.ts";
import { printErr } from "../terminal.ts";
import { asUsageError, UsageError } from "../option-values.ts";
import { loadProgram, findProgramProblem } from "./program.ts";
import { type TestCommand } from "./settings.ts";

export interface Runner {
  run(test: TestOptions, context: RunContext): Promise<Outcome>;
  /**
   * Handles uncaught errors when node code runs in this process. Otherwise they are bugs in the
   * harness.
   */
  readonly onUncaught?: (error: unknown) => void;
}

interface RunContext {
  /**
   * The run directory. Logs go to node-logs/NAME.log, and the state of durable nodes to node-data/.
   */
  readonly directory: string;
  /** Called for each line that a node logs. */
  readonly logged?: LogListener | undefined;
  readonly observer: RunObserver;
  readonly signal: AbortSignal;
}

/** Chooses the runner for a command. Rejects with a UsageError if the node cannot run that way. */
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
  return bin === undefined ? builtInRunner(command) : programRunner(resolve(bin), command.nodeArgs);
}

function usesBuiltInNode({ bin, shellCommand }: TestCommand): boolean {
  return bin === undefined && shellCommand === undefined;
}

function realTimeRunner(command: TestCommand): Runner {
  const problem = checkPlatform(process.platform);
  if (problem !== undefined) throw new UsageError(problem);
  const program = resolveNodeCommand(command);
  const isBuiltIn = usesBuiltInNode(command);
  const needsWorkDir = command.isDurable && !isBuiltIn;
  const hasDataDir = command.nodeArgs.some((arg) => arg.startsWith("--data-dir"));
  return {
    run(test, { directory, logged, observer, signal }) {
      const logDir = resolve(directory, "node-logs");
      const dataDir = resolve(directory, "node-data");
      mkdirSync(logDir);
      // A fresh working directory keeps files written to relative paths from leaking into the next
      // test.
      if (needsWorkDir) mkdirSync(dataDir);
      const dataArgs = ["--data-dir", dataDir, "--run-id", basename(resolve(directory))];
      const needsDataArgs = command.isDurable && isBuiltIn && !hasDataDir;
      return runReal(
        test,
        {
          command: [...program, ...(needsDataArgs ? dataArgs : [])],
          logDir,
          workDir: needsWorkDir ? dataDir : undefined,
          onLog: logged,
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
    // Nodes start in a temporary directory, but a command such as `go run .` expects the current
    // one.
    return ["/bin/sh", "-c", `cd "$0" && ${shellCommand} "$@"`, process.cwd(), ...nodeArgs];
  }
  if (bin === undefined) {
    // Validate the arguments now, rather than have every node exit with a usage error.
    parseBuiltInNodeArgs(command);
    return [...nodeCommand(), ...builtInNodeArgs(command)];
  }
  const path = resolve(bin);
  const problem = checkExecutable(path);
  if (problem !== undefined) {
    const hints = [
      /\s/u.test(bin) ? `To run a program with arguments, use --command ${shellQuote(bin)}` : [],
      findProgramProblem(path) ? [] : "If it exports makeNode, use --virtual to run it as is",
    ];
    throw new UsageError([`--bin: ${problem}`, ...hints.flat()].join("\n"));
  }
  const warning = checkSymlink(path);
  if (warning !== undefined) printErr(`eddy test: ${warning}`);
  return [path, ...nodeArgs];
}

function builtInRunner(command: TestCommand): Runner {
  const { node, logLevel, data } = parseBuiltInNodeArgs(command);
  if (data !== undefined) {
    throw new UsageError(
      "node arguments: --data-dir works only in real time; with --virtual, use --durable to " +
        "give the nodes simulated disks",
    );
  }
  return virtualRunner((host) => makeNode(host, node), {
    logLevel,
    hasDisks: command.isDurable,
    stormMessages: Infinity,
  });
}

/** Runs a user's program in virtual time. */
async function programRunner(path: string, nodeArgs: readonly string[]): Promise<Runner> {
  const problem = findProgramProblem(path);
  if (problem !== undefined) throw new UsageError(`--bin: ${problem}`);
  // Give the program the argv that it would have as a process.
  process.argv.splice(1, Infinity, path, ...nodeArgs);
  const makeProgram = await loadProgram(path);
  let count = 0;
  return {
    ...virtualRunner(makeProgram, { logLevel: "info" }),
    onUncaught(error) {
      if (++count <= MAX_UNCAUGHT_REPORTS) printErr(UNCAUGHT_HEADING + formatThrown(error));
    },
  };
}

/**
 * A real process would write the error to its own log, but here the node that threw it is unknown.
 */
const UNCAUGHT_HEADING =
  "Uncaught error in a node; it keeps running, as it would in its own process:\n";

/** The same error may recur on every message. */
const MAX_UNCAUGHT_REPORTS = 3;

interface VirtualNodeOptions {
  readonly logLevel: LogLevel;
  readonly hasDisks?: boolean;
  /**
   * Message storm threshold. Infinite for the built-in node, whose `storm` strategy is deliberate.
   */
  readonly stormMessages?: number;
}

function virtualRunner(makeProgram: MakeGuest, options: VirtualNodeOptions): Runner {
  return {
    async run(test, { directory, logged, observer, signal }) {
      const logDir = join(directory, "node-logs");
      mkdirSync(logDir);
      const logs = new Map(
        test.nodes.map((name) => [name, new TextFile(join(logDir, `${name}.log`))]),
      );
      try {
        return await runVirtual(test, makeProgram, {
          observer,
          signal,
          ...options,
          log(name, level, text, timeMs) {
            const line = `${timeMs.toFixed(3)} ms ${level} ${text}`;
            logs.get(name)?.add(line);
            for (const part of line.split("\n")) logged?.(name, part, timeMs);
          },
        });
      } finally {
        // Yield one event loop turn so that Bun reports any remaining unhandled rejections.
        await new Promise((resolve) => setImmediate(resolve));
        for (const log of logs.values()) log.flush();
      }
    },
  };
}

function parseBuiltInNodeArgs(command: TestCommand): NodeCommand {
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

/** The built-in node needs `--workload` to serve g-set. */
function builtInNodeArgs({ workload, nodeArgs }: TestCommand): readonly string[] {
  return workload === "g-set" ? ["--workload", workload, ...nodeArgs] : nodeArgs;
}
