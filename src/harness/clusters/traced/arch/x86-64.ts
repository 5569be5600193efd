/** Linux on x86-64: system call numbers, register layout and machine code. */

import {
  type Architecture,
  type ClockStub,
  type CycleCounter,
  type SyscallTable,
} from "./architecture.ts";

const AUDIT_ARCH_X86_64 = 0xc000003e;

const SYSCALLS: SyscallTable = {
  read: 0,
  write: 1,
  close: 3,
  poll: 7,
  pread64: 17,
  pwrite64: 18,
  readv: 19,
  writev: 20,
  select: 23,
  sched_yield: 24,
  pause: 34,
  nanosleep: 35,
  getitimer: 36,
  alarm: 37,
  setitimer: 38,
  sendfile: 40,
  connect: 42,
  accept: 43,
  recvfrom: 45,
  recvmsg: 47,
  listen: 50,
  setsockopt: 54,
  exit: 60,
  wait4: 61,
  kill: 62,
  msgrcv: 70,
  fcntl: 72,
  flock: 73,
  gettimeofday: 96,
  ptrace: 101,
  rt_sigtimedwait: 128,
  rt_sigqueueinfo: 129,
  rt_sigsuspend: 130,
  personality: 135,
  prctl: 157,
  gettid: 186,
  tkill: 200,
  time: 201,
  futex: 202,
  sched_setaffinity: 203,
  sched_getaffinity: 204,
  semtimedop: 220,
  timer_create: 222,
  timer_settime: 223,
  timer_gettime: 224,
  timer_delete: 226,
  clock_gettime: 228,
  clock_nanosleep: 230,
  exit_group: 231,
  epoll_wait: 232,
  tgkill: 234,
  waitid: 247,
  openat: 257,
  pselect6: 270,
  ppoll: 271,
  splice: 275,
  epoll_pwait: 281,
  timerfd_create: 283,
  timerfd_settime: 286,
  timerfd_gettime: 287,
  accept4: 288,
  signalfd4: 289,
  eventfd2: 290,
  pipe2: 293,
  rt_tgsigqueueinfo: 297,
  seccomp: 317,
  getrandom: 318,
  pidfd_send_signal: 424,
  io_uring_setup: 425,
  pidfd_open: 434,
  close_range: 436,
  pidfd_getfd: 438,
  epoll_pwait2: 441,
};

// Indexes into struct user_regs_struct, in 64-bit words.
const R10 = 7;
const R9 = 8;
const R8 = 9;
const RAX = 10;
const RCX = 11;
const RDX = 12;
const RSI = 13;
const RDI = 14;
const ORIG_RAX = 15;
const RIP = 16;
const RSP = 19;

const PR_SET_TSC = 26;
const PR_TSC_SIGSEGV = 2;
const RDTSC = Buffer.from([0x0f, 0x31]);
const RDTSCP = Buffer.from([0x0f, 0x01, 0xf9]);

const CYCLE_COUNTER: CycleCounter = {
  trapArguments: [PR_SET_TSC, PR_TSC_SIGSEGV],
  instructionBytes: RDTSCP.length,
  emulate(registers, code, cycles) {
    const instruction = [RDTSC, RDTSCP].find((bytes) => bytes.compare(code, 0, bytes.length) === 0);
    if (instruction === undefined) return false;
    registers.set(RAX, cycles % 2 ** 32);
    registers.set(RDX, Math.floor(cycles / 2 ** 32));
    // RDTSCP also returns the CPU number.
    if (instruction === RDTSCP) registers.set(RCX, 0);
    registers.set(RIP, registers.instructionPointer + instruction.length);
    return true;
  },
};

