/**
 * The processes and threads of a traced node, and the ways in which a handler can end a system
 * call. If the call would block, the thread is parked: the tracer leaves it in its ptrace stop
 * until the call can return.
 */

import { SYS } from "./arch/index.ts";
import { type Registers } from "./arch/registers.ts";
import { EBADF, ESRCH } from "./linux/constants.ts";
import { close, type WatchedFile } from "./linux/files.ts";
import { check, syscall } from "./linux/libc.ts";
import { BadAddress, ProcessMemory } from "./linux/memory.ts";
import { RegisterFile } from "./linux/ptrace.ts";

/** Lets the kernel execute the system call. The handler has ensured that the call cannot block. */
export const PASS_THROUGH = "pass-through";

/** Lets the kernel execute the system call, then calls back with its result. */
export interface Observe {
  onReturn(result: number): void;
}

/**
 * How a system call ends. A number is returned to the program as the result, and the kernel does
 * not execute the call.
 */
export type Completion = number | typeof PASS_THROUGH | Observe;

/** A system call that would block. Its thread stays parked until one of these conditions holds. */
export interface Wait {
  /** The time on the node's clock at which the wait ends. Infinity if there is no timeout. */
  readonly deadlineNs: number;
  /** Called at the deadline. It may return a new Wait. By default, the system call returns 0. */
  readonly onTimeout?: () => Completion | Wait;

  /** The tracer's copies of the awaited descriptors. They are closed when the wait ends. */
  readonly files?: readonly WatchedFile[];
  readonly isReady?: () => boolean;
  /** Called when a file is ready or `isReady` holds. Defaults to PASS_THROUGH. */
  readonly onReady?: () => Completion;

  readonly futex?: FutexWait;

  /** The signals that are blocked during the wait. Defaults to the thread's own signal mask. */
  readonly signalMask?: bigint | undefined;
  /** Signals that end the wait even though they are blocked. */
  readonly awaitedSignals?: bigint;
  /**
   * Called when a signal is deliverable. It defaults to PASS_THROUGH, so that the kernel sees the
   * pending signal and applies its own rules for EINTR and SA_RESTART.
   */
  readonly onSignal?: () => Completion;
}

export interface FutexWait {
  readonly address: number;
  readonly expected: number;
  readonly bitset: number;
}

export class Process {
  readonly pid: number;
  readonly parent: Process | undefined;
  /** The children that this process has not yet reaped, including those that have exited. */
  readonly children: Set<Process> = new Set();
  memory: ProcessMemory;
  hasExeced = false;
  hasExited = false;
  /**
   * True if a signal may be pending. The tracer reads the pending signals from /proc only while
   * this is set.
   */
  mayHaveSignals = false;

  readonly #pidfd: number;
  /**
   * The address of the clock cell, the word of memory from which the patched vDSO reads the time.
   */
  #clockCellAddress: number | undefined;
  #publishedNs = -1;

  constructor(pid: number, parent?: Process) {
    this.pid = pid;
    this.parent = parent;
    this.#pidfd = check("pidfd_open", syscall(SYS.pidfd_open, pid));
    try {
      this.memory = new ProcessMemory(pid);
    } catch (error) {
      close(this.#pidfd);
      throw error;
    }
    if (parent !== undefined) {
      parent.children.add(this);
      this.#clockCellAddress = parent.#clockCellAddress;
    }
  }

  /**
   * Duplicates one of the process's descriptors into the tracer. Returns undefined if the
   * descriptor is not open.
   */
  copyFile(fd: number): number | undefined {
    const copy = syscall(SYS.pidfd_getfd, this.#pidfd, fd);
    return copy === -EBADF || copy === -ESRCH ? undefined : check("pidfd_getfd", copy);
  }

  /** Opens the process's new address space. Call it after an exec. */
  reopenMemory(): void {
    const memory = new ProcessMemory(this.pid);
    this.memory.close();
    this.memory = memory;
    this.hasExeced = true;
    this.#clockCellAddress = undefined;
  }

  /**
   * True if the vDSO has been patched. If the patch failed, the tracer hides the vDSO from the
   * program, and every clock read is a system call.
   */
  get hasClockCell(): boolean {
    return this.#clockCellAddress !== undefined;
  }

  setClockCell(address: number): void {
    this.#clockCellAddress = address;
    this.#publishedNs = -1;
  }

  /** Updates the time that the patched vDSO returns. */
  publishTime(nowNs: number): void {
    if (nowNs === this.#publishedNs || this.#clockCellAddress === undefined) return;
    this.#publishedNs = nowNs;
    try {
      this.memory.writeWord(this.#clockCellAddress, nowNs);
    } catch (error) {
      // The process was killed from outside. The tracer's next `wait4` will report the exit.
      if (!(error instanceof BadAddress)) throw error;
    }
  }

  close(): void {
    this.hasExited = true;
    this.memory.close();
    close(this.#pidfd);
  }
}

export class Thread {
  readonly tid: number;
  readonly process: Process;
  /** The thread's registers as of the last call of `loadRegisters`. */
  readonly registers: Registers;

  /** True if the thread is stopped at the entry of a system call that no handler has seen yet. */
  hasNewSyscall = false;
  /** Set while the thread is parked. */
  wait: Wait | undefined;
  /** Set while the kernel executes a call whose result a handler wants to see. */
  observer: Observe | undefined;
  /** The signal to deliver when the thread next runs, or 0. */
  signal = 0;
  /** Set once the thread has called `exit` ("thread") or `exit_group` ("process"). */
  exiting: "thread" | "process" | undefined;
  /** The number of consecutive calls that found nothing to do. See syscalls/busy-wait.ts. */
  idlePolls = 0;

  readonly #registerFile = new RegisterFile();

  constructor(tid: number, process: Process) {
    this.tid = tid;
    this.process = process;
    this.registers = this.#registerFile.values;
  }

  get isLeader(): boolean {
    return this.tid === this.process.pid;
  }

  get isNative(): boolean {
    return this.#registerFile.isNative;
  }

  loadRegisters(): void {
    this.#registerFile.load(this.tid);
  }

  storeRegisters(): void {
    this.#registerFile.store(this.tid);
  }

  /** Makes the current system call return `result`. The kernel does not execute the call. */
  returnFromSyscall(result: number): void {
    this.unpark();
    this.registers.skipSyscall(result);
    this.storeRegisters();
  }

  unpark(): void {
    if (this.wait?.files !== undefined) for (const { fd } of this.wait.files) close(fd);
    this.wait = undefined;
  }
}
