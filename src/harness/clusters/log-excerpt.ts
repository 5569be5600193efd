/** Chooses the part of a node's log to show after a crash or a protocol violation. */

import { formatSection, pluralize, stripColour } from "../history/text.ts";
import { findStackTraces } from "../run/stack-traces.ts";

/** Lines shown from the end of a log without a stack trace, or from the end of stdout. */
export const TAIL_LINES = 20;

/** Lines of stdout shown after an excerpt. More would push a stack trace off the screen. */
export const STDOUT_LINES_AFTER_LOG = 3;

/** Lines shown from the start of a stack trace. */
const TRACE_LINES = 12;

/**
 * The number of lines shown before and after the exception's message. The message needs a range of
 * its own because it may lie beyond the first `TRACE_LINES` lines, as in a long Python traceback.
 */
const CONTEXT_LINES = 3;

/**
 * If an earlier stack trace starts at most this many lines before the last trace, the excerpt
 * starts at the earlier trace, because the earlier exception probably caused the later one. In
 * Rust, for example, a panic poisons a mutex and makes other threads panic.
 */
const CASCADE_LINES = 32;

/**
 * Formats an excerpt of a log. The excerpt starts at the last stack trace, or at a trace shortly
 * before it (see `CASCADE_LINES`). If there is no trace, the excerpt is the end of the log. Returns
 * "" for an empty log. `path` is shown in the heading.
 */
export function excerptLog(log: readonly string[], path: string): string {
  const lines = log.map(stripColour).filter((line) => line !== "");
  if (lines.length === 0) return "";
  const traces = findStackTraces(lines);
  const last = traces.at(-1);
  if (last === undefined) {
    return formatSection(`Last lines of stderr (${path}):`, lines.slice(-TAIL_LINES));
  }
  const first = traces.find(({ start }) => start >= last.start - CASCADE_LINES) ?? last;
  const ranges: LineRange[] = [[first.start, first.start + TRACE_LINES]];
  for (const { reasonIndex } of [first, last]) {
    ranges.push([reasonIndex - CONTEXT_LINES, reasonIndex + CONTEXT_LINES + 1]);
  }
  // Show the end of the log too, because the node may have survived the exception and exited later
  // for another reason. Omit the end after a Go panic, because the rest of the log is then only a
  // dump of goroutines.
  if (last.isGoPanic) ranges.push(...findOwnGoFrame(lines, last.start));
  else ranges.push([lines.length - CONTEXT_LINES, lines.length]);
  return formatSection(`Error in stderr (${path}):`, selectLines(lines, first.start, ranges));
}

type LineRange = readonly [start: number, end: number];

/** The second line of a Go frame: its file, line number and offset. */
const GO_LOCATION = /^\t\S.*\.(?:go|s):\d+/u;
const GO_DEPENDENCY = /@v\d|\/vendor\//u;

/**
 * Finds the crashed goroutine's first frame of the user's own code, which may lie far below those of
 * the libraries. The top frame is then in the standard library, and shows where that is installed.
 */
function findOwnGoFrame(lines: readonly string[], start: number): LineRange[] {
  let standardLibrary: string | undefined;
  let goroutineCount = 0;
  for (let index = start; index < lines.length && goroutineCount < 2; index++) {
    const line = lines[index] ?? "";
    if (line.startsWith("goroutine ")) goroutineCount++;
    if (!GO_LOCATION.test(line)) continue;
    // With -trimpath there is no such prefix, so only package main is recognised.
    standardLibrary ??= /^.*\/src\//u.exec(line)?.[0] ?? "";
    const isLibrary = line.startsWith(standardLibrary) || GO_DEPENDENCY.test(line);
    if (!isLibrary || lines[index - 1]?.startsWith("main.")) return [[index - 1, index + 1]];
  }
  return [];
}

/** Returns the lines in `ranges`, except those before index `from`, and marks the gaps. */
function selectLines(
  lines: readonly string[],
  from: number,
  ranges: readonly LineRange[],
): string[] {
  const selected: string[] = [];
  let next = from;
  const inOrder = ranges.toSorted(([a], [b]) => a - b);
  for (const [start, end] of [...inOrder, [lines.length, lines.length] as const]) {
    if (start > next) selected.push(`… ${pluralize(start - next, "line")} omitted`);
    selected.push(...lines.slice(Math.max(start, next), end));
    next = Math.max(next, end);
  }
  return selected;
}
