/**
 * File descriptor operations that `node:fs` either lacks or performs too slowly for the tracer's
 * hot path.
 */

import { constants } from "node:fs";
import { SYS } from "../arch/index.ts";
import { EINTR, POLLFD, WORD_BYTES } from "./constants.ts";
import { allocate, check, errno, libc, syscall, SyscallError } from "./libc.ts";

const O_CLOEXEC = 0x80000;
const F_GETFL = 3;
const F_SETFL = 4;
const F_SETPIPE_SZ = 1031;
const F_GETPIPE_SZ = 1032;

/** The largest pipe capacity that the kernel, by default, lets an unprivileged user set. */
export const MAX_PIPE_BYTES: number = 1024 * 1024;

export interface Pipe {
  readonly readEnd: number;
  readonly writeEnd: number;
}

export function openPipe(): Pipe {
  const { bytes, address } = allocate(WORD_BYTES);
  check("pipe2", syscall(SYS.pipe2, address, O_CLOEXEC));
  return { readEnd: bytes.readInt32LE(0), writeEnd: bytes.readInt32LE(4) };
}

/** Enlarges a pipe if the user's quota of pipe memory allows it. */
export function growPipe(fd: number): void {
  syscall(SYS.fcntl, fd, F_SETPIPE_SZ, MAX_PIPE_BYTES);
}

/**
 * Returns a pipe's capacity in bytes. A new pipe normally holds 64 KiB, but it may hold as little
 * as one page if the user's quota of pipe memory is exhausted.
 */
export function pipeCapacity(fd: number): number {
  return syscall(SYS.fcntl, fd, F_GETPIPE_SZ);
}

export function close(fd: number): void {
  syscall(SYS.close, fd);
}

export function setNonBlocking(fd: number): void {
  syscall(SYS.fcntl, fd, F_SETFL, constants.O_NONBLOCK);
}

/** False if a read fails at once when there is no input, with either EAGAIN or EBADF. */
export function canReadBlock(fd: number): boolean {
  return (syscall(SYS.fcntl, fd, F_GETFL) & (constants.O_NONBLOCK | constants.O_WRONLY)) === 0;
}

/** A file descriptor of the tracer's own process, and the poll(2) events to watch for. */
export interface WatchedFile {
  readonly fd: number;
  readonly events: number;
}

/**
 * A struct pollfd is accessed as two 32-bit words. The first is the descriptor. The second has
 * `events` in its low half and `revents` in its high half.
 */
const WORDS_PER_POLLFD = POLLFD.bytes / Int32Array.BYTES_PER_ELEMENT;
const REVENTS_SHIFT = 16;

const NO_FILES: readonly WatchedFile[] = [];

let pollFds = new Int32Array(64 * WORDS_PER_POLLFD);

/** Returns the files that are ready, have hung up or report an error. Never blocks. */
export function findReadyFiles(files: readonly WatchedFile[]): readonly WatchedFile[] {
  if (countReadyFiles(files) === 0) return NO_FILES;
  return files.filter((_, index) => pollFds[WORDS_PER_POLLFD * index + 1]! >> REVENTS_SHIFT !== 0);
}

/** True if `findReadyFiles` would return at least one file. */
export function isAnyReady(files: readonly WatchedFile[]): boolean {
  return countReadyFiles(files) > 0;
}

/**
 * Calls poll(2), and returns the number of ready files. Leaves each file's `revents` in `pollFds`
 * for the caller to read.
 */
function countReadyFiles(files: readonly WatchedFile[]): number {
  if (files.length === 0) return 0;
  if (files.length * WORDS_PER_POLLFD > pollFds.length) {
    pollFds = new Int32Array(2 * files.length * WORDS_PER_POLLFD);
  }
  for (let index = 0; index < files.length; index++) {
    const { fd, events } = files[index]!;
    pollFds[WORDS_PER_POLLFD * index] = fd;
    pollFds[WORDS_PER_POLLFD * index + 1] = events;
  }
  for (;;) {
    // Retry on EINTR. The tracer's periodic signal (see heartbeat.ts) can interrupt even a poll
    // with a zero timeout.
    const readyCount = libc.poll(pollFds, files.length, 0);
    if (readyCount >= 0) return readyCount;
    if (errno() !== EINTR) throw new SyscallError("poll", -errno());
  }
}
