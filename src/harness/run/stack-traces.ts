/**
 * Recognises exceptions and panics in a node's log, in the formats of Go, Rust, Python, Java, .NET,
 * Node.js, Bun and Ruby. It does no IO, so it also runs in a browser.
 */

import { stripColour } from "../history/text.ts";

export interface StackTrace {
  /** The index of the trace's first line, counting from 0. */
  readonly start: number;
  /** The index of the line that contains `reason`. In a Python traceback, this is the last line. */
  readonly reasonIndex: number;
  /**
   * The exception's type and message, such as "TypeError: Object of type set is not JSON
   * serializable".
   */
  readonly reason: string;
  /**
   * True if the runtime reported the exception as uncaught. If false, the program may have caught
   * and logged it.
   */
  readonly isUncaught: boolean;
  /** True for a Go panic or fatal error. The rest of the log is then a dump of goroutines. */
  readonly isGoPanic: boolean;
}

/**
 * Lines are truncated to this length before matching, which bounds the running time of the
 * patterns.
 */
const MAX_LINE_LENGTH = 1000;

const GO_PANIC = /^(?:panic|fatal error): /u;

/**
 * The first line of a Rust panic. Since Rust 1.73, this line ends with a colon, and the message is
 * on the next line.
 */
const RUST_PANIC = /^thread '.*' (?:\(\d+\) )?(panicked at .*|has overflowed its stack)/u;

/**
 * The first line of an uncaught exception in Java, .NET and Ruby. Each pattern captures the reason.
 */
