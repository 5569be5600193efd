/**
 * The pipes to a node's standard input, and from its standard output and error. Bun would make socket
 * pairs, which a node cannot open by name (`/dev/stdin`, `/dev/stderr`), as it can the pipes that it gets
 * from a Maelstrom. So these are named pipes of the system, whose names are gone once they are open.
 *
 * The node's ends block, as those of pipes do; ours do not. Measured against socket pairs: the same
 * time for a line there and back, 2 ms more to start a node.
 */

import { type FileSink } from "bun";
import { closeSync, constants, mkdtempSync, openSync, rmdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const { O_RDONLY, O_WRONLY, O_NONBLOCK } = constants;

export class Pipes {
  /** The node's ends, to be closed by `started`. */
  readonly stdin: number;
  readonly stdout: number;
  readonly stderr: number;
  readonly input: FileSink;
  readonly output: ReadableStream<Uint8Array<ArrayBuffer>>;
  /** From the node's standard error; to be closed by who has read it to its end, as may come later. */
  readonly log: number;
  readonly #write: number;
  readonly #read: number;

  /** Throws if the system refuses. */
  constructor() {
    const folder = mkdtempSync(join(tmpdir(), "eddy-pipes-"));
    const names = [`${folder}/stdin`, `${folder}/stdout`, `${folder}/stderr`] as const;
    const [input, output, log] = names;
    try {
      makeNamedPipes(names);
      // To open one end to block, the other must be open, and that one can only be for reading.
      const first = openSync(input, O_RDONLY | O_NONBLOCK);
      this.#write = openSync(input, O_WRONLY | O_NONBLOCK);
      this.stdin = openSync(input, O_RDONLY);
      closeSync(first);
      this.#read = openSync(output, O_RDONLY | O_NONBLOCK);
      this.stdout = openSync(output, O_WRONLY);
      this.log = openSync(log, O_RDONLY | O_NONBLOCK);
      this.stderr = openSync(log, O_WRONLY);
    } finally {
      // To look what is in the folder would take a file, and there may be none left.
      for (const name of names) rmSync(name, { force: true });
      rmdirSync(folder);
    }
    this.input = Bun.file(this.#write).writer();
    this.output = Bun.file(this.#read).stream();
  }

  /** The node has its ends now, or will never have them. */
  started(): void {
    for (const end of [this.stdin, this.stdout, this.stderr]) closeSync(end);
  }

  /** The node is gone: what it has not read nobody will. */
  close(): void {
    Promise.resolve(this.input.end()).catch(() => {});
    closeSync(this.#write);
    closeSync(this.#read);
  }
}

function makeNamedPipes(paths: readonly string[]): void {
  const { success, stderr } = Bun.spawnSync(["mkfifo", ...paths]);
  if (!success) throw new Error(`Cannot create pipes for a node: ${stderr.toString().trim()}`);
}

/**
 * What may wait for one node. One that is paused for ten seconds in a busy cluster has about a
 * megabyte waiting; one that is swamped by a `storm` gets here after some ten seconds.
 */
export const WAITING_BYTES_AT_MOST: number = 64 * 1024 * 1024;

/**
 * The way to a node's standard input: what the pipe does not take at once waits here, up to a limit,
 * and is handed on when the node reads again. Calls `closed` when the node has closed its input, or `full`
 * when too much waits for it.
 */
export function makeInput(
  sink: FileSink,
  { closed, full }: Readonly<Record<"closed" | "full", () => void>>,
) {
  /** Lines that the pipe has not taken yet. */
  let waiting = "";
  let isWriting = false;
  let isUsable = true;

  async function writeOut(): Promise<void> {
    isWriting = true;
    try {
      while (waiting !== "") {
        const text = waiting;
        waiting = "";
        // A promise, for which there is time, only when the pipe is full.
        const written = sink.write(text);
        if (typeof written !== "number") await written;
        const flushed = sink.flush();
        if (typeof flushed !== "number") await flushed;
      }
    } catch {
      if (isUsable) fail(closed);
    }
    isWriting = false;
  }

  /** Lines that come from now on are lost. */
  function stop(): void {
    isUsable = false;
    waiting = "";
  }

  /** Later, since the caller that writes a line does not expect an end within that call. */
  function fail(trouble: () => void): void {
    stop();
    queueMicrotask(trouble);
  }

  return {
    write(line: string): void {
      if (!isUsable) return;
      waiting += `${line}\n`;
      if (!isWriting) void writeOut();
      else if (waiting.length > WAITING_BYTES_AT_MOST) fail(full);
    },
    stop: (): void => stop(),
  };
}

/** The longest line that is processed: a read of some millions of values. */
export const LINE_BYTES_AT_MOST: number = 64 * 1024 * 1024;

const LINE_FEED = 10;

/** More than is shown of a line. */
const BEGINNING_BYTES = 1024;

/**
 * Cuts what a node writes into lines, however the pipe cut it into chunks. Stricter than a node's own
 * reader (src/node/stdio/lines.ts): a blank line is a line, and a last one without an end is not.
 *
 * Calls `received` with each line, without its line feed, and `tooLong` when one passes
 * LINE_BYTES_AT_MOST, with its beginning; what came of it is then forgotten.
 */
export function splitLines(
  received: (line: string) => void,
  tooLong: (beginning: string) => void = () => {},
) {
  let pieces: Buffer[] = [];
  let restBytes = 0;

  function keep(piece: Buffer): void {
    pieces.push(piece);
    restBytes += piece.length;
  }

  function take(): Buffer {
    const rest = Buffer.concat(pieces);
    pieces = [];
    restBytes = 0;
    return rest;
  }

  return {
    /** Takes the next bytes, which must stay as they are. */
    push(chunk: Buffer): void {
      let start = 0;
      for (;;) {
        const end = chunk.indexOf(LINE_FEED, start);
        if (end < 0) break;
        if (restBytes === 0) received(chunk.utf8Slice(start, end));
        else {
          keep(chunk.subarray(start, end));
          received(take().toString());
        }
        start = end + 1;
      }
      if (start < chunk.length) keep(chunk.subarray(start));
      if (restBytes > LINE_BYTES_AT_MOST) tooLong(take().utf8Slice(0, BEGINNING_BYTES));
    },
    /** How much came after the last line feed. */
    get restBytes(): number {
      return restBytes;
    },
    /** What came after the last line feed. */
    get rest(): string {
      return Buffer.concat(pieces).toString();
    },
  };
}
