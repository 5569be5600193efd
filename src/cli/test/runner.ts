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
import { nodeCommand, shellLine } from "../self.ts";
import { note } from "../terminal.ts";
import { refusing, UsageError } from "../option-values.ts";
import { loadProgram, whyNotProgram } from "./program.ts";
import { type TestCommand } from "./settings.ts";

export interface Runner {
  run(test: TestOptions, context: RunContext): Promise<Outcome>;
  /** Hears uncaught errors if they come from nodes. Without it they come from the tester. */
  readonly uncaught?: (error: unknown) => void;
}

interface RunContext {
  /** Takes the log of each node as node-logs/NAME.log, and in node-data/ what durable nodes keep. */
  readonly folder: string;
  /** Hears each line of the logs, if given. */
  readonly logged?: Logged | undefined;
  readonly observer: RunObserver;
  readonly signal: AbortSignal;
}

/** Rejects with a UsageError if the nodes cannot be run as the command says. */
export async function makeRunner(command: TestCommand): Promise<Runner> {
  const { workload, isVirtual, bin } = command;
  const { example } = WORKLOADS[workload];
  if (example !== undefined && isOwn(command)) {
    // eddy's own node is gossip. Archives have no src.
    const examples = existsSync("src/examples") ? "src/examples" : "examples";
    throw new UsageError(
      `eddy's built-in node does not support the ${workload} workload; specify a node with --bin ` +
        "or --command. This bundled example passes:\n" +
        `    ${shellLine(["test", "-w", workload, "--virtual", "--bin", `${examples}/${example}`])}`,
    );
  }
  if (!isVirtual) return realRunner(command);
  return bin === undefined ? ownRunner(command) : programRunner(resolve(bin), command.nodeArgs);
}

/** Whether the node is eddy itself. */
function isOwn({ bin, shellCommand }: TestCommand): boolean {
  return bin === undefined && shellCommand === undefined;
}

function realRunner(command: TestCommand): Runner {
  const refusal = whyNoProcesses(process.platform);
  if (refusal !== undefined) throw new UsageError(refusal);
  const program = processCommandOf(command);
  const isEddy = isOwn(command);
  const hasFolder = command.isDurable && !isEddy;
  const isGiven = command.nodeArgs.some((arg) => arg.startsWith("--data-dir"));
  return {
    run(test, { folder, logged, observer, signal }) {
      const logFolder = resolve(folder, "node-logs");
      const dataFolder = resolve(folder, "node-data");
      mkdirSync(logFolder);
      // What a node keeps under a name without a path must not meet it again in the next test.
      if (hasFolder) mkdirSync(dataFolder);
      const dataArgs = ["--data-dir", dataFolder, "--run-id", basename(resolve(folder))];
      const isTold = command.isDurable && isEddy && !isGiven;
      const processes = {
        command: [...program, ...(isTold ? dataArgs : [])] as const,
        logFolder,
        ...(hasFolder && { workFolder: dataFolder }),
        ...(logged && { logged }),
      };
      const stormMessages = isEddy ? Infinity : undefined;
      return runReal(test, processes, { observer, signal, stormMessages });
    },
  };
}

/** The executable of a node by its absolute path, and its arguments. */
function processCommandOf(command: TestCommand): readonly [string, ...string[]] {
  const { bin, shellCommand, nodeArgs } = command;
  if (shellCommand !== undefined) {
    // A node runs in the system's temporary folder, but a line such as `go run .` means this one.
    return ["/bin/sh", "-c", `cd "$0" && ${shellCommand} "$@"`, process.cwd(), ...nodeArgs];
  }
  if (bin === undefined) {
    parseOwnNode(command);
    return [...nodeCommand(), ...ownNodeArgs(command)];
  }
  const path = resolve(bin);
  const problem = whyNotExecutable(path);
  if (problem !== undefined) {
    const hints = [
      /\s/u.test(bin) ? `To run a program with arguments, use --command ${quoted(bin)}` : [],
      whyNotProgram(path) ? [] : "If it exports makeNode, use --virtual to run it as is",
    ];
    throw new UsageError([`--bin: ${problem}`, ...hints.flat()].join("\n"));
  }
  const hidden = whatLinkHides(path);
  if (hidden !== undefined) note(`eddy test: ${hidden}`);
  return [path, ...nodeArgs];
}

function ownRunner(command: TestCommand): Runner {
  const { node, logLevel, data } = parseOwnNode(command);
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
  const problem = whyNotProgram(path);
  if (problem !== undefined) throw new UsageError(`--bin: ${problem}`);
  // The program finds the arguments that it has as a process.
  process.argv.splice(1, Infinity, path, ...nodeArgs);
  const makeGuest = await loadProgram(path);
  let count = 0;
  return {
    ...virtualRunner(makeGuest, { logLevel: "info" }),
    uncaught(error) {
      if (++count <= UNCAUGHT_AT_MOST) note(UNCAUGHT + describe(error));
    },
  };
}

/** A process would log it, but here it is not known which node it was. */
const UNCAUGHT = "Uncaught error in a node; it keeps running, as it would in its own process:\n";

/** Each message may cause the same error again. */
const UNCAUGHT_AT_MOST = 3;

interface Guests {
  /** How much of the nodes' logs is kept. */
  readonly logLevel: LogLevel;
  readonly hasDisks?: boolean;
  /** eddy's own `storm` is one on purpose. */
  readonly stormMessages?: number;
}

function virtualRunner(makeGuest: MakeGuest, guests: Guests): Runner {
  return {
    async run(test, { folder, logged, observer, signal }) {
      const logFolder = join(folder, "node-logs");
      mkdirSync(logFolder);
      const logs = new Map(
        test.nodes.map((name) => [name, new TextFile(join(logFolder, `${name}.log`))]),
      );
      try {
        return await runVirtual(test, makeGuest, {
          observer,
          signal,
          ...guests,
          log(name, level, text, timeMs) {
            const line = `${timeMs.toFixed(3)} ms ${level} ${text}`;
            logs.get(name)?.add(line);
            for (const each of line.split("\n")) logged?.(name, each, timeMs);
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

function parseOwnNode(command: TestCommand): NodeCommand {
  return refusing(
    (message) => `node arguments: ${message}`,
    () => {
      const node = parseNodeArgs(ownNodeArgs(command));
      if (node === undefined)
        throw new UsageError("--help cannot be passed to the node; run eddy --help");
      return node;
    },
  );
}

/** The arguments of eddy's own node, which must be told if it serves g-set. */
function ownNodeArgs({ workload, nodeArgs }: TestCommand): readonly string[] {
  return workload === "g-set" ? ["--workload", workload, ...nodeArgs] : nodeArgs;
}
