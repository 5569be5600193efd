/**
 * Starts a program under ptrace, with a seccomp filter installed.
 *
 * The filter would normally be installed between fork and exec, but Bun cannot run code at that
 * point. The tracer therefore starts a shell, called the launcher. The launcher waits until the
 * tracer has attached, and then sends itself a signal, which causes a ptrace stop. The tracer makes
 * the stopped launcher execute the system calls that install the filter, and then lets the launcher
 * exec the program.
 */

import { ARCH, SYS } from "../arch/index.ts";
import { ESRCH, PAGE_BYTES, SIGKILL, SIGUSR1, WORD_BYTES } from "./constants.ts";
import { allocate, check, libc, syscall, SyscallError, writeInt64 } from "./libc.ts";
import { ProcessMemory } from "./memory.ts";
import {
  isStopped,
  reap,
  RegisterFile,
  resume,
  resumeToSyscall,
  seize,
  stopSignal,
  waitUninterrupted,
} from "./ptrace.ts";
import { buildFilter, SECCOMP_RET_TRACE } from "./seccomp.ts";

const SHELL = "/bin/sh";

/**
 * The launcher's script. Its `read` waits for the newline that the tracer sends once it has
 * attached. If eddy dies before that, `read` sees the end of input and the shell exits.
 *
 * To keep runs repeatable, the script unsets the variables that record how eddy was invoked. They
 * matter even to a program that never uses them, because the length of their values can affect when
 * the program's runtime collects garbage.
 */
const LAUNCHER =
  'read -r attached && kill -s USR1 $$ && cd "$0" && unset _ OLDPWD SHLVL && exec "$@"';

const POSIX_SPAWN_SETSIGDEF = 0x04;
const POSIX_SPAWN_SETSIGMASK = 0x08;
const POSIX_SPAWN_SETSID = 0x80;
/** Enough for posix_spawnattr_t and for posix_spawn_file_actions_t. */
const OPAQUE_STRUCT_BYTES = 512;
const SIGSET_BYTES = 128;

const ADDR_NO_RANDOMIZE = 0x40000;
const PR_SET_NO_NEW_PRIVS = 38;
const SECCOMP_SET_MODE_FILTER = 1;
/** Keeps older kernels from enabling slow speculation mitigations for filtered threads. */
const SECCOMP_FILTER_FLAG_SPEC_ALLOW = 4;
const SYSCALL_ARGUMENT_COUNT = 6;
const FIRST_NON_STDIO_FD = 3;
const LAST_FD = 0xffffffff;

export interface SpawnOptions {
  readonly command: readonly string[];
  readonly directory: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The program's stdin, stdout and stderr. */
  readonly stdio: readonly number[];
  /** The write end of the program's stdin. The caller must not have written to it yet. */
  readonly input: number;
  /** The numbers of the system calls at which the seccomp filter stops the program. */
  readonly syscalls: readonly number[];
}

/** Returns the process ID. The process is left stopped, shortly before it execs the program. */
export function spawnTraced(options: SpawnOptions): number {
  const pid = spawnLauncher(options);
  try {
    seize(pid);
    releaseLauncher(pid, options.input);
    configure(pid, options.syscalls);
    return pid;
  } catch (error) {
    syscall(SYS.kill, pid, SIGKILL);
    reap(pid);
    throw error;
  }
}

