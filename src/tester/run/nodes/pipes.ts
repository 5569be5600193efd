/**
 * The pipes for a node's stdin, stdout and stderr.
 *
 * Bun creates socket pairs, which a node on Linux cannot open by path (`/dev/stdin`, `/dev/stderr`)
 * the way it can open Maelstrom's pipes. So Linux gets FIFOs, unlinked as soon as they are open. A
 * line's round trip takes the same time, and starting a node takes 2 ms longer.
 *
 * macOS gets the socket pairs. Opening `/dev/stdin` there just duplicates the descriptor, and FIFOs
 * do not work with kqueue: a reader is never told of EOF (oven-sh/bun#40099, golang/go#24164), and
 * the write end polls as readable, which makes Python's asyncio close it (python/cpython#145030).
 */

import { type FileSink } from "bun";
import { closeSync, constants, mkdtempSync, openSync, rmdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const { O_RDONLY, O_WRONLY, O_NONBLOCK } = constants;

export type PipeKind = "fifo" | "socket";

export function pipeKindFor(platform: NodeJS.Platform): PipeKind {
  return platform === "linux" ? "fifo" : "socket";
}

/** A child process and the harness's ends of its pipes. */
export interface PipedProcess {
  readonly child: Bun.Subprocess;
  readonly stdin: FileSink;
  readonly stdout: AsyncIterable<Uint8Array>;
  /** Must be read until EOF, which closes it. That may be after the child has exited. */
  readonly stderr: AsyncIterable<Uint8Array>;
  /** Call after the child has exited. Unread input is discarded. */
  close(): void;
}

/** Starts a process with the given stdin, stdout and stderr. */
export type Spawn = <Stdio extends number | "pipe">(
  stdio: [Stdio, Stdio, Stdio],
) => Bun.Subprocess<Stdio, Stdio, Stdio>;

/** Throws if the pipes cannot be created, or if `spawn` throws. */
export function spawnPiped(kind: PipeKind, spawn: Spawn): PipedProcess {
  return kind === "fifo" ? spawnWithFifos(spawn) : spawnWithSockets(spawn);
}

function spawnWithSockets(spawn: Spawn): PipedProcess {
  const child = spawn<"pipe">(["pipe", "pipe", "pipe"]);
  const { stdin, stdout, stderr } = child;
  return { child, stdin, stdout, stderr, close: () => endQuietly(stdin) };
}

function spawnWithFifos(spawn: Spawn): PipedProcess {
  const { childFds, stdinFd, stdoutFd, stderrFd } = openFifos();
  let child: Bun.Subprocess;
  try {
    child = spawn(childFds);
  } catch (error) {
    for (const fd of [stdinFd, stdoutFd, stderrFd]) closeSync(fd);
    throw error;
  } finally {
    for (const fd of childFds) closeSync(fd);
  }
  const stdin = Bun.file(stdinFd).writer();
  return {
    child,
    stdin,
    stdout: Bun.file(stdoutFd).stream(),
    stderr: readAndClose(stderrFd),
    close() {
      endQuietly(stdin);
      closeSync(stdinFd);
      closeSync(stdoutFd);
    },
  };
}

/** Both ends of three FIFOs. The child's ends are blocking and the harness's are not. */
interface Fifos {
  readonly childFds: [stdin: number, stdout: number, stderr: number];
  readonly stdinFd: number;
  readonly stdoutFd: number;
  readonly stderrFd: number;
}

function openFifos(): Fifos {
  const directory = mkdtempSync(join(tmpdir(), "eddy-pipes-"));
  const stdinPath = `${directory}/stdin`;
  const stdoutPath = `${directory}/stdout`;
  const stderrPath = `${directory}/stderr`;
  const paths = [stdinPath, stdoutPath, stderrPath];
  try {
    makeFifos(paths);
    // A blocking open waits for the other end, and only a reader can be opened without a peer.
    const temporaryReader = openSync(stdinPath, O_RDONLY | O_NONBLOCK);
    const stdinFd = openSync(stdinPath, O_WRONLY | O_NONBLOCK);
    const childStdin = openSync(stdinPath, O_RDONLY);
    closeSync(temporaryReader);
    const stdoutFd = openSync(stdoutPath, O_RDONLY | O_NONBLOCK);
    const childStdout = openSync(stdoutPath, O_WRONLY);
    const stderrFd = openSync(stderrPath, O_RDONLY | O_NONBLOCK);
    const childStderr = openSync(stderrPath, O_WRONLY);
    return { childFds: [childStdin, childStdout, childStderr], stdinFd, stdoutFd, stderrFd };
  } finally {
    // Remove by name: listing the directory needs a file descriptor, and there may be none left.
    for (const path of paths) rmSync(path, { force: true });
    rmdirSync(directory);
  }
}

async function* readAndClose(fd: number): AsyncIterable<Uint8Array> {
  yield* Bun.file(fd).stream();
  closeSync(fd);
}

/** Ending a sink fails if it still holds input for a process that has exited. */
function endQuietly(sink: FileSink): void {
  Promise.resolve(sink.end()).catch(() => {});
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
