/**
 * Batched, blocking output. Writing line by line takes about twenty times as much CPU time as
 * writing in batches. The writes block in order to provide backpressure: if the reader is slow,
 * this process pauses instead of buffering output without limit.
 */

import { writeSync } from "node:fs";
import { getErrorCode } from "../errors.ts";

/** A batch is flushed early once it exceeds this many UTF-16 code units. */
const MAX_BATCH_LENGTH = 64 * 1024;

/** A UTF-16 code unit encodes to at most three bytes of UTF-8. */
const MAX_BYTES_PER_CODE_UNIT = 3;

/**
 * If the `bytes` passed to `writeAround` are at least this long, they are written directly, which
 * is cheaper than copying them into the batch.
 */
export const MIN_ZERO_COPY_BYTES: number = 32 * 1024;

/** The pause before retrying a write to a full non-blocking pipe. */
const RETRY_MS = 1;

/**
 * A buffered sink for lines. `canExpire` marks a reply to a client, which an implementation drops
 * if it has delayed the reply for too long. See `Host.write` and `Host.writeAround` for details.
 */
export interface Output {
  /** Buffers `lines` and a final line feed. */
  write(lines: string, canExpire?: boolean): void;
  /** Like `write`, for one line made of `head`, `bytes` (UTF-8) and `tail`. */
  writeAround(head: string, bytes: Uint8Array, tail: string, canExpire?: boolean): void;
  /** Blocks until everything buffered has been written. */
  flush(): void;
}

/**
 * Creates an Output for a file descriptor. If the reader has closed the pipe, `onClose` is called
 * without an argument. If a write fails for any other reason, `onClose` is called with the error.
 */
export function makeOutput(fd: number, onClose: (error?: Error) => void): Output {
  // All batches are encoded into this one buffer. A fresh buffer for each batch would cause a page
  // fault every 4 KiB.
  const buffer = Buffer.allocUnsafeSlow(4 * MAX_BATCH_LENGTH);
  let batch = "";

  function write(lines: string): void {
    batch = `${batch}${lines}\n`;
    if (batch.length > MAX_BATCH_LENGTH) flush();
  }

  function writeAround(head: string, bytes: Uint8Array, tail: string): void {
    if (bytes.length < MIN_ZERO_COPY_BYTES) {
      write(joinLine(head, bytes, tail));
      return;
    }
    flush();
    writeAll(Buffer.from(head));
    writeAll(bytes);
    writeAll(Buffer.from(`${tail}\n`));
  }

  function flush(): void {
    if (batch === "") return;
    const text = batch;
    batch = "";
    const fitsBuffer = text.length * MAX_BYTES_PER_CODE_UNIT <= buffer.length;
    writeAll(fitsBuffer ? buffer.subarray(0, buffer.write(text)) : Buffer.from(text));
  }

  function writeAll(bytes: Uint8Array): void {
    let offset = 0;
    while (offset < bytes.length) {
      try {
        offset += writeSync(fd, bytes, offset);
      } catch (error) {
        const code = getErrorCode(error);
        if (code === "EAGAIN") Bun.sleepSync(RETRY_MS);
        else if (code === "EPIPE") return onClose();
        else if (code !== "EINTR") return onClose(error instanceof Error ? error : undefined);
      }
    }
  }

  return { write, writeAround, flush };
}

/** Concatenates the arguments of `writeAround` into one string. */
export function joinLine(head: string, bytes: Uint8Array, tail: string): string {
  return head + Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString() + tail;
}
