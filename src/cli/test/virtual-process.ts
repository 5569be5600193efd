/**
 * The process of a node in virtual time: what StdioHost and the machine's timers are for a program that
 * runs on standard input and output.
 */

import { describe } from "../../node/errors.ts";
import { type Guest, type Host } from "../../node/host.ts";
import { type Timer, Timers } from "../../node/timers.ts";

/**
 * Whose program runs now. What it leaves to promises is done before another node has its turn, so this
 * is true for those as well.
 */
let running: ProgramProcess | undefined;

/** Lets a program do something in the process of its node. */
export function runIn(process: ProgramProcess, work: () => void): void {
  // The tester needs its own timers when virtual time stands still.
  if (running === undefined) setImmediate(() => (running = undefined));
  running = process;
  work();
}

export interface ProgramProcess extends Host, Guest {
  readonly isRunning: boolean;
  /** Runs a guest as StdioHost does. No program sees the end of its process, so this never resolves. */
  run(source: Guest | ((host: Host) => Guest)): Promise<never>;
  /** Sets one of the timers that the program knows as setTimeout and setInterval. */
  setTimer(delayMs: number, periodMs: number, callback: () => void): Timer;
}

/** The process whose program calls `new StdioHost()`. */
export function runningProcess(): ProgramProcess {
  if (running === undefined)
    throw new Error("In virtual time, only node code can create a StdioHost");
  return running;
}

export function makeProcess(host: Host): ProgramProcess {
  const timers = new Timers();
  let program: Guest | undefined;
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
        timers.run(host.now(), (error) => host.log("error", `timer: ${describe(error)}`));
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

/** Gives programs timers of virtual time under the names that the machine has for its own. */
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
