/**
 * Wrappers for ptrace(2) and wait4(2). In this file, "stop" means a ptrace stop: the kernel
 * suspends a traced thread and reports a wait status, and the thread stays suspended until the
 * tracer resumes it.
 */

import { ptr } from "bun:ffi";
import { ARCH, SYS } from "../arch/index.ts";
import { Registers } from "../arch/registers.ts";
import { EINTR, SIGKILL, SIGTRAP, WNOHANG, WORD_BYTES } from "./constants.ts";
import { allocate, check, readInt64, syscall, writeInt64 } from "./libc.ts";

const PTRACE_CONT = 7;
const PTRACE_SYSCALL = 24;
const PTRACE_GETEVENTMSG = 0x4201;
const PTRACE_GETREGSET = 0x4204;
const PTRACE_SETREGSET = 0x4205;
const PTRACE_SEIZE = 0x4206;
const NT_PRSTATUS = 1;

const PTRACE_O_TRACESYSGOOD = 0x1;
const PTRACE_O_TRACEFORK = 0x2;
const PTRACE_O_TRACEVFORK = 0x4;
const PTRACE_O_TRACECLONE = 0x8;
const PTRACE_O_TRACEEXEC = 0x10;
const PTRACE_O_TRACESECCOMP = 0x80;
const PTRACE_O_EXITKILL = 0x100000;

export const EVENT_NONE = 0;
export const EVENT_FORK = 1;
export const EVENT_VFORK = 2;
export const EVENT_CLONE = 3;
export const EVENT_EXEC = 4;
export const EVENT_SECCOMP = 7;
export const EVENT_STOP = 128;

/** The stop signal at a system call's entry or exit, when PTRACE_O_TRACESYSGOOD is set. */
export const SYSCALL_TRAP: number = SIGTRAP | 0x80;

const WAIT_ALL_THREADS = 0x40000000;

/** Receives the one-word result that ptrace(2) or wait4(2) writes to memory. */
const output = allocate(WORD_BYTES);

/**
 * Attaches to a child and all its future descendants. The kernel kills the child and the
 * descendants if the tracer dies.
 */
export function seize(pid: number): void {
  const options =
    PTRACE_O_TRACESYSGOOD |
    PTRACE_O_TRACEFORK |
    PTRACE_O_TRACEVFORK |
    PTRACE_O_TRACECLONE |
    PTRACE_O_TRACEEXEC |
    PTRACE_O_TRACESECCOMP |
    PTRACE_O_EXITKILL;
  check("ptrace", syscall(SYS.ptrace, PTRACE_SEIZE, pid, 0, options));
}

// A ptrace request on a stopped thread fails only if the thread has been killed. The functions
// below do not throw in that case, because the next wait reports the thread's death.

export function resume(tid: number, signal = 0): void {
  syscall(SYS.ptrace, PTRACE_CONT, tid, 0, signal);
}

/** Resumes a thread until its next system call entry or exit. */
export function resumeToSyscall(tid: number): void {
  syscall(SYS.ptrace, PTRACE_SYSCALL, tid);
}

/**
 * Returns the ID of the thread or process that thread `tid` has just created. Thread `tid` must be
 * stopped at a fork, vfork or clone event. Returns undefined if thread `tid` has been killed.
 */
export function createdThreadId(tid: number): number | undefined {
  const result = syscall(SYS.ptrace, PTRACE_GETEVENTMSG, tid, 0, output.address);
  return result === 0 ? readInt64(output.bytes, 0) : undefined;
}

/**
 * True if the thread is still in the stop that it last reported. False if SIGKILL has ended that
 * stop.
 */
export function isInStop(tid: number): boolean {
  return syscall(SYS.ptrace, PTRACE_GETEVENTMSG, tid, 0, output.address) === 0;
}

/** Transfers one thread's registers to and from the kernel. */
export class RegisterFile {
  readonly values: Registers = new Registers(ARCH.registers);
  readonly #iovec = allocate(2 * WORD_BYTES);

