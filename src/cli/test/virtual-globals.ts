/**
 * Replaces the runtime's globals for programs that run inside this process. A call either behaves as
 * it would in the node's own process, or produces a warning that names it.
 */

import { Console } from "node:console";
import { Writable } from "node:stream";
import { intercept, observe } from "./intercept.ts";
import { currentProcess, type ProgramProcess } from "./virtual-process.ts";
import { replaceClocks, replaceTimers } from "./virtual-timers.ts";

let isReplaced = false;

export function replaceGlobals(): void {
  if (isReplaced) return;
  isReplaced = true;
  replaceTimers();
  replaceClocks();
  intercept(Math, "random", ({ random }) => (random() * 2 ** 21 + (random() >>> 11)) / 2 ** 53);
  replaceConsole();
  replaceStreams();
  replaceLifecycle();
  warnAboutRealTime();
}

const STDOUT_METHODS = ["log", "info", "debug", "dir", "dirxml", "table", "count"] as const;
const OTHER_METHODS = [
  "error",
  "warn",
  "trace",
  "assert",
  "clear",
  "countReset",
  "group",
  "groupCollapsed",
  "groupEnd",
  "time",
  "timeLog",
  "timeEnd",
] as const;

/** A console for each process, since it holds counters, timers and indentation. */
const consoles = new WeakMap<ProgramProcess, Console>();

function replaceConsole(): void {
  // A program also runs outside any process: at a top-level await, or after real IO. Its output must
  // not end up in eddy's stdout then either.
  const fallback = new Console(process.stderr);
  for (const name of [...STDOUT_METHODS, ...OTHER_METHODS]) {
    const usesStdout = STDOUT_METHODS.some((method) => method === name);
    console[name] = (...args: unknown[]): void => {
      const process = currentProcess();
      if (usesStdout && process) warnAboutStdout(process, `console.${name}`);
      const target = process ? consoles.getOrInsertComputed(process, makeConsole) : fallback;
      Reflect.apply(target[name], target, args);
    };
  }
}

function makeConsole(process: ProgramProcess): Console {
  const stdout = new Writable();
  stdout.write = (text: unknown) => writeToLog(process, text);
  return new Console({ stdout, ignoreErrors: false, colorMode: false });
}

function replaceStreams(): void {
  intercept(process.stderr, "write", writeToLog);
  for (const [owner, label] of [
    [process.stdout, "process.stdout.write"],
    [console, "console.write"],
  ] as const) {
    intercept(owner, "write", (process, ...args) => {
      warnAboutStdout(process, label);
      return writeToLog(process, ...args);
    });
  }
}

/** Takes the arguments of `Writable.write`. */
function writeToLog(process: ProgramProcess, ...[chunk, ...rest]: unknown[]): boolean {
  const text = chunk instanceof Uint8Array ? new TextDecoder().decode(chunk) : String(chunk);
  process.log("info", text.replace(/\n$/u, ""));
  const callback = rest.at(-1);
  if (typeof callback === "function") queueMicrotask(() => callback());
  return true;
}

function warnAboutStdout(process: ProgramProcess, call: string): void {
  process.warn(
    "stdout-write",
    `called ${call}, which writes to stdout. Here the text went to the node's log, but it would ` +
      "break a real process, whose stdout carries only messages. Use node.log or console.error.",
  );
}

/** Signals with which StdioHost exits cleanly. */
const GRACEFUL_SIGNALS: ReadonlySet<unknown> = new Set(["SIGTERM", "SIGINT"]);

function replaceLifecycle(): void {
  for (const name of ["exit", "reallyExit"]) {
    // An exit status has eight bits.
    intercept(process, name, (process, code: unknown) => process.exit(Number(code) & 0xff, null));
  }
  intercept(process, "abort", (process) => process.exit(null, "SIGABRT"));
  const { pid } = process;
  intercept(process, "kill", (process, target: unknown, signal: unknown = "SIGTERM") => {
    if (target !== pid) warnUnsupported(process, "process.kill", "the signal was not sent");
    else if (GRACEFUL_SIGNALS.has(signal)) process.exit(0, null);
    else if (typeof signal === "string") process.exit(null, signal);
    else if (signal !== 0) process.exit(null, `signal ${Number(signal)}`);
    return true;
  });
  // Discard listeners, which would fire on eddy's own events. The nemesis sends no catchable signals.
  for (const name of ["on", "once", "addListener", "prependListener"]) {
    intercept(process, name, (process, event: unknown) => {
      if (event === "uncaughtException" || event === "unhandledRejection") {
        warnUnsupported(process, `process.${name}("${event}")`, "the listener is never called");
      }
      return globalThis.process;
    });
  }
}

/** Warns about calls that take real time, while the virtual clock stands still or races ahead. */
function warnAboutRealTime(): void {
  intercept(Bun, "sleepSync", (process) => {
    warnUnsupported(process, "Bun.sleepSync", "it returns at once");
  });
  const calls: readonly (readonly [owner: object, prefix: string, names: readonly string[]])[] = [
    [globalThis, "", ["fetch"]],
    [Atomics, "Atomics.", ["wait", "waitAsync"]],
    [Bun, "Bun.", ["file", "write", "spawn", "connect", "listen", "serve"]],
    [require("node:fs/promises"), "fs.promises.", ["open", "readFile", "writeFile", "appendFile"]],
  ];
  for (const [owner, prefix, names] of calls) {
    for (const name of names) {
      observe(owner, name, (process) => {
        warnUnsupported(process, prefix + name, "it completes in real time");
      });
    }
  }
}

function warnUnsupported(process: ProgramProcess, call: string, effect: string): void {
  process.warn(
    "unsupported-call",
    `called ${call}, which is not supported inside eddy's process: ${effect}, so the verdict ` +
      "may differ. To run the node as a process, use --command 'bun FILE'.",
  );
}
