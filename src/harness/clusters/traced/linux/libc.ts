/** Bindings to libc, and helpers with which the tracer makes its own raw system calls. */

import { dlopen, FFIType, ptr, read } from "bun:ffi";
import { getSystemErrorName } from "node:util";

/** A 64-bit integer. JavaScript receives it as a number if it fits in one, or else as a BigInt. */
const LONG = FFIType.i64_fast;

const { symbols } = dlopen("libc.so.6", {
  syscall: { args: [LONG, LONG, LONG, LONG, LONG, LONG, LONG], returns: LONG },
  __errno_location: { args: [], returns: "ptr" },
  dlsym: { args: ["ptr", "ptr"], returns: "ptr" },
  poll: { args: ["ptr", "i32", "i32"], returns: "i32" },
  sched_getcpu: { args: [], returns: "i32" },
  sigaction: { args: ["i32", "ptr", "ptr"], returns: "i32" },
  posix_spawn: { args: ["ptr", "ptr", "ptr", "ptr", "ptr", "ptr"], returns: "i32" },
  posix_spawn_file_actions_init: { args: ["ptr"], returns: "i32" },
  posix_spawn_file_actions_adddup2: { args: ["ptr", "i32", "i32"], returns: "i32" },
  posix_spawn_file_actions_destroy: { args: ["ptr"], returns: "i32" },
  posix_spawnattr_init: { args: ["ptr"], returns: "i32" },
  posix_spawnattr_setflags: { args: ["ptr", "i16"], returns: "i32" },
  posix_spawnattr_setsigdefault: { args: ["ptr", "ptr"], returns: "i32" },
});

export interface Libc {
  dlsym(handle: null, name: Uint8Array): number | bigint | null;
  poll(fds: Int32Array, count: number, timeoutMs: number): number;
  sched_getcpu(): number;
  sigaction(signal: number, action: Uint8Array, previous: null): number;
  posix_spawn(
    pid: Int32Array,
    path: Uint8Array,
    actions: Uint8Array,
    attributes: Uint8Array,
    argv: Uint8Array,
    envp: Uint8Array,
  ): number;
  posix_spawn_file_actions_init(actions: Uint8Array): number;
  posix_spawn_file_actions_adddup2(actions: Uint8Array, fd: number, target: number): number;
  posix_spawn_file_actions_destroy(actions: Uint8Array): number;
  posix_spawnattr_init(attributes: Uint8Array): number;
  posix_spawnattr_setflags(attributes: Uint8Array, flags: number): number;
  posix_spawnattr_setsigdefault(attributes: Uint8Array, signals: Uint8Array): number;
}

export const libc: Libc = symbols;

/**
 * The address of errno. Each thread has its own errno, but one cached address is enough, because
 * all libc calls come from the thread that loads this module.
 */
const ERRNO_ADDRESS = symbols["__errno_location"]()!;

/** Makes a system call. Like the kernel, it returns `-errno` on failure. */
export function syscall(number: number, a = 0, b = 0, c = 0, d = 0, e = 0, f = 0): number {
  const result = Number(symbols.syscall(number, a, b, c, d, e, f));
  return result === -1 ? -errno() : result;
}

/** The error number of the last libc call that failed. */
export function errno(): number {
  return read.i32(ERRNO_ADDRESS);
}

/** A failure of one of the tracer's own system calls. */
export class SyscallError extends Error {
  override readonly name = "SyscallError";
  readonly syscall: string;
  /** The name of the error, such as "EMFILE", as in the errors of `node:fs`. */
  readonly code: string;

  constructor(name: string, result: number) {
    super(`${name} failed with ${getSystemErrorName(result)}`);
    this.syscall = name;
    this.code = getSystemErrorName(result);
  }
}

/** Returns the result of a system call unchanged, or throws if the result is an error number. */
export function check(name: string, result: number): number {
  if (result < 0) throw new SyscallError(name, result);
  return result;
}

/** A buffer with a fixed address, which can be passed to system calls. */
export interface NativeBuffer {
  readonly bytes: Buffer;
  readonly address: number;
}

export function allocate(byteCount: number): NativeBuffer {
  // The garbage collector may move the contents of a small typed array, which would change the
  // address. The contents of an explicitly created ArrayBuffer are never moved.
  const bytes = Buffer.from(new ArrayBuffer(byteCount));
  return { bytes, address: ptr(bytes) };
}

/** Reads a signed 64-bit integer. The result is exact if its magnitude is at most 2^53. */
export function readInt64(bytes: Buffer, offset: number): number {
  return bytes.readUInt32LE(offset) + bytes.readInt32LE(offset + 4) * 2 ** 32;
}

export function writeInt64(bytes: Buffer, offset: number, value: number): void {
  bytes.writeUInt32LE(value >>> 0, offset);
  bytes.writeInt32LE(Math.floor(value / 2 ** 32), offset + 4);
}
