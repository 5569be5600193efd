/**
 * The pipes for a node's stdin, stdout and stderr.
 *
 * Maelstrom gives a node real pipes, which the node can also open by path (`/dev/stdin`,
 * `/dev/stderr`). Bun creates socket pairs instead, and Linux cannot open those by path. On Linux
 * the harness therefore uses FIFOs, which it unlinks as soon as they are open. Compared with socket
 * pairs, FIFOs add nothing to a message's round-trip time, but add 2 ms to a node's start-up time.
 *
 * On macOS the harness uses Bun's socket pairs. They are sufficient there, because opening
 * `/dev/stdin` just duplicates the descriptor. FIFOs would not work, because of two problems with
 * kqueue. First, a reader is never notified of EOF (oven-sh/bun#40099, golang/go#24164). Second,
 * kqueue reports the write end as readable, which makes Python's asyncio close that end
 * (python/cpython#145030).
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
  /**
   * The caller must read this stream until EOF, because only then is its descriptor closed. EOF may
   * come after the child has exited.
   */
  readonly stderr: AsyncIterable<Uint8Array>;
  /**
   * Closes the pipes, and discards any input that the child has not read. Call this method after
   * the child has exited.
   */
  close(): void;
}

/** Starts a process with the given stdin, stdout and stderr. */
export type Spawn = <Stdio extends number | "pipe">(
  stdio: [Stdio, Stdio, Stdio],
) => Bun.Subprocess<Stdio, Stdio, Stdio>;

/**
 * Starts a process with pipes of the given kind. Throws if the pipes cannot be created, or if
 * `spawn` throws.
 */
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
    // A blocking open of a FIFO waits until the other end is open, and a non-blocking open for
    // writing fails if there is no reader. So each FIFO is first opened by a non-blocking reader.
    // For stdin, that reader is only temporary.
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
    // Remove each FIFO by name instead of removing the directory recursively. A recursive removal
    // needs a file descriptor to list the directory, and the process may have none left.
    for (const path of paths) rmSync(path, { force: true });
    rmdirSync(directory);
  }
}

async function* readAndClose(fd: number): AsyncIterable<Uint8Array> {
  yield* Bun.file(fd).stream();
  closeSync(fd);
}

/**
 * Calls `sink.end()` and ignores any error. That call fails if the sink still holds unwritten input
 * for a process that has exited.
 */
function endQuietly(sink: FileSink): void {
  Promise.resolve(sink.end()).catch(() => {});
}

function makeFifos(paths: readonly string[]): void {
  // A separate process group keeps Ctrl+C from reaching mkfifo.
  const { success, stderr, signalCode } = Bun.spawnSync(["mkfifo", ...paths], { detached: true });
  if (success) return;
  const reason = signalCode ? `mkfifo was killed by ${signalCode}` : stderr.toString().trim();
  throw new Error(`Cannot create pipes for a node: ${reason}`);
}

/**
 * The most input that may be queued for one node. For comparison, pausing a node for 10 s in a busy
 * cluster queues about 1 MB. eddy's `storm` strategy, which floods the network on purpose, reaches
 * the limit in about 10 s.
 */
export const MAX_QUEUED_BYTES: number = 64 * 1024 * 1024;

export interface StdinHandlers {
  /** Called if the node has closed its stdin. */
  readonly onClosed: () => void;
  /** Called if the queue exceeds `MAX_QUEUED_BYTES`. */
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
        // The sink returns a promise only under backpressure. Skip the await otherwise, because
        // even awaiting a plain number is slow.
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

  /**
   * Stops writing, and calls `handler` in a microtask. The call is deferred because callers of
   * `write` do not expect to be re-entered.
   */
  #fail(handler: () => void): void {
    this.stop();
    queueMicrotask(handler);
  }
}
