/** Everything the tracer needs to know about a CPU architecture. */

import { type RegisterLayout, type Registers } from "./registers.ts";

/** System calls that every supported architecture has. */
type CommonSyscall =
  | "accept"
  | "accept4"
  | "clock_gettime"
  | "clock_nanosleep"
  | "close"
  | "close_range"
  | "connect"
  | "epoll_pwait"
  | "epoll_pwait2"
  | "eventfd2"
  | "exit"
  | "exit_group"
  | "fcntl"
  | "flock"
  | "futex"
  | "getitimer"
  | "getrandom"
  | "gettid"
  | "gettimeofday"
  | "io_uring_setup"
  | "kill"
  | "listen"
  | "msgrcv"
  | "nanosleep"
  | "openat"
  | "personality"
  | "pidfd_getfd"
  | "pidfd_open"
  | "pidfd_send_signal"
  | "pipe2"
  | "ppoll"
  | "prctl"
  | "pread64"
  | "pselect6"
  | "ptrace"
  | "pwrite64"
  | "read"
  | "readv"
  | "recvfrom"
  | "recvmsg"
  | "rt_sigqueueinfo"
  | "rt_sigsuspend"
  | "rt_sigtimedwait"
  | "rt_tgsigqueueinfo"
  | "sched_getaffinity"
  | "sched_setaffinity"
  | "sched_yield"
  | "seccomp"
  | "semtimedop"
  | "sendfile"
  | "setitimer"
  | "setsockopt"
  | "signalfd4"
  | "splice"
  | "tgkill"
  | "timer_create"
  | "timer_delete"
  | "timer_gettime"
  | "timer_settime"
  | "timerfd_create"
  | "timerfd_gettime"
  | "timerfd_settime"
  | "tkill"
  | "wait4"
  | "waitid"
  | "write"
  | "writev";

/** Older system calls that newer architectures omit. */
type LegacySyscall = "alarm" | "epoll_wait" | "pause" | "poll" | "select" | "time";

export type SyscallName = CommonSyscall | LegacySyscall;

export type SyscallTable = Readonly<
  Record<CommonSyscall, number> & Partial<Record<LegacySyscall, number>>
>;

/** Emulation of an instruction that reads the CPU's cycle counter. */
export interface CycleCounter {
  /** The `prctl` arguments that make the instruction raise SIGSEGV, which the tracer intercepts. */
  readonly trapArguments: readonly number[];
  /** The length of the instruction's longest encoding. */
  readonly instructionBytes: number;
  /**
   * Emulates the instruction at the start of `code`. Returns false if that instruction does not
   * read the cycle counter.
   */
  emulate(registers: Registers, code: Buffer, cycles: number): boolean;
}

/**
 * Parameters of a clock stub, the machine code that replaces one of the vDSO's clock functions. See
 * vdso.ts.
 */
export interface ClockStub {
  /** The address of the clock cell, the word in the node's memory that holds the virtual time. */
  readonly cellAddress: number;
  /** The amount that the stub adds to the cell on every read, so that timestamps are distinct. */
  readonly nsPerRead: number;
  /**
   * The stub makes a real system call whenever these bits of the cell are all zero. That call lets
   * the tracer regain control from a loop that only reads the clock. The stub marks the call by
   * passing the cell's address as a third argument.
   */
  readonly trapMask: number;
  /** The time that CLOCK_REALTIME shows when the cell is zero. */
  readonly realtimeOriginSeconds: number;
  /** The time that CLOCK_MONOTONIC shows when the cell is zero. */
  readonly monotonicOriginSeconds: number;
}

export interface Architecture {
  /** The AUDIT_ARCH value that seccomp reports for native system calls. */
  readonly auditArch: number;
  readonly syscalls: SyscallTable;
  readonly registers: RegisterLayout;
  readonly cycleCounter?: CycleCounter;
  /** Environment variables that keep libraries from using a hardware random number generator. */
  readonly environment: Readonly<Record<string, string>>;
  /** Returns the stub for each clock function, by the function's name in libc. */
  assembleClockStubs(stub: ClockStub): Readonly<Record<string, Buffer>>;
}
