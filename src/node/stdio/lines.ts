/** Splits a byte stream into lines. A line, or even a UTF-8 character, may span several chunks. */

import { excerpt } from "../message.ts";

/**
 * The maximum length of a line. Longer lines are skipped. The limit leaves room for the largest
 * gossip message, and for the `topology` message of a fully connected cluster of 1,000 nodes.
 * Parsing any line of this size takes less than 300 MiB of memory.
 */
export const MAX_LINE_BYTES: number = 8 * 1024 * 1024;

const LINE_FEED = 10;

/** What decoding substitutes for bytes that are not valid UTF-8. */
const REPLACEMENT_CHARACTER = "\uFFFD";

// Node.js and Bun have `utf8Slice`, but their typings omit it. It is twice as fast as `toString`.
declare global {
  interface Buffer {
    utf8Slice(start: number, end: number): string;
  }
}

export class LineSplitter {
  readonly #onLine: (line: string) => void;
  readonly #onSkip: (reason: string) => void;
  /** Holds the start of a line whose line feed has not arrived yet. */
  #partial = Buffer.alloc(0);
  /**
   * The length of the incomplete line so far. Once this length exceeds MAX_LINE_BYTES, the rest of
   * the line is discarded as it arrives.
   */
  #partialLength = 0;

  /**
   * `onLine` receives each non-blank line, trimmed. A line that exceeds MAX_LINE_BYTES or is not
   * valid UTF-8 is skipped, and `onSkip` receives the reason.
   */
  constructor(onLine: (line: string) => void, onSkip: (reason: string) => void) {
    this.#onLine = onLine;
    this.#onSkip = onSkip;
  }

  /** Emits every line that `bytes` completes, and buffers the remainder. */
  push(bytes: Uint8Array): void {
    const chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    let start = 0;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, start)) {
      if (this.#partialLength === 0 && end - start <= MAX_LINE_BYTES) {
        this.#emit(chunk, start, end);
      } else {
        this.#appendPartial(chunk.subarray(start, end));
        this.#emitPartial();
      }
      start = end + 1;
    }
    if (start < chunk.length) this.#appendPartial(chunk.subarray(start));
  }

  /** Emits the last line if the input ended without a line feed. */
  end(): void {
    this.#emitPartial();
  }

  #appendPartial(bytes: Buffer): void {
    if (this.#partialLength > MAX_LINE_BYTES) return;
    const offset = this.#partialLength;
    this.#partialLength += bytes.length;
    if (this.#partialLength > MAX_LINE_BYTES) {
      this.#onSkip(`longer than ${MAX_LINE_BYTES} bytes`);
      return;
    }
    if (this.#partialLength > this.#partial.length) {
      this.#partial = Buffer.concat([this.#partial], 2 * this.#partialLength);
    }
    bytes.copy(this.#partial, offset);
  }

  #emitPartial(): void {
    const length = this.#partialLength;
    this.#partialLength = 0;
    if (length <= MAX_LINE_BYTES) this.#emit(this.#partial, 0, length);
  }

  /**
   * Decodes one line and passes it to `onLine`. Decoding a whole chunk and then splitting it would
   * waste memory. A substring keeps its parent string alive, so if the node stored one value from
   * the chunk, the whole chunk would stay in memory.
   */
  #emit(bytes: Buffer, start: number, end: number): void {
    const text = bytes.utf8Slice(start, end);
    // Decoding invalid bytes is lossy, and would turn different values into the same one. A sender
    // may also have written the replacement character itself, in which case nothing was lost.
    if (
      text.includes(REPLACEMENT_CHARACTER) &&
      Buffer.from(text).compare(bytes, start, end) !== 0
    ) {
      this.#onSkip(`not valid UTF-8: ${excerpt(text)}`);
      return;
    }
    // Trimming also removes a carriage return and a byte order mark.
    const line = text.trim();
    if (line !== "") this.#onLine(line);
  }
}
