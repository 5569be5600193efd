/**
 * The processes and threads of a traced node, and the ways in which the tracer's handler for a
 * system call can end that call. If the call would block, the thread is parked: the tracer leaves
 * the thread in its ptrace stop until the call can return.
 */

import { SYS } from "./arch/index.ts";
import { type Registers } from "./arch/registers.ts";
import { BusyWait } from "./busy-wait.ts";
import { EBADF, ESRCH } from "./linux/constants.ts";
import { close, type WatchedFile } from "./linux/files.ts";
import { check, syscall } from "./linux/libc.ts";
import { BadAddress, ProcessMemory } from "./linux/memory.ts";
import { RegisterFile } from "./linux/ptrace.ts";

/** Lets the kernel execute the system call. The handler has ensured that the call cannot block. */
export const PASS_THROUGH = "pass-through";

/** Lets the kernel execute the system call, then passes the result to `onReturn`. */
export interface Observe {
  onReturn(result: number): void;
}

/**
 * How a system call ends. A number is returned to the program as the result, and the kernel does
 * not execute the call.
 */
export type Completion = number | typeof PASS_THROUGH | Observe;

/**
 * A system call that would block. Its thread stays parked until the deadline passes, a file is
 * ready, `isReady` holds, the futex is woken or a signal arrives.
 */
export interface Wait {
  /** The time on the node's clock at which the wait ends. Infinity if there is no timeout. */
  readonly deadlineNs: number;
  /** Called at the deadline, and may return a new Wait. If absent, the system call returns 0. */
  readonly onTimeout?: () => Completion | Wait;

  /** The tracer's copies of the awaited descriptors. The copies are closed when the wait ends. */
  readonly files?: readonly WatchedFile[];
  readonly isReady?: () => boolean;
  /** Called when a file is ready or `isReady` holds. If absent, the call ends with PASS_THROUGH. */
  readonly onReady?: () => Completion;

  readonly futex?: FutexWait;

  /** The signals that are blocked during the wait. Defaults to the thread's own signal mask. */
  readonly signalMask?: bigint | undefined;
  /** Signals that end the wait even though they are blocked. */
  readonly awaitedSignals?: bigint;
  /**
   * Called when a signal is deliverable. If absent, the call ends with PASS_THROUGH, so that the
   * kernel sees the pending signal and applies its own rules for EINTR and SA_RESTART.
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
  /** The time that the CPU clocks of the process and its threads show. */
  cpuTimeNs = 0;

  readonly #pidfd: number;
  /**
   * The address of the clock cell, a word in the process's memory that holds the virtual time. The
   * tracer patches the vDSO to read the time from this word.
   */
  #clockCellAddress: number | undefined;
  /** The time last written to the clock cell, or -1 if none has been written. */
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

  /** Opens the process's new address space. Call this method after an exec. */
  reopenMemory(): void {
    const memory = new ProcessMemory(this.pid);
    this.memory.close();
    this.memory = memory;
    this.hasExeced = true;
    this.#clockCellAddress = undefined;
  }

  /**
   * Undefined if the vDSO could not be patched. The tracer then hides the vDSO from the program, and
   * every clock read is a system call.
   */
  get clockCellAddress(): number | undefined {
    return this.#clockCellAddress;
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
  readonly busyWait: BusyWait = new BusyWait();

  readonly #registerFile = new RegisterFile();

  constructor(tid: number, process: Process) {
    this.tid = tid;
    this.process = process;
    this.registers = this.#registerFile.values;
  }

  get isLeader(): boolean {
    return this.tid === this.process.pid;
  }

  /** True unless `loadRegisters` has found that the thread runs a 32-bit program. */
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
