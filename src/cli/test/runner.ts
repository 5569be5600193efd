/** The two ways to run a test: processes in real time, or guests in virtual time. */

import { existsSync, mkdirSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { makeNode } from "../../broadcast/make-node.ts";
import { describe } from "../../node/errors.ts";
import { type LogLevel } from "../../node/host.ts";
import {
  quoted,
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
  whatLinkHides,
  whyNoProcesses,
  whyNotExecutable,
  type Logged,
} from "../../tester/system.ts";
import { parseNodeArgs, type NodeCommand } from "../node.ts";
import { nodeCommand, formatCommandLine } from "../self.ts";
import { printErr } from "../terminal.ts";
import { asUsageError, UsageError } from "../option-values.ts";
import { loadProgram, findProgramProblem } from "./program.ts";
import { type TestCommand } from "./settings.ts";

export interface Runner {
  run(test: TestOptions, context: RunContext): Promise<Outcome>;
  /** Hears uncaught errors if they come from nodes. Without it they come from the tester. */
  readonly onUncaught?: (error: unknown) => void;
}

interface RunContext {
  /** Takes the log of each node as node-logs/NAME.log, and in node-data/ what durable nodes keep. */
  readonly directory: string;
  /** Hears each line of the logs, if given. */
  readonly logged?: Logged | undefined;
  readonly observer: RunObserver;
  readonly signal: AbortSignal;
}

/** Rejects with a UsageError if the nodes cannot be run as the command says. */
export async function makeRunner(command: TestCommand): Promise<Runner> {
  const { workload, isVirtual, bin } = command;
  const { example } = WORKLOADS[workload];
  if (example !== undefined && usesBuiltInNode(command)) {
    // eddy's own node is gossip. Archives have no src.
    const examples = existsSync("src/examples") ? "src/examples" : "examples";
    throw new UsageError(
      `eddy's built-in node does not support the ${workload} workload; specify a node with --bin ` +
        "or --command. This bundled example passes:\n" +
        `    ${formatCommandLine(["test", "-w", workload, "--virtual", "--bin", `${examples}/${example}`])}`,
    );
  }
  if (!isVirtual) return realTimeRunner(command);
  return bin === undefined ? builtInRunner(command) : programRunner(resolve(bin), command.nodeArgs);
}

/** Whether the node is eddy itself. */
function usesBuiltInNode({ bin, shellCommand }: TestCommand): boolean {
  return bin === undefined && shellCommand === undefined;
}

function realTimeRunner(command: TestCommand): Runner {
  const problem = whyNoProcesses(process.platform);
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
      // What a node keeps under a name without a path must not meet it again in the next test.
      if (needsWorkDir) mkdirSync(dataDir);
      const dataArgs = ["--data-dir", dataDir, "--run-id", basename(resolve(directory))];
      const needsDataArgs = command.isDurable && isBuiltIn && !hasDataDir;
      const processes = {
        command: [...program, ...(needsDataArgs ? dataArgs : [])] as const,
        logFolder: logDir,
        ...(needsWorkDir && { workFolder: dataDir }),
        ...(logged && { logged }),
      };
      const stormMessages = isBuiltIn ? Infinity : undefined;
      return runReal(test, processes, { observer, signal, stormMessages });
    },
  };
}

/** The executable of a node by its absolute path, and its arguments. */
function resolveNodeCommand(command: TestCommand): readonly [string, ...string[]] {
  const { bin, shellCommand, nodeArgs } = command;
  if (shellCommand !== undefined) {
    // A node runs in the system's temporary folder, but a line such as `go run .` means this one.
    return ["/bin/sh", "-c", `cd "$0" && ${shellCommand} "$@"`, process.cwd(), ...nodeArgs];
  }
  if (bin === undefined) {
    parseBuiltInNodeArgs(command);
    return [...nodeCommand(), ...builtInNodeArgs(command)];
  }
  const path = resolve(bin);
  const problem = whyNotExecutable(path);
  if (problem !== undefined) {
    const hints = [
      /\s/u.test(bin) ? `To run a program with arguments, use --command ${quoted(bin)}` : [],
      findProgramProblem(path) ? [] : "If it exports makeNode, use --virtual to run it as is",
    ];
    throw new UsageError([`--bin: ${problem}`, ...hints.flat()].join("\n"));
  }
  const warning = whatLinkHides(path);
  if (warning !== undefined) printErr(`eddy test: ${warning}`);
  return [path, ...nodeArgs];
}

function builtInRunner(command: TestCommand): Runner {
  const { node, logLevel, data } = parseBuiltInNodeArgs(command);
  if (data !== undefined) {
    throw new UsageError(
      "node arguments: --data-dir works only in real time; with --virtual, use --durable to give the nodes simulated disks",
    );
  }
  return virtualRunner((host) => makeNode(host, node), {
    logLevel,
    hasDisks: command.isDurable,
    stormMessages: Infinity,
  });
}

/** Runs somebody's own program. */
async function programRunner(path: string, nodeArgs: readonly string[]): Promise<Runner> {
  const problem = findProgramProblem(path);
  if (problem !== undefined) throw new UsageError(`--bin: ${problem}`);
  // The program finds the arguments that it has as a process.
  process.argv.splice(1, Infinity, path, ...nodeArgs);
  const makeProgram = await loadProgram(path);
  let count = 0;
  return {
    ...virtualRunner(makeProgram, { logLevel: "info" }),
    onUncaught(error) {
      if (++count <= MAX_UNCAUGHT_REPORTS) printErr(UNCAUGHT_HEADING + describe(error));
    },
  };
}

/** A process would log it, but here it is not known which node it was. */
const UNCAUGHT_HEADING =
  "Uncaught error in a node; it keeps running, as it would in its own process:\n";

/** Each message may cause the same error again. */
const MAX_UNCAUGHT_REPORTS = 3;

interface VirtualNodeOptions {
  /** How much of the nodes' logs is kept. */
  readonly logLevel: LogLevel;
  readonly hasDisks?: boolean;
  /** eddy's own `storm` is one on purpose. */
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
        // After this turn Bun has told of the last promises that nobody handled.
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
      if (node === undefined)
        throw new UsageError("--help cannot be passed to the node; run eddy --help");
      return node;
    },
  );
}

/** The arguments of eddy's own node, which must be told if it serves g-set. */
function builtInNodeArgs({ workload, nodeArgs }: TestCommand): readonly string[] {
  return workload === "g-set" ? ["--workload", workload, ...nodeArgs] : nodeArgs;
}