function assembleClockStubs(stub: ClockStub): Readonly<Record<string, Buffer>> {
  const realtimeOrigin = immediate(stub.realtimeOriginSeconds, 4);
  const monotonicOrigin = immediate(stub.monotonicOriginSeconds, 4);
  // prettier-ignore
  return {
    // int clock_gettime(clockid_t edi, struct timespec *rsi)
    clock_gettime: assemble([
      "83ff07",                 //         cmp edi, CLOCK_BOOTTIME
      "7708",                   //         ja rare
      "8d47fe",                 //         lea eax, [rdi - CLOCK_PROCESS_CPUTIME_ID]
      "83f801",                 //         cmp eax, 1  ; the two CPU clocks
      "7708",                   //         ja common
      ...callKernel(SYSCALLS.clock_gettime),      // rare:
      ...readCell(stub, SYSCALLS.clock_gettime),  // common:
      `b9 ${realtimeOrigin}`,   //         mov ecx, realtimeOriginSeconds
      "85ff",                   //         test edi, edi  ; CLOCK_REALTIME
      "740a",                   //         jz store
      "83ff05",                 //         cmp edi, CLOCK_REALTIME_COARSE
      "7405",                   //         je store
      `b9 ${monotonicOrigin}`,  //         mov ecx, monotonicOriginSeconds
      "4801c8",                 // store:  add rax, rcx
      "488906",                 //         mov [rsi], rax
      "48895608",               //         mov [rsi+8], rdx
      "31c0",                   //         xor eax, eax
      "c3",                     //         ret
    ]),
    // int gettimeofday(struct timeval *rdi, struct timezone *rsi)
    gettimeofday: assemble([
      ...readCell(stub, SYSCALLS.gettimeofday),
      "4885ff",                 //         test rdi, rdi
      "7416",                   //         jz zone
      `4805 ${realtimeOrigin}`, //         add rax, realtimeOriginSeconds
      "488907",                 //         mov [rdi], rax
      "92",                     //         xchg eax, edx
      "99",                     //         cdq
      "b9 e8030000",            //         mov ecx, 1000
      "f7f1",                   //         div ecx
      "48894708",               //         mov [rdi+8], rax
      "31c0",                   // zone:   xor eax, eax
      "4885f6",                 //         test rsi, rsi
      "7403",                   //         jz done
      "488906",                 //         mov [rsi], rax
      "c3",                     // done:   ret
    ]),
    // time_t time(time_t *rdi)
    time: assemble([
      ...readCell(stub, SYSCALLS.time!),
      `4805 ${realtimeOrigin}`, //         add rax, realtimeOriginSeconds
      "4885ff",                 //         test rdi, rdi
      "7403",                   //         jz done
      "488907",                 //         mov [rdi], rax
      "c3",                     // done:   ret
    ]),
  };
}

/**
 * Advances the clock cell, and leaves its seconds in rax and its nanoseconds in rdx. At the end of a
 * batch of reads, returns the result of a system call instead.
 */
function readCell(stub: ClockStub, syscall: number): readonly string[] {
  // prettier-ignore
  return [
    `48ba ${immediate(stub.cellAddress, 8)}`,  //         mov rdx, cellAddress
    `488302 ${immediate(stub.nsPerRead, 1)}`,  //         add qword [rdx], nsPerRead
    "488b02",                                  //         mov rax, [rdx]
    `a9 ${immediate(stub.trapMask, 4)}`,       //         test eax, trapMask
    "7508",                                    //         jnz split
    ...callKernel(syscall),
    "31d2",                                    // split:  xor edx, edx
    `b9 ${immediate(1e9, 4)}`,                 //         mov ecx, 1000000000
    "48f7f1",                                  //         div rcx
  ];
}

function callKernel(syscall: number): readonly string[] {
  // prettier-ignore
  return [
    `b8 ${immediate(syscall, 4)}`,  // mov eax, syscall
    "0f05",                         // syscall
    "c3",                           // ret
  ];
}

function assemble(instructions: readonly string[]): Buffer {
  return Buffer.from(instructions.join("").replaceAll(" ", ""), "hex");
}

/** A little-endian integer as hex digits. */
function immediate(value: number, byteCount: number): string {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes.toString("hex", 0, byteCount);
}

export const X86_64: Architecture = {
  auditArch: AUDIT_ARCH_X86_64,
  syscalls: SYSCALLS,
  registers: {
    count: 27,
    stackPointer: RSP,
    instructionPointer: RIP,
    arguments: [RDI, RSI, RDX, R10, R8, R9],
    result: RAX,
    syscallSelector: RAX,
    currentSyscall: ORIG_RAX,
    syscallInstructionBytes: 2,
  },
  cycleCounter: CYCLE_COUNTER,
  // The RDRAND instruction cannot be trapped. This variable tells OpenSSL and BoringSSL (which Bun
  // uses) that the CPU lacks RDRAND.
  environment: { OPENSSL_ia32cap: "~0x4000000000000000:~0x0" },
  assembleClockStubs,
};
