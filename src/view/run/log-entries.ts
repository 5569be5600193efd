/**
 * Builds the entries of the event log: message bodies and log lines (the nodes' stderr), in
 * chronological order. If the user is tracing a broadcast value through the cluster, the event log
 * also shows when each node gained or lost that value.
 */

import { describeLogTruncation } from "./descriptions.ts";
import { truncate } from "./format.ts";
import { isMessageEcho, stripTimestamp } from "./log-lines.ts";
import { type LogLine, type Message } from "./messages.ts";
import { type RunView } from "./run.ts";
import { type MessageFilter, type MessageSelection } from "./selection.ts";
import { getPropagation } from "./trace.ts";

export interface LogEntry {
  readonly timeMs: number;
  /** The node that the entry is about or, for a message, the sender and the receiver. */
  readonly subject: string;
  readonly text: string;
  /** For a log line: the line as the node wrote it. `text` is that line without its timestamp. */
  readonly original?: string;
  /** The entry's type or the message's outcome, such as "log" or "drop". Used as a CSS class. */
  readonly kind: string;
  readonly message?: Message;
}

export interface LogFilter
  extends Pick<MessageFilter, "nodeFilter" | "tracedValue">, Pick<MessageSelection, "selection"> {
  /** Case-insensitive text to search for. */
  readonly search: string;
  /** True to include echoes: log lines that only repeat a message, such as `Sent {…}`. */
  readonly showsEchoes: boolean;
}

export interface LogEntries {
  readonly entries: readonly LogEntry[];
  /** Number of echoes that match the filter. They are counted even if `entries` omits them. */
  readonly echoCount: number;
}

/**
 * Returns a function that lists the entries that match a filter. The log lines are converted to
 * entries once, here, rather than on every call.
 */
export function makeEntryLister(run: RunView): (filter: LogFilter) => LogEntries {
  const logs = run.logs.map(toLogEntry);
  const { logsTruncatedMs: timeMs } = run;
  const notices =
    timeMs === undefined
      ? []
      : [{ timeMs, subject: "eddy", text: describeLogTruncation(timeMs), kind: "truncation" }];
  return ({ selection, nodeFilter, tracedValue, search, showsEchoes }) => {
    const isShownNode = (node: string): boolean => nodeFilter === "" || node === nodeFilter;
    // `selection` holds only the messages that the diagram shows. A search also covers the messages
    // that the diagram hides.
    const messages =
      search === ""
        ? selection
        : run.messages.filter(({ src, dest }) => isShownNode(src) || isShownNode(dest));
    const value = truncate(`${tracedValue}`);
    const changes = getPropagation(run, tracedValue).changes.map(({ node, timeMs, isGain }) => {
      const text = `${isGain ? "has" : "lost"} value ${value}`;
      return { timeMs, subject: node, text, kind: "change" };
    });
    const query = search.toLowerCase();
    const matches = [
      ...messages.map(toMessageEntry),
      ...[...logs, ...changes].filter(({ subject }) => isShownNode(subject)),
    ].filter(({ subject, text }) => `${subject} ${text}`.toLowerCase().includes(query));
    const withoutEchoes = matches.filter(({ kind }) => kind !== "echo");
    // If the nodes' logs were truncated, a notice says so. The notice is shown for every search,
    // because the line that the user is looking for may be in the missing part of the logs.
    const entries = [...(showsEchoes ? matches : withoutEchoes), ...notices];
    return {
      entries: entries.toSorted((a, b) => a.timeMs - b.timeMs),
      echoCount: matches.length - withoutEchoes.length,
    };
  };
}

function toLogEntry({ timeMs, node, text: original, isViolation }: LogLine): LogEntry {
  const text = stripTimestamp(original);
  const kind = isViolation ? "violation" : isMessageEcho(text) ? "echo" : "log";
  return { timeMs, subject: node, text, original, kind };
}

function toMessageEntry(message: Message): LogEntry {
  const { sendMs, src, dest, body, type, end = "" } = message;
  return { timeMs: sendMs, subject: `${src} → ${dest}`, text: body ?? type, kind: end, message };
}
