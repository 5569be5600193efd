/**
 * Turns a node process's stdout and exit status into `NodeObserver` calls and diagnostics. It has no
 * timers and does not depend on how the process is run or how its output is read.
 */

import { appendFileSync } from "node:fs";
import { describeOutput, excerpt, formatSection } from "../../history/text.ts";
import { type NodeObserver } from "./cluster.ts";
import { describeLog, explainExitCode } from "./failures.ts";
import { LineSplitter, MAX_LINE_BYTES } from "./line-splitter.ts";
import { TAIL_LINES } from "./log-excerpt.ts";
import { logPath, NodeLog } from "./node-log.ts";
import { MAX_QUEUED_BYTES } from "./pipes.ts";
import { type ProcessOptions } from "./process-options.ts";

/** A node that closes stdin or stdout is normally exiting. It is reported only if it outlasts this. */
export const EXIT_GRACE_MS = 1000;

/** A complete message followed by this much silence is reported as missing its newline. */
export const NEWLINE_TIMEOUT_MS = 1000;

/** Monitors one incarnation of a node. */
export class ProcessMonitor {
  readonly #name: string;
  readonly #options: ProcessOptions;
  readonly #observer: NodeObserver;
  readonly #stdout: LineSplitter;
  readonly #tail: string[] = [];
  readonly #ignored: IgnoredOutput;
  #isStopped = false;

  constructor(name: string, options: ProcessOptions, observer: NodeObserver) {
    this.#name = name;
    this.#options = options;
    this.#observer = observer;
    this.#ignored = new IgnoredOutput(`${options.logDir}/${name}.stdout`);
    this.#stdout = new LineSplitter(
      (line) => this.#onLine(line),
      (prefix) =>
        this.reportViolation(
          `wrote a line longer than ${MAX_LINE_BYTES} bytes, starting with:\n    ${excerpt(prefix)}`,
        ),
    );
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** True if stdout currently ends in the middle of a line. */
  get hasPartialLine(): boolean {
    return this.#stdout.pendingBytes > 0;
  }

  /** Ignores further output and violations, including the rest of the chunk being processed. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Opens the log for this incarnation's stderr. The caller closes it. */
  openLog(): NodeLog {
    return new NodeLog(
      this.#name,
      this.#options,
      (problem) => this.reportViolation(problem),
      (line) => this.#observer.onLog?.(this.#name, line),
    );
  }

  /** The caller must not reuse `chunk`. */
  pushStdout(chunk: Uint8Array): void {
    if (!this.#isStopped) this.#stdout.push(chunk);
  }

  /** `problem` completes a sentence that starts with "Node n1". */
  reportViolation(problem: string): void {
    if (!this.#isStopped) this.#observer.onViolation(this.#name, `Node ${this.#name} ${problem}`);
  }

  reportClosedPipe(pipe: "stdin" | "stdout"): void {
    this.reportViolation(
      pipe === "stdin"
        ? "closed stdin but is still running, so it cannot receive messages. Read stdin until EOF, then exit."
        : "closed stdout but is still running, so it cannot reply. Keep stdout open until the node exits.",
    );
  }

  reportStdinOverflow(): void {
    this.reportViolation(
      `is reading stdin too slowly or not at all: ${MAX_QUEUED_BYTES >> 20} MiB of messages are queued.`,
    );
  }

  /** Call when stdout has gone idle. Reports a complete message that lacks only its newline. */
  checkForMissingNewline(): void {
    const text = this.#stdout.pendingText;
    if (!isJson(text)) return;
    this.reportViolation(`wrote a message without a trailing newline:\n    ${excerpt(text)}`);
  }

  /** Reports an unexpected exit, even after `stop`. Call it once stdout and stderr are drained. */
  reportExit(exitCode: number | null, signal: string | null): void {
    const name = this.#name;
    if (exitCode === 0 && this.hasPartialLine) {
      const line = excerpt(this.#stdout.pendingText);
      const message = `Node ${name} exited after writing a line without a trailing newline:\n    ${line}`;
      this.#observer.onViolation(name, message);
      return;
    }
    const lastLines = this.lastLines();
    const hasWritten = lastLines.length > 0;
    const startError = hasWritten ? undefined : explainExitCode(this.#options.command[0], exitCode);
    const path = logPath(name, this.#options);
    const stderr = describeLog(path) || `It wrote nothing to stderr (${path}).`;
    const details = `${stderr}\n${describeOutput(lastLines)}`;
    this.#observer.onExit(name, { exitCode, signal, hasWritten, startError, details });
  }

  /** The last lines of stdout, including an unterminated one. */
  lastLines(): readonly string[] {
    if (!this.hasPartialLine) return this.#tail;
    return [...this.#tail, `${this.#stdout.pendingText} (no trailing newline)`];
  }

  /** Describes the output that followed a protocol violation; empty if there was none. */
  describeIgnoredOutput(): string {
    if (this.hasPartialLine) this.#ignored.append(this.#stdout.pendingText);
    return this.#ignored.describe();
  }

  #onLine(line: string): void {
    if (this.#isStopped) return;
    this.#tail.push(line);
    if (this.#tail.length > TAIL_LINES) this.#tail.shift();
    const isAccepted = this.#observer.onLine(this.#name, line);
    if (!isAccepted) this.#ignored.append(line);
  }
}

/** Bounds the file, because in faithful mode a muted node keeps running until the test ends. */
const MAX_IGNORED_CHARACTERS = 1024 * 1024;

/** Enough lines to recognise where the output came from. */
const IGNORED_LINES_SHOWN = 8;

/**
 * Saves a node's stdout from its first invalid line onwards. The following lines often identify the
 * culprit: a logging library may print an empty line first, and its banner only after that.
 */
class IgnoredOutput {
  readonly #path: string;
  /** The invalid line and the first few after it. */
  readonly #firstLines: string[] = [];
  #characterCount = 0;

  constructor(path: string) {
    this.#path = path;
  }

  append(line: string): void {
    const text = `${line}\n`.slice(0, MAX_IGNORED_CHARACTERS - this.#characterCount);
    if (text !== "") appendFileSync(this.#path, text);
    this.#characterCount += text.length;
    if (this.#firstLines.length <= IGNORED_LINES_SHOWN) this.#firstLines.push(line);
  }

  describe(): string {
    const lines = this.#firstLines.slice(1).filter((line) => line !== "");
    return lines.length === 0
      ? ""
      : formatSection(`Output after that line (${this.#path}):`, lines);
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
