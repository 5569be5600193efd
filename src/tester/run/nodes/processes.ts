/**
 * A cluster of real processes: lines go to their standard inputs and come from their standard
 * outputs. Everything a node writes is read at once, whether or not it, or another, reads: nodes that
 * write synchronously would otherwise wait for each other without end.
 */

import { closeSync, openSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { type Cluster, type NodeOutput } from "./cluster.ts";
import {
  describeLog,
  explainExitCode,
  explainStartError,
  LAST_LINES,
  makeUnheard,
  withShell,
} from "./failures.ts";
import {
  LINE_BYTES_AT_MOST,
  makeInput,
  Pipes,
  splitLines,
  WAITING_BYTES_AT_MOST,
} from "./pipes.ts";
import { startWatchdog } from "./watchdog.ts";
import { describeOutput, excerpt } from "../../history/text.ts";

export interface ProcessOptions {
  /** The executable, by its absolute path, and its arguments. */
  readonly command: readonly [path: string, ...args: string[]];
  /** How long a log may become; by default LOG_BYTES_AT_MOST. */
  readonly logBytesAtMost?: number;
  /** Where the nodes run; by default the system's temporary folder. */
  readonly workFolder?: string;
  /** Takes the log of each node, its standard error, as NODE.log. */
  readonly logFolder: string;
  /** Hears what a node logs, line by line. */
  readonly logged?: (name: string, line: string) => void;
}

export type ProcessCluster = Required<Cluster>;

/** `observer` is called from the event loop only, never from within a call of the cluster. */
export function makeProcessCluster(options: ProcessOptions, observer: NodeOutput): ProcessCluster {
  const nodes = new Map<string, NodeProcess>();
  /** All that were started, until they are gone. */
  const running = new Set<NodeProcess>();
  const watchdog = startWatchdog();
  let isClosed = false;

  async function watchOver(node: NodeProcess): Promise<void> {
    running.add(node);
    watchdog.watch([...running].map(({ group }) => group));
    await node.gone;
    running.delete(node);
    watchdog.watch([...running].map(({ group }) => group));
  }

  return {
    /** Throws a CannotStart that says what is wrong when the system refuses. */
    start(name) {
      if (isClosed) return;
      nodes.get(name)?.kill();
      const node = startProcess(name, options, observer);
      nodes.set(name, node);
      void watchOver(node);
    },
    write: (name, line) => nodes.get(name)?.write(line),
    kill: (name) => nodes.get(name)?.kill(),
    pause: (name) => nodes.get(name)?.send("SIGSTOP"),
    resume: (name) => nodes.get(name)?.send("SIGCONT"),
    lastLines: (name) => nodes.get(name)?.lastLines() ?? [],
    describeUnheard: async (name) => (await nodes.get(name)?.describeUnheard()) ?? "",
    async close() {
      isClosed = true;
      for (const node of running) node.kill();
      await Promise.all([...running].map((node) => node.gone));
      watchdog.close();
    },
  };
}

/** A node that logs without end fills the disk, at some hundred megabytes a second. */
const LOG_BYTES_AT_MOST = 512 * 1024 * 1024;

/** From an exit, or a mistake, to the end of what is shown; a process left behind may keep it open. */
const REST_OF_OUTPUT_MS = 250;

/** A node that closed its input or output is about to exit: by then it should have. */
const EXIT_AFTER_CLOSE_MS = 1000;

/** If nothing follows a message for this long, its newline is missing. */
const NEWLINE_AFTER_MS = 1000;

/** A tester that had too much to do has read what there is by then. */
const SECOND_LOOK_MS = 100;

/** The system refuses to run the executable; the text says why. */
export class CannotStart extends Error {
  override readonly name = "CannotStart";
}

type NodeProcess = ReturnType<typeof startProcess>;

/**
 * One node as a process of the system, from its start to its end. Throws a CannotStart that says what is
 * wrong when the system refuses.
 */
function startProcess(name: string, options: ProcessOptions, observer: NodeOutput) {
  const { command, workFolder = tmpdir(), logFolder, logged } = options;
  const { logBytesAtMost = LOG_BYTES_AT_MOST } = options;
  const logPath = `${logFolder}/${name}.log`;
  const unheard = makeUnheard(`${logFolder}/${name}.stdout`);
  const pipes = new Pipes();
  const child = spawn();
  const input = makeInput(pipes.input, {
    closed: () =>
      expectExit(
        "closed stdin but is still running, so it cannot receive messages. Read stdin until EOF, " +
          "then exit.",
      ),
    full: () =>
      violated(
        `is reading stdin too slowly or not at all: ${WAITING_BYTES_AT_MOST >> 20} MiB of messages are queued.`,
      ),
  });
  const output = splitLines(received, (beginning) =>
    violated(
      `wrote a line longer than ${LINE_BYTES_AT_MOST} bytes, starting with:\n    ${excerpt(beginning)}`,
    ),
  );
  const lines: string[] = [];
  let newlineAlarm: ReturnType<typeof setTimeout> | undefined;
  let isPaused = false;
  /** Set by `kill` and by the end. From then on its output is ignored. */
  let isOver = false;
  /** Once the process is gone, the number of its group may be another's. */
  let isGone = false;
  const outputEnd = readOutput();
  const logEnd = copyLog();
  const gone = child.exited.then(exited).finally(() => {
    isGone = true;
    pipes.close();
  });

  function spawn(): Bun.Subprocess<number, number, number> {
    try {
      return Bun.spawn(withShell(command), {
        cwd: workFolder,
        stdin: pipes.stdin,
        stdout: pipes.stdout,
        stderr: pipes.stderr,
        detached: true,
      });
    } catch (error) {
      pipes.close();
      closeSync(pipes.log);
      throw new CannotStart(explainStartError(command[0], error), { cause: error });
    } finally {
      pipes.started();
    }
  }

  async function copyLog(): Promise<void> {
    const log = openSync(logPath, "a");
    const logLines = splitLines((line) => logged?.(name, line));
    let byteCount = 0;
    for await (const chunk of Bun.file(pipes.log).stream()) {
      if (byteCount > logBytesAtMost) continue;
      byteCount += chunk.length;
      writeSync(log, chunk);
      logLines.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length));
      if (byteCount > logBytesAtMost) {
        violated(`wrote more than ${logBytesAtMost} bytes to stderr.`);
      }
    }
    closeSync(log);
    closeSync(pipes.log);
  }

  async function readOutput(): Promise<void> {
    for await (const chunk of pipes.output) {
      if (isOver) continue;
      output.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length));
      awaitNewline();
    }
    expectExit(
      "closed stdout but is still running, so it cannot reply. Keep stdout open until the node exits.",
    );
  }

  function received(line: string): void {
    if (isOver) return;
    if (lines.push(line) > LAST_LINES) lines.shift();
    if (!observer.wrote(name, line)) unheard.keep(line);
  }

  /** A tester that had too much to do has read what there is by the second look. */
  function awaitNewline(): void {
    clearTimeout(newlineAlarm);
    if (isPaused || output.restBytes === 0) return;
    newlineAlarm = after(NEWLINE_AFTER_MS, () => {
      newlineAlarm = after(SECOND_LOOK_MS, () => {
        const { rest } = output;
        if (isJson(rest))
          violated(`wrote a message without a trailing newline:\n    ${excerpt(rest)}`);
      });
    });
  }

  function expectExit(otherwise: string): void {
    after(EXIT_AFTER_CLOSE_MS, () => violated(otherwise));
  }

  async function exited(): Promise<void> {
    await Promise.race([Promise.all([outputEnd, logEnd]), Bun.sleep(REST_OF_OUTPUT_MS)]);
    if (isOver) return;
    // Also ends what the node started and left behind.
    kill();
    const { exitCode, signalCode } = child;
    const signal = typeof signalCode === "number" ? `signal ${signalCode}` : signalCode;
    if (exitCode === 0 && output.restBytes > 0) {
      const line = excerpt(output.rest);
      observer.violated(
        name,
        `Node ${name} exited after writing a line without a trailing newline:\n    ${line}`,
      );
      return;
    }
    const written = lastLines();
    const hasWritten = written.length > 0;
    const startError = hasWritten ? undefined : explainExitCode(command[0], exitCode);
    const log = describeLog(logPath) || `It wrote nothing to stderr (${logPath}).`;
    const details = `${log}\n${describeOutput(written)}`;
    observer.ended(name, { exitCode, signal, hasWritten, startError, details });
  }

  function violated(what: string): void {
    if (!isOver) observer.violated(name, `Node ${name} ${what}`);
  }

  /** Unless the node is over by then. */
  function after(delayMs: number, callback: () => void): ReturnType<typeof setTimeout> {
    return setTimeout(() => isOver || callback(), delayMs).unref();
  }

  /** The last lines of its standard output. */
  function lastLines(): readonly string[] {
    if (output.restBytes === 0) return lines;
    return [...lines, `${output.rest} (no trailing newline)`];
  }

  /** Its output is ignored from now on, including what it has just written. */
  function kill(): void {
    isOver = true;
    input.stop();
    send("SIGKILL");
  }

  function send(signal: NodeJS.Signals): void {
    if (isGone) return;
    isPaused = signal === "SIGSTOP";
    awaitNewline();
    try {
      process.kill(-child.pid, signal);
    } catch {
      // The group is gone.
    }
  }

  return {
    /** The process group, which also has the processes that the node starts. */
    group: child.pid,
    /** Resolves when the process has ended and everything about its end has been reported. */
    gone,
    write: input.write,
    kill,
    send,
    lastLines,
    /** What the node wrote after its mistake, for people, once that had a moment to come. */
    async describeUnheard(): Promise<string> {
      await Promise.race([gone, Bun.sleep(REST_OF_OUTPUT_MS)]);
      if (output.restBytes > 0) unheard.keep(output.rest);
      return unheard.describe();
    },
  };
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
