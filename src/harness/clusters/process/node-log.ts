/** The log file that captures a node's stderr. */

import { closeSync, openSync, writeSync } from "node:fs";
import { LineSplitter } from "./line-splitter.ts";
import { type ProcessOptions } from "./process-options.ts";

/**
 * The default limit on one process's stderr output. Without a limit, a node that logs in a loop
 * would fill the disk at hundreds of megabytes per second.
 */
const DEFAULT_MAX_LOG_BYTES = 512 * 1024 * 1024;

export function logPath(name: string, options: ProcessOptions): string {
  return `${options.logDir}/${name}.log`;
}

/**
 * Writes one process's stderr to its node's log file. The file is opened for appending, so the log
 * survives restarts of the node.
 */
export class NodeLog {
  readonly #fd: number;
  readonly #maxBytes: number;
  readonly #lines: LineSplitter;
  readonly #onViolation: (problem: string) => void;
  #byteCount = 0;

  /** If the size limit is exceeded, `onViolation` is called once, and later output is discarded. */
  constructor(
    name: string,
    options: ProcessOptions,
    onViolation: (problem: string) => void,
    onLine: (line: string) => void,
  ) {
    this.#fd = openSync(logPath(name, options), "a");
    this.#maxBytes = options.maxLogBytes ?? DEFAULT_MAX_LOG_BYTES;
    this.#lines = new LineSplitter((line) => {
      options.onLogLine?.(name, line);
      onLine(line);
    });
    this.#onViolation = onViolation;
  }

  /**
   * Appends a chunk of stderr. The caller must not reuse the chunk, because the line splitter keeps
   * a reference to any incomplete line instead of copying it.
   */
  write(chunk: Uint8Array): void {
    if (this.#byteCount > this.#maxBytes) return;
    this.#byteCount += chunk.length;
    writeSync(this.#fd, chunk);
    this.#lines.push(chunk);
    if (this.#byteCount > this.#maxBytes) {
      this.#onViolation(`wrote more than ${this.#maxBytes} bytes to stderr.`);
    }
  }

  close(): void {
    closeSync(this.#fd);
  }
}
