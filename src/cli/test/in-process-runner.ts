/** Runs eddy's own node, or a program built on eddy's library, inside this process in virtual time. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { makeNode } from "../../broadcast/make-node.ts";
import { formatThrown } from "../../node/errors.ts";
import { type LogLevel } from "../../node/host.ts";
import { runVirtual, type MakeGuest } from "../../tester/tester.ts";
import { TextFile } from "../../tester/system.ts";
import { UsageError } from "../option-values.ts";
import { printErr } from "../terminal.ts";
import { parseBuiltInNodeArgs } from "./built-in-node.ts";
import { loadProgram } from "./program.ts";
import { type Runner } from "./runner-types.ts";
import { type TestCommand } from "./settings.ts";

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
