/** Reads and writes the memory of a traced process. */

import { closeSync, openSync } from "node:fs";
import { SYS } from "../arch/index.ts";
import { WORD_BYTES } from "./constants.ts";
import { allocate, readInt64, syscall, writeInt64 } from "./libc.ts";

/**
 * Thrown for an unmapped address. If the node passed that address to a system call, the tracer
 * makes the call fail with EFAULT.
 */
export class BadAddress extends Error {
  override readonly name = "BadAddress";
}

/**
 * The transfer buffer, through which every read and write passes. One buffer serves all traced
 * processes, so that the hot path allocates nothing.
 */
let transfer = allocate(64 * 1024);

/**
 * Returns the transfer buffer, with room for at least `byteCount` bytes. To write to a process,
 * fill the buffer and then call `ProcessMemory.write`.
 */
export function transferBuffer(byteCount: number): Buffer {
  if (byteCount > transfer.bytes.length) transfer = allocate(byteCount);
  return transfer.bytes;
}

/**
 * The memory of one address space. An exec replaces the address space, so the caller must then open
 * a new ProcessMemory.
 */
export class ProcessMemory {
  readonly #fd: number;

  constructor(pid: number) {
    this.#fd = openSync(`/proc/${pid}/mem`, "r+");
  }

  /**
   * Copies `byteCount` bytes from `address` to the start of the transfer buffer, and returns the
   * whole buffer. The next read or write overwrites the buffer's contents.
   */
  read(address: number, byteCount: number): Buffer {
    const bytes = transferBuffer(byteCount);
    const readCount = syscall(SYS.pread64, this.#fd, transfer.address, byteCount, address);
    if (readCount !== byteCount) throw new BadAddress();
    return bytes;
  }

  /**
   * Copies the first `byteCount` bytes of the transfer buffer to `address`. As with a debugger,
   * this works even for read-only pages.
   */
  write(address: number, byteCount: number): void {
    const writtenCount = syscall(SYS.pwrite64, this.#fd, transfer.address, byteCount, address);
    if (writtenCount !== byteCount) throw new BadAddress();
  }

  writeBytes(address: number, bytes: Uint8Array): void {
    transferBuffer(bytes.length).set(bytes);
    this.write(address, bytes.length);
  }

  readInt32(address: number): number {
    return this.read(address, 4).readInt32LE(0);
  }

  readWord(address: number): number {
    return readInt64(this.read(address, WORD_BYTES), 0);
  }

  writeWord(address: number, value: number): void {
    writeInt64(transfer.bytes, 0, value);
    this.write(address, WORD_BYTES);
  }

  close(): void {
    closeSync(this.#fd);
  }
}
