/**
 * Runs eddy's own node, or a program built on eddy's library, inside this process in virtual time.
 */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { makeNode } from "../../broadcast/make-node.ts";
import { formatThrown } from "../../node/errors.ts";
import { type LogLevel } from "../../node/host.ts";
import { ExceptionCollector, runVirtual, type NodeFactory } from "../../tester/tester.ts";
import { engine, TextFile } from "../../tester/system.ts";
import { UsageError } from "../option-values.ts";
import { printErr } from "../terminal.ts";
import { parseBuiltInNodeArgs } from "./built-in-node.ts";
import { findNodeByStack, loadProgram } from "./program.ts";
import { type RunContext, type Runner } from "./runner-types.ts";
import { type TestCommand } from "./settings.ts";
import { currentProcess, leaveProcess, outsideProcess, ProcessExit } from "./virtual-process.ts";

export function builtInRunner(command: TestCommand): Runner {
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
export async function programRunner(path: string, nodeArgs: readonly string[]): Promise<Runner> {
  // Give the program the argv that it would have as a process.
  process.argv.splice(1, Infinity, path, ...nodeArgs);
  const makeProgram = await loadProgram(path);
  const rejections = new Map<string, string>();
  const runner = virtualRunner(
    makeProgram,
    { logLevel: "info", engine: PROGRAM_ENGINE },
    rejections,
  );
  let unattributedCount = 0;
  return {
    run: (test, context) => runner.run(test, withRealGlobals(context)),
    onUncaught(error) {
      if (error instanceof ProcessExit) return;
      const text = formatThrown(error);
      const current = currentProcess();
      // Bun reports an unhandled rejection only when the simulation yields to the event loop. No
      // node is running by then, so the node has to be identified from the stack trace.
      const node = findNodeByStack(text);
      if (current !== undefined) current.logUncaught(error);
      else if (node !== undefined) rejections.getOrInsert(node, text);
      else if (++unattributedCount <= MAX_UNCAUGHT_REPORTS) printErr(UNCAUGHT_HEADING + text);
    },
  };
}

/**
 * The simulation engine for a user's program. Globals such as `setTimeout` are virtual while a
 * node's code runs. This engine restores the real ones as soon as that code finishes or is aborted.
 */
const PROGRAM_ENGINE: typeof engine = {
  ...engine,
  settle(clockReads) {
    void engine.settle(clockReads);
    leaveProcess();
  },
  runInTime(work, timeoutMs) {
    try {
      return engine.runInTime(work, timeoutMs);
    } finally {
      leaveProcess();
    }
  },
};

/**
 * Wraps the context's listeners so that they see the real timers and clocks. The listeners are
 * called synchronously when a node writes output, so they would otherwise see the virtual ones.
 */
function withRealGlobals(context: RunContext): RunContext {
  const { onLog, observer } = context;
  return {
    ...context,
    onLog: onLog && outsideProcess(onLog),
    observer: {
      ...observer,
      ...(observer.phase && { phase: outsideProcess(observer.phase.bind(observer)) }),
      ...(observer.operation && { operation: outsideProcess(observer.operation.bind(observer)) }),
      ...(observer.network && { network: outsideProcess(observer.network) }),
    },
  };
}

/** Printed above an uncaught error that cannot be attributed to any node. */
const UNCAUGHT_HEADING =
  "Uncaught error in a node; the node keeps running, as it would in its own process:\n";

/**
 * At most this many unattributed errors are printed, because the same error may recur on every
 * message.
 */
const MAX_UNCAUGHT_REPORTS = 3;

interface VirtualNodeOptions {
  readonly logLevel: LogLevel;
  readonly hasDisks?: boolean;
  readonly engine?: typeof engine;
  /**
   * How many messages the nodes may send beyond their budget before the test is stopped as a
   * message storm. The built-in node has no limit, because its `storm` strategy causes a storm on
   * purpose.
   */
  readonly stormMessages?: number;
}

/**
 * Returns a runner that runs the nodes inside this process. During a run, the caller adds each
 * node's first unhandled rejection to `rejections`. The rejections are logged only at the end of
 * the run, because the moment at which Bun reports them is not deterministic.
 */
function virtualRunner(
  makeProgram: NodeFactory,
  options: VirtualNodeOptions,
  rejections = new Map<string, string>(),
): Runner {
  return {
    async run(test, { directory, onLog, observer, signal }) {
      const logDir = join(directory, "node-logs");
      mkdirSync(logDir);
      const logs = new Map(
        test.nodes.map((name) => [name, new TextFile(join(logDir, `${name}.log`))]),
      );
      function log(name: string, level: LogLevel, text: string, timeMs: number): void {
        const line = `${timeMs.toFixed(3)} ms ${level} ${text}`;
        logs.get(name)?.add(line);
        for (const part of line.split("\n")) onLog?.(name, part, timeMs);
      }
      rejections.clear();
      try {
        const outcome = await runVirtual(test, makeProgram, { observer, signal, ...options, log })
          // Yield one event loop turn so that Bun reports any remaining unhandled rejections.
          .finally(() => new Promise((resolve) => setImmediate(resolve)));
        const collector = new ExceptionCollector({ now: () => outcome.durationMs });
        for (const [name, text] of rejections) {
          log(name, "error", `Unhandled rejection during the test: ${text}`, outcome.durationMs);
          for (const line of text.split("\n")) collector.push(name, line);
        }
        return { ...outcome, exceptions: [...outcome.exceptions, ...collector.list()] };
      } finally {
        for (const file of logs.values()) file.flush();
      }
    },
  };
}
