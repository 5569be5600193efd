/**
 * A node's program in virtual time: a TypeScript or JavaScript file that exports `makeNode(host)`, or
 * runs a node of its own. What it imports as `eddy` is this very copy, so the executable runs it without
 * npm.
 */

import { drainMicrotasks } from "bun:jsc";
import { readFileSync, statSync } from "node:fs";
import * as eddy from "../../index.ts";
import { type Guest, type Host } from "../../node/host.ts";
import * as testing from "../../testing.ts";
import { engine } from "../../tester/system.ts";
import { MemoryHost } from "../../testing/memory-host.ts";
import { printErr } from "../terminal.ts";
import { UsageError } from "../option-values.ts";
import {
  makeProcess,
  replaceTimers,
  runIn,
  runningProcess,
  type ProgramProcess,
} from "./virtual-process.ts";

/** The names of files that can be a program. */
const SCRIPT_EXTENSION = /\.[cm]?[jt]sx?$/u;

const PROGRAM_TEMPLATE = `To run in virtual time, a program must export a makeNode function:
    import { type Host, Node, StdioHost } from "eddy";
    export function makeNode(host: Host): Node {
      const node = new Node(host);
      node.on("echo", (request) => { … });
      return node;
    }
    if (import.meta.main) await new StdioHost().run(makeNode);
To test any other program as a process, omit --virtual`;

/** Why the file at this path cannot be a program; undefined if it can be. */
export function findProgramProblem(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return `${path} does not exist`;
  if (stats.isDirectory()) return `${path} is a directory, not a file`;
  if (SCRIPT_EXTENSION.test(path)) return undefined;
  return (
    `--virtual runs only TypeScript and JavaScript, and ${path} has neither extension. Omit ` +
    "--virtual to test it as a process"
  );
}

/**
 * Returns what starts the program for a node. Rejects with a UsageError if the file at this absolute path
 * makes none.
 */
export async function loadProgram(path: string): Promise<(host: Host) => ProgramProcess> {
  // A program without these words might wait for standard input.
  if (!/makeNode|StdioHost/u.test(readFileSync(path, "utf8"))) {
    throw cannotStart(`${path} does not define makeNode`);
  }
  replaceTimers();
  replaceImports();
  const start = (host: Host): ProgramProcess => startProgram(host, path, () => loadIsolated(path));
  let isRunning = false;
  if (!engine.runInTime(() => ({ isRunning } = start(new MemoryHost())))) {
    throw new UsageError(`--bin: ${path} got stuck in an infinite loop before creating a node`);
  }
  if (isRunning) return start;
  // The program cannot be loaded at all, or has to wait for something first.
  const program = await loadShared(path);
  if (typeof program.makeNode !== "function") throw cannotStart(`${path} does not export makeNode`);
  printErr(`eddy test: ${path} uses top-level await, so all nodes share its module-level state`);
  return (host) => startProgram(host, path, () => program);
}

interface ProgramModule {
  readonly makeNode?: unknown;
}

/** The program exports makeNode, or runs its node itself, as on standard input and output. */
function startProgram(host: Host, path: string, load: () => ProgramModule): ProgramProcess {
  const process = makeProcess(host);
  runIn(process, () => {
    const { makeNode } = load();
    // What the module awaits may be there already.
    drainMicrotasks();
    if (process.isRunning || typeof makeNode !== "function") return;
    const node: unknown = makeNode(process);
    if (isNodeProgram(node)) return void process.run(node);
    const shown = Bun.inspect(node, { depth: 0 });
    throw cannotStart(`makeNode in ${path} returned ${shown}, which is not a node`);
  });
  return process;
}

/** Marks the module that is the main one of its process. */
const MAIN_QUERY = "main";

let loadCount = 0;
const loaded = new Set<string>();

/**
 * Each process has modules of its own, so that nodes share nothing, and a killed one forgets. A main
 * module that waits for the end of its node cannot be required, but has started the node by then.
 */
function loadIsolated(path: string): ProgramModule {
  for (const module of loaded) delete require.cache[module];
  const cached = new Set(Object.keys(require.cache));
  try {
    return require(`${path}?${MAIN_QUERY}${loadCount++}`);
  } catch {
    return {};
  } finally {
    for (const module of Object.keys(require.cache)) if (!cached.has(module)) loaded.add(module);
  }
}

async function loadShared(path: string): Promise<ProgramModule> {
  try {
    return await import(path);
  } catch (error) {
    // Inspected, an error of Bun's shows the place in the file, which its text does not.
    throw new UsageError(`--bin: cannot import ${path}:\n${Bun.inspect(error).trimEnd()}`);
  }
}

/** With `new` it gives the process that runs, instead of making a host. */
function StdioHost(): ProgramProcess {
  return runningProcess();
}

function replaceImports(): void {
  Bun.plugin({
    name: "eddy",
    setup(build) {
      build.onLoad({ filter: new RegExp(`\\?${MAIN_QUERY}\\d+$`, "u") }, ({ path }) => {
        const [file = ""] = path.split("?");
        const contents = readFileSync(file, "utf8").replaceAll("import.meta.main", "true");
        return { contents, loader: file.endsWith("x") ? "tsx" : "ts" };
      });
      build.module("eddy", () => ({ loader: "object", exports: { ...eddy, StdioHost } }));
      build.module("eddy/testing", () => ({ loader: "object", exports: { ...testing } }));
    },
  });
}

function cannotStart(reason: string): UsageError {
  return new UsageError(`--bin: ${reason}.\n${PROGRAM_TEMPLATE}`);
}

function isNodeProgram(node: unknown): node is Guest {
  return typeof node === "object" && node !== null && "receive" in node && "wake" in node;
}