const ONE_LINE_REASONS: readonly RegExp[] = [
  /^Exception in thread ".*?" (\S.*)/u,
  /^Unhandled [Ee]xception[.:] (\S.*)/u,
  /^(\S+:\d+:in [`'].*\([A-Z][\w:]*\))$/u,
];

/**
 * The first line of a Python traceback. Inside an exception group, Python prefixes each line with a
 * margin of + or |.
 */
const PYTHON_TRACEBACK = /^(\s+[+|] )?(?:Exception Group )?Traceback \(most recent call last\):/u;
const PYTHON_MARGIN = /^\s+\| /u;
const PYTHON_REASON = /^(?:\w+\.[\w.<>]+|_?[A-Z][A-Z\d_]*[a-z]\w*)(?::|$)/u;
const PYTHON_UNCAUGHT = /^(?:Exception in (?:thread|callback) |\w+ exception was never retrieved)/u;
const PYTHON_CHAIN = /^(?:During handling of the above|The above exception was the direct cause)/u;

/** A stack frame of JavaScript, Java or .NET. Rust's frames look similar, but name .rs files. */
const FRAME = /^\s+at (?!.*\.rs:\d).*(?:\)|:\d+|:line \d+)(?: \{)?$/u;

/**
 * The header of a trace. This is the line that names the error, above the frames. A logger's prefix
 * may precede the error's name. Bun prints `Error` as "error".
 */
const ERROR_HEADER =
  /^error: .*|(?<=^|\s)[\w.$]*(?:Error|Exception|Rejection)(?: \[\w+\])?(?:: .*|$)/u;

/** The header of a nested exception, such as the cause of the exception above it. */
const NESTED_HEADER = /^\s*(?:Caused by:|Suppressed:|\[cause\]:|--->)/u;

/**
 * The maximum distance, in lines, from a header to its first frame. This also limits how far above
 * a Python traceback the scanner looks for a line such as "Exception in thread".
 */
const MAX_HEADER_LINES = 8;

/** Scans one log, a line at a time, in constant memory. */
export class StackTraceScanner {
  readonly #onTrace: (trace: StackTrace) => void;
  #index = -1;
  /** The last few lines that are not part of a trace. One of them may turn out to be a header. */
  readonly #recent: string[] = [];
  #latest: StackTrace | undefined;
  /** The Python traceback that is being read. Its reason, on its last line, has not arrived yet. */
  #traceback: Pick<StackTrace, "start" | "isUncaught"> | undefined;
  /** True if the next line is the message of a Rust panic. */
  #awaitsRustMessage = false;
  /**
   * True if the latest trace was reported from its first line alone, and none of its frames has
   * arrived yet. The first frame must not cause the trace to be reported again.
   */
  #awaitsFrames = false;

  /**
   * `onTrace` is called for each trace. If later lines give a better reason for a trace, `onTrace`
   * is called again with the same `start`.
   */
  constructor(onTrace: (trace: StackTrace) => void) {
    this.#onTrace = onTrace;
  }

  push(text: string): void {
    this.#index++;
    const line = stripColour(text).slice(0, MAX_LINE_LENGTH).trimEnd();
    if (line === "") this.#remember(line);
    else if (this.#matchReason(line) || this.#matchPython(line) || this.#matchFrame(line)) {
      this.#recent.length = 0;
    } else this.#remember(line);
  }

  #remember(line: string): void {
    this.#recent.push(line);
    if (this.#recent.length <= MAX_HEADER_LINES) return;
    this.#recent.shift();
    this.#awaitsFrames = false;
  }

  /** Matches the formats in which a trace starts with its reason. */
  #matchReason(line: string): boolean {
    if (this.#awaitsRustMessage && this.#latest !== undefined) {
      this.#awaitsRustMessage = false;
      this.#report({ ...this.#latest, reason: `${this.#latest.reason} ${line}` });
      return true;
    }
    const isGoPanic = GO_PANIC.test(line);
    const rustReason = RUST_PANIC.exec(line)?.[1];
    let reason = isGoPanic ? line : rustReason;
    for (const pattern of ONE_LINE_REASONS) reason ??= pattern.exec(line)?.[1];
    if (reason === undefined) return false;
    this.#awaitsRustMessage = rustReason?.endsWith(":") === true;
    this.#awaitsFrames = true;
    const start = this.#index;
    this.#report({ start, reasonIndex: start, reason, isUncaught: true, isGoPanic });
    return true;
  }

  #matchPython(line: string): boolean {
    if (PYTHON_TRACEBACK.test(line)) {
      const isChained =
        PYTHON_MARGIN.test(line) || this.#recent.some((other) => PYTHON_CHAIN.test(other));
      const isUncaught = this.#recent.some((other) => PYTHON_UNCAUGHT.test(other));
      this.#traceback = (isChained && this.#latest) || { start: this.#index, isUncaught };
      return true;
    }
    if (this.#traceback === undefined) return false;
    const reason = line.replace(PYTHON_MARGIN, "");
    if (!PYTHON_REASON.test(reason)) return false;
    this.#report({ ...this.#traceback, reasonIndex: this.#index, reason, isGoPanic: false });
    this.#traceback = undefined;
    return true;
  }

  /**
   * Matches a stack frame, and reports the header above it as a trace. A header counts only if a
   * frame follows it, because ordinary log lines mention errors too.
   */
  #matchFrame(line: string): boolean {
    if (!FRAME.test(line)) return false;
    const isReported = this.#awaitsFrames;
    this.#awaitsFrames = false;
    if (isReported) return true;
    const position = this.#recent.findLastIndex((other) => ERROR_HEADER.test(other));
    const header = this.#recent[position] ?? "";
    const reason = ERROR_HEADER.exec(header)?.[0];
    if (reason === undefined || NESTED_HEADER.test(header)) return true;
    const start = this.#index - this.#recent.length + position;
    this.#report({ start, reasonIndex: start, reason, isUncaught: false, isGoPanic: false });
    return true;
  }

  #report(trace: StackTrace): void {
    this.#latest = trace;
    this.#onTrace(trace);
  }
}

/** Returns the stack traces in a log, in order. */
export function findStackTraces(lines: Iterable<string>): StackTrace[] {
  const traces = new Map<number, StackTrace>();
  const scanner = new StackTraceScanner((trace) => traces.set(trace.start, trace));
  for (const line of lines) scanner.push(line);
  return [...traces.values()];
}
