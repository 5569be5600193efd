/**
 * Logs to stderr. Lines are dropped when the process that reads stderr falls too far behind, so that
 * logging does not stall the node. Writes to a terminal still block.
 */

/**
 * Lines are dropped while more than this many characters are waiting to be written. A burst of bad
 * input can log a few hundred thousand characters at once, and the limit is high enough to keep
 * them all.
 */
const MAX_QUEUED_LENGTH = 1024 * 1024;

/** How long an exiting process waits for its queued lines to be written. */
const FLUSH_TIMEOUT_MS = 200;

export class Log {
  #queuedLength = 0;
  #droppedLines = 0;

  write(line: string): void {
    if (this.#queuedLength > MAX_QUEUED_LENGTH) {
      this.#droppedLines++;
      return;
    }
    let text = `${line}\n`;
    if (this.#droppedLines > 0) {
      text = `(log lines dropped because stderr was not being read: ${this.#droppedLines})\n${text}`;
      this.#droppedLines = 0;
    }
    this.#queuedLength += text.length;
    // Ignore errors on stderr: there is nowhere left to report them.
    if (process.stderr.listenerCount("error") === 0) process.stderr.on("error", () => {});
    process.stderr.write(text, () => {
      this.#queuedLength -= text.length;
    });
  }

  /** Waits until the queued lines have been written, but no longer than FLUSH_TIMEOUT_MS. */
  async flush(): Promise<void> {
    const deadlineMs = performance.now() + FLUSH_TIMEOUT_MS;
    while (this.#queuedLength > 0 && performance.now() < deadlineMs) await Bun.sleep(1);
  }
}
