/** Splits a node's output into lines. */

/** The longest line accepted, enough for a read reply with several million values. */
export const MAX_LINE_BYTES: number = 64 * 1024 * 1024;

const NEWLINE = 10;

/**
 * `onTooLong` receives this many bytes from the start of an overlong line. That is enough for any
 * excerpt shown to the user.
 */
const PREFIX_BYTES = 1024;

/**
 * Reassembles lines from arbitrary chunks of bytes.
 *
 * The line reader in eddy's node (src/node/stdio/lines.ts) skips blank lines, and accepts a last
 * line that has no newline. This class does neither, because that would hide protocol violations
 * that the harness has to report. Blank lines are passed to `onLine`, and an unterminated last line
 * stays in `pendingText`.
 */
export class LineSplitter {
  readonly #onLine: (line: string) => void;
  readonly #onTooLong: ((prefix: string) => void) | undefined;
  #pending: Buffer[] = [];
  #pendingBytes = 0;

  /**
   * `onLine` receives each line without its newline. When a partial line exceeds `MAX_LINE_BYTES`,
   * the bytes received so far are discarded, and `onTooLong` receives the start of the line.
   */
  constructor(onLine: (line: string) => void, onTooLong?: (prefix: string) => void) {
    this.#onLine = onLine;
    this.#onTooLong = onTooLong;
  }

  /** The number of bytes received since the last newline. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /** The text received since the last newline. */
  get pendingText(): string {
    return Buffer.concat(this.#pending).toString();
  }

  /** Processes the next chunk. The chunk is not copied, so the caller must not overwrite it. */
  push(bytes: Uint8Array): void {
    // Avoid `bytes.buffer` if possible. For a small array, reading that property is slow, because
    // the engine has to allocate an ArrayBuffer.
    const chunk = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    let start = 0;
    for (;;) {
      const end = chunk.indexOf(NEWLINE, start);
      if (end < 0) break;
      if (this.#pendingBytes === 0) {
        this.#onLine(chunk.utf8Slice(start, end));
      } else {
        this.#append(chunk.subarray(start, end));
        this.#onLine(this.#takePending().toString());
      }
      start = end + 1;
    }
    if (start < chunk.length) this.#append(chunk.subarray(start));
    if (this.#pendingBytes > MAX_LINE_BYTES) {
      const prefix = this.#takePending().utf8Slice(0, PREFIX_BYTES);
      this.#onTooLong?.(prefix);
    }
  }

  #append(piece: Buffer): void {
    this.#pending.push(piece);
    this.#pendingBytes += piece.length;
  }

  #takePending(): Buffer {
    const pending = Buffer.concat(this.#pending);
    this.#pending = [];
    this.#pendingBytes = 0;
    return pending;
  }
}
