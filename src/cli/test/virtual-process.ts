/**
 * Emulates a node's process in virtual time. It replaces StdioHost and the global timers for
 * programs that were written to run on stdin and stdout.
 */

import { formatThrown } from "../../node/errors.ts";
import { type NodeProgram, type Host } from "../../node/host.ts";
import { type Timer, Timers } from "../../node/timers.ts";

/**
 * The process whose code is executing. Microtasks drain before another node is scheduled, so this
 * also holds inside promise callbacks.
 */
let running: ProgramProcess | undefined;

/** Runs `work` with `process` as the current process. */
export function runIn(process: ProgramProcess, work: () => void): void {
  // Reset when the simulation yields to the event loop, where the harness needs real timers.
  if (running === undefined) setImmediate(() => (running = undefined));
  running = process;
  work();
}

export interface ProgramProcess extends Host, NodeProgram {
  readonly isRunning: boolean;
  /**
   * Mirrors `StdioHost.run`. It never resolves, because a program does not observe its own exit.
   */
  run(source: NodeProgram | ((host: Host) => NodeProgram)): Promise<never>;
  /** Backs the program's `setTimeout` and `setInterval`. */
  setTimer(delayMs: number, periodMs: number, callback: () => void): Timer;
}

/** Returns the current process, for `new StdioHost()`. */
export function runningProcess(): ProgramProcess {
  if (running === undefined) {
    throw new Error("In virtual time, only node code can create a StdioHost");
  }
  return running;
}

export function makeProcess(host: Host): ProgramProcess {
  const timers = new Timers();
  let program: NodeProgram | undefined;
  let programWakeMs = Infinity;
  const scheduleWake = (): void => host.wakeAt(Math.min(timers.next, programWakeMs));

  const process: ProgramProcess = {
    logLevel: host.logLevel,
    get isBacklog() {
      return host.isBacklog === true;
    },
    now: () => host.now(),
    random: () => host.random(),
    write: (lines) => host.write(lines),
    writeAround: (head, bytes, tail) => host.writeAround(head, bytes, tail),
    log: (level, text) => host.log(level, text),
    openDisk: (...args) => host.openDisk?.(...args),
    wakeAt(timeMs) {
      programWakeMs = timeMs;
      scheduleWake();
    },
    setTimer(delayMs, periodMs, callback) {
      const timer = timers.set(host.now() + delayMs, periodMs, callback);
      scheduleWake();
      return timer;
    },
    get isRunning() {
      return program !== undefined;
    },
    run(source) {
      program = typeof source === "function" ? source(process) : source;
      return new Promise(() => {});
    },
    receive: (line) => runIn(process, () => program?.receive(line)),
    wake() {
      runIn(process, () => {
        timers.run(host.now(), (error) =>
          host.log("error", `Timer callback failed: ${formatThrown(error)}`),
        );
        if (host.now() >= programWakeMs) {
          programWakeMs = Infinity;
          program?.wake();
        }
        scheduleWake();
      });
    },
  };
  return process;
}

/** Patches the global timer functions to use virtual time while a program is executing. */
export function replaceTimers(): void {
  const { setTimeout, setInterval, clearTimeout } = globalThis;
  const virtualise = (set: typeof setTimeout | typeof setInterval, isPeriodic: boolean) => {
    return (
      callback: (...args: unknown[]) => void,
      delay?: number,
      ...args: unknown[]
    ): unknown => {
      if (running === undefined) return set(callback, delay, ...args);
      const delayMs = Math.max(1, Number(delay) || 0);
      const timer = running.setTimer(delayMs, isPeriodic ? delayMs : 0, () => callback(...args));
      const self = (): unknown => timer;
      return Object.assign(timer, { ref: self, unref: self });
    };
  };
  const clear = (timer?: Timer | NodeJS.Timeout): void => {
    if (timer !== undefined && "cancel" in timer) timer.cancel();
    else clearTimeout(timer);
  };
  Object.assign(globalThis, {
    setTimeout: virtualise(setTimeout, false),
    setInterval: virtualise(setInterval, true),
    clearTimeout: clear,
    clearInterval: clear,
  });
}
