/** The processes and threads of a traced node. */

import { SYS } from "./arch/index.ts";
import { type Registers } from "./arch/registers.ts";
import { EBADF, ESRCH } from "./linux/constants.ts";
import { close, type WatchedFile } from "./linux/files.ts";
import { check, syscall } from "./linux/libc.ts";
import { BadAddress, ProcessMemory } from "./linux/memory.ts";
import { RegisterFile } from "./linux/ptrace.ts";

/** Lets the kernel execute the system call. The handler has made sure that it will not block. */
export const PASS_THROUGH = "pass-through";

/** Lets the kernel execute the system call, then calls back with its result. */
export interface Observe {
  onReturn(result: number): void;
}

/** How a system call ends. A number is returned to the program without entering the kernel. */
export type Completion = number | typeof PASS_THROUGH | Observe;

/** A system call that would block. Its thread stays parked until one of these conditions holds. */
export interface Wait {
  /** On the node's clock. Infinity if there is no timeout. */
  readonly deadlineNs: number;
  /** Defaults to returning 0. It may also wait again. */
  readonly onTimeout?: () => Completion | Wait;

  /** The tracer's copies of the awaited descriptors. They are closed when the wait ends. */
  readonly files?: readonly WatchedFile[];
  readonly isReady?: () => boolean;
  /** Called when a file is ready or `isReady` holds. Defaults to PASS_THROUGH. */
  readonly onReady?: () => Completion;

  readonly futex?: FutexWait;

  /** The signals blocked during the wait, if not the thread's own mask. */
  readonly signalMask?: bigint | undefined;
  /** Signals that end the wait even though they are blocked. */
  readonly awaitedSignals?: bigint;
  /**
   * Called when a signal is deliverable. Defaults to PASS_THROUGH: the kernel sees the pending signal
   * and applies its own rules for EINTR and SA_RESTART.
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
  /** Children that it may not have waited for yet, including those that have exited. */
  readonly children: Set<Process> = new Set();
  memory: ProcessMemory;
  hasExeced = false;
  hasExited = false;
  /** Set when a signal is sent, so that /proc is only consulted when there may be one. */
  mayHaveSignals = false;

  readonly #pidfd: number;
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

  /** Duplicates one of its descriptors into the tracer. Returns undefined if it is not open. */
  copyFile(fd: number): number | undefined {
    const copy = syscall(SYS.pidfd_getfd, this.#pidfd, fd);
    return copy === -EBADF || copy === -ESRCH ? undefined : check("pidfd_getfd", copy);
  }

  /** Follows the process into the new address space of an exec. */
  reopenMemory(): void {
    const memory = new ProcessMemory(this.pid);
    this.memory.close();
    this.memory = memory;
    this.hasExeced = true;
    this.#clockCellAddress = undefined;
  }

  /** False if the vDSO is hidden, so that every clock read is a system call. */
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
      // The process was killed from outside. The next wait reports that.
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
  /** As of the last `loadRegisters`. */
  readonly registers: Registers;

  /** Stopped at the entry of a system call that no handler has seen yet. */
  hasNewSyscall = false;
  /** Set while the thread is parked. */
  wait: Wait | undefined;
  /** Set while the kernel executes a call whose result a handler wants to see. */
  observer: Observe | undefined;
  /** The signal to deliver when it next runs, or 0. */
  signal = 0;
  /** Set once it has called `exit`, which ends one thread, or `exit_group`, which ends them all. */
  exiting: "thread" | "process" | undefined;
  /** Consecutive calls that found nothing to do. See syscalls/busy-wait.ts. */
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

  /** Makes the current system call return this result without entering the kernel. */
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
