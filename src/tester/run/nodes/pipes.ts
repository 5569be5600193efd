/**
 * The pipes for a node's stdin, stdout and stderr.
 *
 * Bun would create socket pairs, which a node cannot open by path (`/dev/stdin`, `/dev/stderr`) the way
 * it can open Maelstrom's pipes. So these are FIFOs, unlinked as soon as they are open. The node's ends
 * are blocking and the harness's are not. Compared with socket pairs, a line's round trip takes the same
 * time and starting a node takes 2 ms longer.
 */

import { type FileSink } from "bun";
import { closeSync, constants, mkdtempSync, openSync, rmdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const { O_RDONLY, O_WRONLY, O_NONBLOCK } = constants;

export class Pipes {
  /** The node's file descriptors. */
  readonly child: { readonly stdin: number; readonly stdout: number; readonly stderr: number };
  readonly stdin: FileSink;
  readonly stdout: ReadableStream<Uint8Array<ArrayBuffer>>;
  /** Not closed by `close`: the reader closes it at EOF, which may come after the node has exited. */
  readonly stderrFd: number;
  readonly #stdinFd: number;
  readonly #stdoutFd: number;

  /** Throws if the FIFOs cannot be created or opened. */
  constructor() {
    const directory = mkdtempSync(join(tmpdir(), "eddy-pipes-"));
    const stdinPath = `${directory}/stdin`;
    const stdoutPath = `${directory}/stdout`;
    const stderrPath = `${directory}/stderr`;
    const paths = [stdinPath, stdoutPath, stderrPath];
    try {
      makeFifos(paths);
      // A blocking open waits for the other end, and only a reader can be opened without a peer.
      const temporaryReader = openSync(stdinPath, O_RDONLY | O_NONBLOCK);
      this.#stdinFd = openSync(stdinPath, O_WRONLY | O_NONBLOCK);
      const stdin = openSync(stdinPath, O_RDONLY);
      closeSync(temporaryReader);
      this.#stdoutFd = openSync(stdoutPath, O_RDONLY | O_NONBLOCK);
      const stdout = openSync(stdoutPath, O_WRONLY);
      this.stderrFd = openSync(stderrPath, O_RDONLY | O_NONBLOCK);
      const stderr = openSync(stderrPath, O_WRONLY);
      this.child = { stdin, stdout, stderr };
    } finally {
      // Remove by name: listing the directory needs a file descriptor, and there may be none left.
      for (const path of paths) rmSync(path, { force: true });
      rmdirSync(directory);
    }
    this.stdin = Bun.file(this.#stdinFd).writer();
    this.stdout = Bun.file(this.#stdoutFd).stream();
  }

  /** Call after spawning the node, whether or not that succeeded. */
  closeChildEnds(): void {
    for (const fd of Object.values(this.child)) closeSync(fd);
  }

  /** Call after the node has exited. Unread input is discarded. */
  close(): void {
    Promise.resolve(this.stdin.end()).catch(() => {});
    closeSync(this.#stdinFd);
    closeSync(this.#stdoutFd);
  }
}

function makeFifos(paths: readonly string[]): void {
  const { success, stderr } = Bun.spawnSync(["mkfifo", ...paths]);
  if (!success) throw new Error(`Cannot create pipes for a node: ${stderr.toString().trim()}`);
}

/**
 * The most input that may be queued for one node. Pausing a node for 10 s in a busy cluster queues
 * about 1 MB; the `storm` strategy reaches the limit in about 10 s.
 */
export const MAX_QUEUED_BYTES: number = 64 * 1024 * 1024;

export interface StdinHandlers {
  /** The node closed its stdin. */
  readonly onClosed: () => void;
  /** The queue exceeded `MAX_QUEUED_BYTES`. */
  readonly onOverflow: () => void;
}

/** Writes lines to a node's stdin, queueing them while the pipe is full. */
export class StdinWriter {
  readonly #sink: FileSink;
  readonly #handlers: StdinHandlers;
  #queued = "";
  #isWriting = false;
  #isStopped = false;

  constructor(sink: FileSink, handlers: StdinHandlers) {
    this.#sink = sink;
    this.#handlers = handlers;
  }

  write(line: string): void {
    if (this.#isStopped) return;
    this.#queued += `${line}\n`;
    if (!this.#isWriting) void this.#drain();
    else if (this.#queued.length > MAX_QUEUED_BYTES) this.#fail(this.#handlers.onOverflow);
  }

  /** Discards the queue and all later lines. */
  stop(): void {
    this.#isStopped = true;
    this.#queued = "";
  }

  async #drain(): Promise<void> {
    this.#isWriting = true;
    try {
      while (this.#queued !== "") {
        const text = this.#queued;
        this.#queued = "";
        // The sink returns a promise only under backpressure. Otherwise, avoid the cost of an await.
        const written = this.#sink.write(text);
        if (typeof written !== "number") await written;
        const flushed = this.#sink.flush();
        if (typeof flushed !== "number") await flushed;
      }
    } catch {
      if (!this.#isStopped) this.#fail(this.#handlers.onClosed);
    }
    this.#isWriting = false;
  }

  /** Defers the handler, because callers of `write` do not expect to be re-entered. */
  #fail(handler: () => void): void {
    this.stop();
    queueMicrotask(handler);
  }
}