function spawnLauncher({ command, directory, environment, stdio }: SpawnOptions): number {
  const actions = Buffer.alloc(OPAQUE_STRUCT_BYTES);
  libc.posix_spawn_file_actions_init(actions);
  for (const [target, fd] of stdio.entries()) {
    libc.posix_spawn_file_actions_adddup2(actions, fd, target);
  }

  // The program gets a session of its own, so that Ctrl+C does not reach it. Every signal is reset
  // to its default action, because the program would otherwise ignore the signals that Bun ignores.
  const attributes = Buffer.alloc(OPAQUE_STRUCT_BYTES);
  libc.posix_spawnattr_init(attributes);
  libc.posix_spawnattr_setsigdefault(attributes, Buffer.alloc(SIGSET_BYTES, 0xff));
  libc.posix_spawnattr_setflags(
    attributes,
    POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK,
  );

  const argv = packStrings([SHELL, "-c", LAUNCHER, directory, ...command]);
  const envp = packStrings(
    Object.entries(environment).flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${value}`,
    ),
  );
  const pid = new Int32Array(1);
  const errno = libc.posix_spawn(pid, Buffer.from(`${SHELL}\0`), actions, attributes, argv, envp);
  libc.posix_spawn_file_actions_destroy(actions);
  check("posix_spawn", -errno);
  return pid[0]!;
}

/** Builds a null-terminated `char *[]`. The strings follow it in the same buffer. */
function packStrings(strings: readonly string[]): Buffer {
  let offset = WORD_BYTES * (strings.length + 1);
  const textBytes = strings.reduce((sum, string) => sum + Buffer.byteLength(string) + 1, 0);
  const { bytes, address } = allocate(offset + textBytes);
  for (const [index, string] of strings.entries()) {
    writeInt64(bytes, WORD_BYTES * index, address + offset);
    offset += bytes.write(string, offset) + 1;
  }
  return bytes;
}

const NEWLINE = allocate(1);
NEWLINE.bytes.write("\n");

/**
 * Lets the launcher run until it stops at the SIGUSR1 that it sends itself. The tracer never
 * delivers that signal.
 */
function releaseLauncher(pid: number, input: number): void {
  check("write", syscall(SYS.write, input, NEWLINE.address, 1));
  // Skip any stop that precedes the SIGUSR1. Such a stop occurs if the tracer attached while the
  // kernel was still completing the exec of the shell itself.
  while (stopSignal(waitForStop(pid)) !== SIGUSR1) resume(pid);
}

function waitForStop(pid: number): number {
  const status = waitUninterrupted(pid);
  if (!isStopped(status)) throw new SyscallError("wait4", -ESRCH);
  return status;
}

/**
 * Makes the stopped launcher execute the system calls that set up its process and install the
 * filter. Then restores the launcher's registers.
 */
function configure(pid: number, syscalls: readonly number[]): void {
  const original = new RegisterFile();
  original.load(pid);
  const scratch = new RegisterFile();

  function inject(number: number, ...args: readonly number[]): number {
    scratch.values.bytes.set(original.values.bytes);
    scratch.values.repeatSyscall(number);
    for (let index = 0; index < SYSCALL_ARGUMENT_COUNT; index++) {
      scratch.values.setArgument(index, args[index] ?? 0);
    }
    scratch.store(pid);
    // One stop at the call's entry, and one at its exit.
    for (let stop = 0; stop < 2; stop++) {
      resumeToSyscall(pid);
      waitForStop(pid);
    }
    scratch.load(pid);
    return scratch.values.result;
  }

  // The next three calls serve only to make runs more repeatable, so it is not an error if the
  // kernel or the container refuses them.
  inject(SYS.close_range, FIRST_NON_STDIO_FD, LAST_FD);
  inject(SYS.personality, ADDR_NO_RANDOMIZE);
  if (ARCH.cycleCounter !== undefined) inject(SYS.prctl, ...ARCH.cycleCounter.trapArguments);

  const filterAddress = original.values.stackPointer - PAGE_BYTES;
  const memory = new ProcessMemory(pid);
  try {
    memory.writeBytes(filterAddress, buildFilter(syscalls, SECCOMP_RET_TRACE, filterAddress));
  } finally {
    memory.close();
  }
  check("prctl", inject(SYS.prctl, PR_SET_NO_NEW_PRIVS, 1));
  check(
    "seccomp",
    inject(SYS.seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, filterAddress),
  );
  original.store(pid);
}
