/** Splits a byte stream into lines. A line, or even a UTF-8 character, may span several chunks. */

/**
 * The maximum length of a line. Longer lines are skipped. The limit leaves room for the largest
 * gossip message, and for the `topology` message of a fully connected cluster of 1,000 nodes.
 * Parsing any line of this size takes less than 300 MiB of memory.
 */
export const MAX_LINE_BYTES: number = 8 * 1024 * 1024;

const LINE_FEED = 10;

// Node.js and Bun have `utf8Slice`, but their typings omit it. It is twice as fast as `toString`.
declare global {
  interface Buffer {
    utf8Slice(start: number, end: number): string;
  }
}

export class LineSplitter {
  readonly #onLine: (line: string) => void;
  readonly #onOverlong: () => void;
  /** Holds the start of a line whose line feed has not arrived yet. */
  #partial = Buffer.alloc(0);
  /**
   * The length of the incomplete line so far. Once this length exceeds MAX_LINE_BYTES, the rest of
   * the line is discarded as it arrives.
   */
  #partialLength = 0;

  /**
   * `onLine` receives each non-blank line, trimmed. `onOverlong` is called once for each line that
   * exceeds MAX_LINE_BYTES.
   */
  constructor(onLine: (line: string) => void, onOverlong: () => void) {
    this.#onLine = onLine;
    this.#onOverlong = onOverlong;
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
      this.#onOverlong();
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
    // Trimming also removes a carriage return and a byte order mark.
    const line = bytes.utf8Slice(start, end).trim();
    if (line !== "") this.#onLine(line);
  }
}
