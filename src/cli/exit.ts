/** How a command ends: by itself with an exit code, or by a signal. */

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import { type Validity } from "../tester/tester.ts";

/** How a command ends. A signal ends it with 128 and the signal's number. */
export const ExitCode = {
  valid: 0,
  invalid: 1,
  unknown: 2,
  failed: 3,
  /** EX_USAGE of sysexits.h. */
  usage: 64,
} as const;

/** "none": there is no verdict. */
export function exitCodeFor(validity: Validity | "none"): number {
  const { valid, invalid, unknown, failed } = ExitCode;
  return { true: valid, false: invalid, unknown, none: failed }[`${validity}`];
}

/**
 * Aborted at the first signal to the process, so that a command can end in order, with the exit code that
 * the signal asks for as its reason. A second signal ends the process at once.
 */
export function abortOnSignal(): AbortSignal {
  const controller = new AbortController();
  const { signal } = controller;
  const onForwardedSignal = ({ data }: MessageEvent): void => {
    controller.abort(data);
    postMessage("heard");
  };
  if (!Bun.isMainThread) addEventListener("message", onForwardedSignal);
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    if (name === "SIGHUP" && isSighupIgnored()) continue;
    process.on(name, () => {
      if (signal.aborted) process.exit(signal.reason);
      controller.abort(128 + constants.signals[name]);
    });
  }
  return signal;
}

/**
 * Runs the whole command line again in a thread of its own, and returns its exit code. A program under test
 * may never return there. Signals are heard here all the same, and end it if it does not hear them.
 */
export async function runInWorker(): Promise<number> {
  const worker = new Worker(Bun.main, { argv: process.argv.slice(2) });
  const signal = abortOnSignal();
  reraiseSigintOnExit();
  signal.addEventListener("abort", () => {
    worker.postMessage(signal.reason, { transfer: [] });
    const timeout = setTimeout(() => process.exit(signal.reason), 1000);
    worker.addEventListener("message", () => clearTimeout(timeout));
  });
  const [{ code }] = await once(worker, "close");
  return code;
}

/** Whether nohup started the process. Only Linux tells. */
function isSighupIgnored(): boolean {
  if (process.platform !== "linux") return false;
  const status = readFileSync("/proc/self/status", "utf8");
  const lastDigit = /^SigIgn:\s*\w*(\w)$/mu.exec(status)?.[1] ?? "0";
  return (Number.parseInt(lastDigit, 16) & 1) === 1;
}

/**
 * Lets a process that ends with the exit code of SIGINT die of that signal, after all else. Only then
 * does a shell end the loop in which it runs. Process 1 of a container cannot: it keeps the code.
 */
export function reraiseSigintOnExit(): void {
  process.on("exit", (code) => {
    if (code !== 128 + constants.signals.SIGINT) return;
    process.removeAllListeners("SIGINT");
    process.kill(process.pid, "SIGINT");
  });
}
