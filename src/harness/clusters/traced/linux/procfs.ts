/** Reads the state of a thread from /proc. */

import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { getErrorCode } from "../../../../node/errors.ts";

/**
 * /proc reports CPU time in clock ticks. There are 100 per second (USER_HZ) on every supported
 * architecture.
 */
const MS_PER_CLOCK_TICK = 10;

// Fields of /proc/PID/stat, counted from the one after the program name.
const STATE_FIELD = 0;
const USER_TIME_FIELD = 11;
const SYSTEM_TIME_FIELD = 12;

export interface ThreadState {
  /**
   * True if the thread is in an interruptible sleep, which might last forever. A wait for disk IO
   * is uninterruptible, so it does not count.
   */
  readonly isSleeping: boolean;
  readonly isZombie: boolean;
  readonly cpuMs: number;
}

export function readThreadState(tid: number): ThreadState {
  const stat = readThreadFile(tid, "stat");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const ticks = Number(fields[USER_TIME_FIELD] ?? 0) + Number(fields[SYSTEM_TIME_FIELD] ?? 0);
  return {
    isSleeping: fields[STATE_FIELD] === "S",
    isZombie: fields[STATE_FIELD] === "Z",
    cpuMs: ticks * MS_PER_CLOCK_TICK,
  };
}

/**
 * Returns the number of the system call in which a thread is sleeping. Returns undefined if the
 * thread is not sleeping in a system call.
 */
export function readBlockingSyscall(tid: number): number | undefined {
  const number = Number.parseInt(readThreadFile(tid, "syscall"), 10);
  return number >= 0 ? number : undefined;
}

/** The signal sets of a thread. Each is a bit mask, in which bit N - 1 stands for signal N. */
export interface SignalState {
  /** The signals that are pending for the thread or for its whole process. */
  readonly pending: bigint;
  readonly blocked: bigint;
  readonly ignored: bigint;
  /** The signals that have a handler. */
  readonly caught: bigint;
}

export function readSignalState(tid: number): SignalState {
  const status = readThreadFile(tid, "status");
  const field = (name: string): bigint =>
    BigInt(`0x${new RegExp(`^${name}:\\t(\\w+)$`, "mu").exec(status)?.[1] ?? 0}`);
  return {
    pending: field("SigPnd") | field("ShdPnd"),
    blocked: field("SigBlk"),
    ignored: field("SigIgn"),
    caught: field("SigCgt"),
  };
}

/** True if the descriptor is an open eventfd. */
export function isEventFile(pid: number, fd: number): boolean {
  return unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === "anon_inode:[eventfd]";
}

/**
 * Returns the ID of the process that a pidfd refers to. Returns undefined if that process has been
 * reaped, or if the descriptor is not a pidfd.
 */
export function readPidfdTarget(pid: number, fd: number): number | undefined {
  const [, target] = /^Pid:\t(\d+)$/mu.exec(readThreadFile(pid, `fdinfo/${fd}`)) ?? [];
  return target === undefined ? undefined : Number(target);
}

/** Returns the IDs of a process's threads, or an empty list if the process is gone. */
export function listThreads(pid: number): readonly number[] {
  return unlessGone(() => readdirSync(`/proc/${pid}/task`).map(Number)) ?? [];
}

/** The CPU time that the threads of a process's living descendants have used. */
export function readDescendantsCpuMs(pid: number): number {
  const children = listThreads(pid).flatMap((tid) => {
    return readThreadFile(tid, "children").split(" ").filter(Boolean).map(Number);
  });
  return children
    .flatMap((child) => [
      ...listThreads(child).map((tid) => readThreadState(tid).cpuMs),
      readDescendantsCpuMs(child),
    ])
    .reduce((sum, cpuMs) => sum + cpuMs, 0);
}

/** Returns an empty string if the thread is gone. */
function readThreadFile(tid: number, name: string): string {
  return unlessGone(() => readFileSync(`/proc/${tid}/task/${tid}/${name}`, "latin1")) ?? "";
}

/**
 * Calls `read`, and returns undefined if the process or thread no longer exists. Any other error is
 * rethrown, because the tracer relies on /proc to detect a stuck thread. If the error were ignored,
 * the tracer could wait for such a thread forever.
 */
function unlessGone<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    const code = getErrorCode(error);
    if (code === "ENOENT" || code === "ESRCH") return undefined;
    throw error;
  }
}