  constructor() {
    writeInt64(this.#iovec.bytes, 0, ptr(this.values.bytes));
    writeInt64(this.#iovec.bytes, WORD_BYTES, this.values.bytes.length);
  }

  /**
   * True unless `load` has found a 32-bit program. Such a program has a shorter register set, which
   * shows in the iovec because the kernel writes the set's actual length there.
   */
  get isNative(): boolean {
    return readInt64(this.#iovec.bytes, WORD_BYTES) === this.values.bytes.length;
  }

  load(tid: number): void {
    syscall(SYS.ptrace, PTRACE_GETREGSET, tid, NT_PRSTATUS, this.#iovec.address);
  }

  store(tid: number): void {
    syscall(SYS.ptrace, PTRACE_SETREGSET, tid, NT_PRSTATUS, this.#iovec.address);
    const { replacedSyscall } = this.values;
    this.values.replacedSyscall = undefined;
    if (replacedSyscall !== undefined) storeSyscallNumber(tid, replacedSyscall);
  }
}

/** The buffer of `storeSyscallNumber`: a struct iovec, then the 32-bit number that it points to. */
const syscallNumberBuffer = allocate(3 * WORD_BYTES);

/** Changes the thread's current system call. On arm64, its number is in a separate register set. */
function storeSyscallNumber(tid: number, number: number): void {
  const { bytes, address } = syscallNumberBuffer;
  writeInt64(bytes, 0, address + 2 * WORD_BYTES);
  writeInt64(bytes, WORD_BYTES, Int32Array.BYTES_PER_ELEMENT);
  bytes.writeInt32LE(number, 2 * WORD_BYTES);
  syscall(SYS.ptrace, PTRACE_SETREGSET, tid, ARCH.registers.syscallRegisterSet, address);
}

/** Returned by `waitForThread` in place of a status: the thread has nothing to report yet. */
export const STILL_RUNNING = -1;
/** Returned by `waitForThread` in place of a status: the thread ID no longer exists. */
export const NO_SUCH_THREAD = -2;

/**
 * Waits until the thread stops or exits, and returns its wait status. Returns `STILL_RUNNING` if a
 * signal interrupts the wait.
 */
export function waitForThread(tid: number, flags = 0): number {
  const result = syscall(SYS.wait4, tid, output.address, WAIT_ALL_THREADS | flags);
  if (result > 0) return output.bytes.readInt32LE(0);
  return result === 0 || result === -EINTR ? STILL_RUNNING : NO_SUCH_THREAD;
}

export function pollThread(tid: number): number {
  return waitForThread(tid, WNOHANG);
}

/**
 * Like `waitForThread`, but waits again if a signal interrupts the wait. Use this function only for
 * a stop or exit that is known to be imminent.
 */
export function waitUninterrupted(tid: number): number {
  for (;;) {
    const status = waitForThread(tid);
    if (status !== STILL_RUNNING) return status;
  }
}

/** Waits for a thread that is dying, and returns its final status. */
export function reap(tid: number): number {
  for (;;) {
    const status = waitUninterrupted(tid);
    if (!isStopped(status)) return status;
    resume(tid);
  }
}

/** Kills and reaps whatever is left of a process group. */
export function reapGroup(groupId: number): void {
  syscall(SYS.kill, -groupId, SIGKILL);
  while (waitUninterrupted(-groupId) !== NO_SUCH_THREAD);
}

// The macros of <sys/wait.h>.

export function isStopped(status: number): boolean {
  return status >= 0 && (status & 0xff) === 0x7f;
}

export function stopSignal(status: number): number {
  return (status >> 8) & 0xff;
}

export function stopEvent(status: number): number {
  return status >> 16;
}

/** The signal that killed the thread, or 0 if it exited. */
export function terminationSignal(status: number): number {
  return status & 0x7f;
}

export function exitCode(status: number): number {
  return (status >> 8) & 0xff;
}
