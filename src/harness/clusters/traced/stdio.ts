/**
 * The pipes to a traced node. The harness's end of each pipe is non-blocking, because the node is
 * stopped while the harness uses the pipes. If the harness blocked on a pipe, it would wait forever
 * for the stopped node to read or write.
 */

import { SYS } from "./arch/index.ts";
import { EPIPE, POLLOUT } from "./linux/constants.ts";
import {
  close,
  growPipe,
  isAnyReady,
  MAX_PIPE_BYTES,
  openPipe,
  pipeCapacity,
  setNonBlocking,
} from "./linux/files.ts";
import { allocate, syscall } from "./linux/libc.ts";

/** The buffer that every `OutputPipe` reads into. */
const readBuffer = allocate(MAX_PIPE_BYTES);

/** The capacity of a pipe that has not been enlarged. */
const DEFAULT_PIPE_BYTES = 64 * 1024;

const MIN_QUEUE_BYTES = 4096;

/** The node's stdin, with a queue for the input that does not fit in the pipe. */
export class InputPipe {
  readonly fd: number;
  /** The node's end of the pipe. The caller closes this descriptor once the node has started. */
  readonly childFd: number;
  /** True once a write has found that the node closed its end. */
  isBroken = false;
  /** Holds the queued input, in the bytes from `#start` up to `#end`. */
  #queue = allocate(MIN_QUEUE_BYTES);
  #start = 0;
  #end = 0;

  constructor() {
    const { readEnd, writeEnd } = openPipe();
    this.fd = writeEnd;
    this.childFd = readEnd;
    setNonBlocking(writeEnd);
  }

  get queuedBytes(): number {
    return this.#end - this.#start;
  }

  /** True if `flush` would make progress. */
  get canFlush(): boolean {
    return this.queuedBytes > 0 && isAnyReady([{ fd: this.fd, events: POLLOUT }]);
  }

  enqueue(line: string): void {
    if (this.isBroken) return;
    const text = `${line}\n`;
    this.#reserve(Buffer.byteLength(text));
    this.#end += this.#queue.bytes.write(text, this.#end);
  }

  /** Writes as much of the queue as the pipe accepts. */
  flush(): void {
    if (this.queuedBytes === 0) return;
    const byteCount = Math.min(this.queuedBytes, DEFAULT_PIPE_BYTES);
    const result = syscall(SYS.write, this.fd, this.#queue.address + this.#start, byteCount);
    this.isBroken = result === -EPIPE;
    this.#start += this.isBroken ? this.queuedBytes : Math.max(0, result);
    if (this.#start === this.#end) {
      this.#start = 0;
      this.#end = 0;
    }
  }

  /** Makes room for this many more bytes at the end of the queue. */
  #reserve(byteCount: number): void {
    if (this.#end + byteCount <= this.#queue.bytes.length) return;
    const queue = allocate(Math.max(MIN_QUEUE_BYTES, 2 * (this.queuedBytes + byteCount)));
    this.#end = this.#queue.bytes.copy(queue.bytes, 0, this.#start, this.#end);
    this.#start = 0;
    this.#queue = queue;
  }

  close(): void {
    close(this.fd);
  }
}

/** The node's stdout or stderr. */
export class OutputPipe {
  readonly fd: number;
  /** The node's end of the pipe. The caller closes this descriptor once the node has started. */
  readonly childFd: number;
  /** True once the node has closed its end. */
  hasEnded = false;
  readonly #initialCapacity: number;
  #chunks: Buffer[] = [];
  #drainedBytes = 0;
  #isEnlarged = false;

  constructor() {
    const { readEnd, writeEnd } = openPipe();
    this.fd = readEnd;
    this.childFd = writeEnd;
    this.#initialCapacity = pipeCapacity(readEnd);
    setNonBlocking(readEnd);
  }

  /** The number of bytes drained since the last call of `resetCount`. */
  get drainedBytes(): number {
    return this.#drainedBytes;
  }

  /**
   * True if `drainedBytes` is so large that the pipe may have been full before it was drained. The
   * threshold is well below the pipe's capacity, because a pipe can be full while it holds less
   * than its capacity. The kernel stores the data in pages, and small writes can leave the end of
   * each page unused.
   */
  get mayHaveBeenFull(): boolean {
    return this.#drainedBytes >= this.#initialCapacity / 4;
  }

  /** Moves the pipe's contents into a buffer. Returns false if the pipe was empty. */
  drain(): boolean {
    const byteCount = syscall(SYS.read, this.fd, readBuffer.address, readBuffer.bytes.length);
    if (byteCount === 0) this.hasEnded = true;
    if (byteCount <= 0) return false;
    const chunk = Buffer.allocUnsafe(byteCount);
    readBuffer.bytes.copy(chunk, 0, 0, byteCount);
    this.#chunks.push(chunk);
    this.#drainedBytes += byteCount;
    return true;
  }

  /**
   * Increases the pipe's capacity. Call this method only for a pipe that has filled up, because
   * pipe memory counts against a per-user quota.
   */
  enlarge(): void {
    if (!this.#isEnlarged) growPipe(this.fd);
    this.#isEnlarged = true;
  }

  /** Removes and returns the buffered output. */
  take(): readonly Buffer[] {
    const chunks = this.#chunks;
    if (chunks.length > 0) this.#chunks = [];
    return chunks;
  }

  resetCount(): void {
    this.#drainedBytes = 0;
  }

  close(): void {
    close(this.fd);
  }
}
