/** Linux on arm64: system call numbers, register layout and machine code. */

import { type Architecture, type ClockStub, type SyscallTable } from "./architecture.ts";

const AUDIT_ARCH_AARCH64 = 0xc00000b7;
const NT_ARM_SYSTEM_CALL = 0x404;

const SYSCALLS: SyscallTable = {
  eventfd2: 19,
  epoll_pwait: 22,
  fcntl: 25,
  flock: 32,
  openat: 56,
  close: 57,
  pipe2: 59,
  read: 63,
  write: 64,
  readv: 65,
  writev: 66,
  pread64: 67,
  pwrite64: 68,
  sendfile: 71,
  pselect6: 72,
  ppoll: 73,
  signalfd4: 74,
  splice: 76,
  timerfd_create: 85,
  timerfd_settime: 86,
  timerfd_gettime: 87,
  personality: 92,
  exit: 93,
  exit_group: 94,
  waitid: 95,
  futex: 98,
  nanosleep: 101,
  getitimer: 102,
  setitimer: 103,
  timer_create: 107,
  timer_gettime: 108,
  timer_settime: 110,
  timer_delete: 111,
  clock_gettime: 113,
  clock_nanosleep: 115,
  ptrace: 117,
  sched_setaffinity: 122,
  sched_getaffinity: 123,
  sched_yield: 124,
  kill: 129,
  tkill: 130,
  tgkill: 131,
  rt_sigsuspend: 133,
  rt_sigtimedwait: 137,
  rt_sigqueueinfo: 138,
  prctl: 167,
  gettimeofday: 169,
  gettid: 178,
  msgrcv: 188,
  semtimedop: 192,
  listen: 201,
  accept: 202,
  connect: 203,
  recvfrom: 207,
  setsockopt: 208,
  recvmsg: 212,
  rt_tgsigqueueinfo: 240,
  accept4: 242,
  wait4: 260,
  seccomp: 277,
  getrandom: 278,
  pidfd_send_signal: 424,
  io_uring_setup: 425,
  pidfd_open: 434,
  close_range: 436,
  pidfd_getfd: 438,
  epoll_pwait2: 441,
};

// Register positions in struct user_pt_regs, counted in 64-bit words. A system call's arguments are
// in x0 to x5.
const X0 = 0;
const X8 = 8;
const SP = 31;
const PC = 32;

/** The vDSO has no `time` on arm64. */
function assembleClockStubs(stub: ClockStub): Readonly<Record<string, Buffer>> {
  return {
    // int clock_gettime(clockid_t w0, struct timespec *x1)
    clock_gettime: assemble([
      0xd503245f, //         bti c
      0x71001c1f, //         cmp w0, CLOCK_BOOTTIME
      0x54000088, //         b.hi rare
      0x51000804, //         sub w4, w0, CLOCK_PROCESS_CPUTIME_ID
      0x7100049f, //         cmp w4, 1  ; the two CPU clocks
      0x54000088, //         b.hi common
      ...callKernel(SYSCALLS.clock_gettime), // rare:
      ...readCell(stub, SYSCALLS.clock_gettime), // common:
      ...load(3, stub.realtimeOriginSeconds),
      ...load(4, stub.monotonicOriginSeconds),
      0x7100001f, //         cmp w0, CLOCK_REALTIME
      0x7a451804, //         ccmp w0, CLOCK_REALTIME_COARSE, Z, ne
      0x9a840064, //         csel x4, x3, x4, eq
      0x8b0400a5, //         add x5, x5, x4
      0xa9001825, //         stp x5, x6, [x1]
      0x52800000, //         mov w0, 0
      0xd65f03c0, //         ret
    ]),
    // int gettimeofday(struct timeval *x0, struct timezone *x1)
    gettimeofday: assemble([
      0xd503245f, //         bti c
      ...readCell(stub, SYSCALLS.gettimeofday),
      ...load(4, stub.realtimeOriginSeconds),
      0x8b0400a5, //         add x5, x5, x4
      0xd2807d04, //         mov x4, 1000
      0x9ac408c6, //         udiv x6, x6, x4
      0xb4000040, //         cbz x0, zone
      0xa9001805, //         stp x5, x6, [x0]
      0xb4000041, // zone:   cbz x1, done
      0xf900003f, //         str xzr, [x1]
      0x52800000, // done:   mov w0, 0
      0xd65f03c0, //         ret
    ]),
  };
}

/**
 * Advances the clock cell, and leaves its seconds in x5 and its nanoseconds in x6. At the end of a
 * batch of reads, returns the result of a system call instead.
 */
function readCell(stub: ClockStub, syscall: number): readonly number[] {
  return [
    ...load(2, stub.cellAddress),
    ...load(4, stub.nsPerRead),
    0xf9400043, //         ldr x3, [x2]
    0x8b040063, //         add x3, x3, x4
    0xf9000043, //         str x3, [x2]
    ...load(4, stub.trapMask),
    0xea04007f, //         tst x3, x4
    0x54000081, //         b.ne split
    ...callKernel(syscall),
    ...load(4, 1e9), // split:
    0x9ac40865, //         udiv x5, x3, x4
    0x9b048ca6, //         msub x6, x5, x4, x3
  ];
}

/** Three instructions, because a system call number fits in 16 bits. */
function callKernel(syscall: number): readonly number[] {
  return [
    ...load(X8, syscall),
    0xd4000001, //         svc 0
    0xd65f03c0, //         ret
  ];
}

const MOVZ = 0xd2800000;
const MOVK = 0xf2800000;

/** Loads a positive constant into a register, with one instruction for every 16 bits. */
function load(register: number, value: number): readonly number[] {
  const instructions: number[] = [];
  for (let part = 0, rest = value; rest > 0; part++, rest = Math.floor(rest / 2 ** 16)) {
    instructions.push(
      (part === 0 ? MOVZ : MOVK) | (part << 21) | ((rest % 2 ** 16) << 5) | register,
    );
  }
  return instructions;
}

function assemble(instructions: readonly number[]): Buffer {
  return Buffer.from(Uint32Array.from(instructions).buffer);
}

/**
 * This architecture omits the optional `cycleCounter`. The tracer can emulate a read of arm64's
 * cycle counter (CNTVCT_EL0) only if the read traps, and most kernels cannot make the read trap.
 */
export const ARM64: Architecture = {
  auditArch: AUDIT_ARCH_AARCH64,
  syscalls: SYSCALLS,
  registers: {
    count: 34,
    stackPointer: SP,
    instructionPointer: PC,
    arguments: [0, 1, 2, 3, 4, 5],
    result: X0,
    syscallSelector: X8,
    currentSyscall: X8,
    syscallRegisterSet: NT_ARM_SYSTEM_CALL,
    syscallInstructionBytes: 4,
  },
  environment: {},
  assembleClockStubs,
};
