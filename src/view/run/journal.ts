/**
 * Parses journal.jsonl, which records a run's network events as one JSON object per line, and
 * logs.jsonl, which records the nodes' logs in the same way. Also truncates journals that are too
 * large to display.
 */

import { stripColour } from "../../harness/history/text.ts";
import { isObject } from "../../node/json.ts";
import { EVENT_TYPES, makeMessageReader, type MessageReader } from "./messages.ts";

const LINE_FEED = "\n".charCodeAt(0);
const OPEN_BRACE = "{".charCodeAt(0);
const COLON = ":".charCodeAt(0);
const QUOTE = '"'.charCodeAt(0);
const SEND_INITIAL = "s".charCodeAt(0);
const RECV_INITIAL = "r".charCodeAt(0);

export interface Journal {
  readonly bytes: Uint8Array;
  /** The nodes' log output, also as JSON lines. */
  readonly logs?: Uint8Array | undefined;
  /** Number of lines omitted from `bytes`. */
  readonly omittedLines: number;
}

/** Truncates a journal to the complete lines that fit in `maxBytes`. */
export function truncateJournal(journal: Journal, maxBytes: number): Journal {
  const { bytes, logs } = journal;
  if (bytes.length <= maxBytes) return journal;
  const end = bytes.subarray(0, maxBytes).lastIndexOf(LINE_FEED) + 1;
  let omittedLines = journal.omittedLines;
  for (
    let offset = bytes.indexOf(LINE_FEED, end);
    offset >= 0;
    offset = bytes.indexOf(LINE_FEED, offset + 1)
  ) {
    omittedLines++;
  }
  return { bytes: bytes.subarray(0, end), logs, omittedLines };
}

/**
 * Counts the send and recv events, so a delivered message counts twice. Their lines start like
 * `{"time":1.5,"event":"send",…`. This function scans the raw bytes, because decoding a 100 MB
 * journal would be slow.
 */
export function countSendAndRecvEvents(bytes: Uint8Array): number {
  let count = 0;
  for (let offset = 0, next = 0; next >= 0; offset = next + 1) {
    next = bytes.indexOf(LINE_FEED, offset);
    if (bytes[offset] !== OPEN_BRACE) continue;
    // The event name follows the first quote after the line's second colon.
    const initial =
      bytes[bytes.indexOf(QUOTE, bytes.indexOf(COLON, offset + '{"time":'.length)) + 1];
    if (initial === SEND_INITIAL || initial === RECV_INITIAL) count++;
  }
  return count;
}

interface JournalReader {
  /** Parses the next chunk, which may end in the middle of a line. */
  write(text: string): void;
  finish(): MessageReader;
}

/**
 * Creates a streaming parser that skips malformed lines. `omittedLines` is the number of lines that
 * were cut from the journal before parsing.
 */
export function makeJournalReader(omittedLines = 0): JournalReader {
  const reader = makeMessageReader();
  let partialLine = "";
  return {
    write(text) {
      const lines = (partialLine + text).split("\n");
      partialLine = lines.pop() ?? "";
      for (const line of lines) readLine(line, reader);
    },
    finish() {
      readLine(partialLine, reader);
      reader.addMissingEvents(omittedLines);
      return reader;
    },
  };
}

export function readJournal(text: string, omittedLines = 0): MessageReader {
  const reader = makeJournalReader(omittedLines);
  reader.write(text);
  return reader.finish();
}

/**
 * Matches recv and drop events. They make up half of all lines, and only three of their fields are
 * needed, so a regular expression replaces the slower `JSON.parse`.
 */
const END_EVENT = /^\{"time":([\d.]+),"event":"(recv|drop)","id":(\d+),.*\}$/u;

function readLine(line: string, reader: MessageReader): void {
  const [, endMs, end, endedId] = END_EVENT.exec(line) ?? [];
  if (end === "recv" || end === "drop") {
    reader.endMessage(Number(endedId), end, Number(endMs));
    return;
  }
  const fields = tryParseJson(line);
  if (!isObject(fields)) return;
  const { event: name, time, id, src, dest, type, body, missing, node, text: logText } = fields;
  if (name === "truncated" && typeof missing === "number") reader.addMissingEvents(missing);
  if (name === "logs-truncated" && typeof time === "number") reader.truncateLogs(time);
  if (typeof node === "string" && typeof logText === "string" && typeof time === "number") {
    // The event name "wrong" marks a protocol violation.
    reader.log({ timeMs: time, node, text: stripColour(logText), isViolation: name === "wrong" });
  }
  const event = EVENT_TYPES.find((known) => known === name);
  if (event === undefined || typeof time !== "number" || typeof id !== "number") return;
  if (typeof src !== "string" || typeof dest !== "string") return;
  const parsedBody = isObject(body) ? body : undefined;
  // Prepending a space and slicing it off forces a copy of the body. A plain substring would keep
  // the whole journal text in memory.
  const text = parsedBody && ` ${rawBody(line)}`.slice(1);
  // List the fields explicitly, because an object spread is about 100 times slower here: in V8 it
  // takes 1.6 µs per line.
  reader.addEvent({ timeMs: time, event, id, src, dest, type, body: parsedBody, text });
}

/**
 * Returns the body exactly as the node wrote it. The search for `"body":` cannot match inside the
 * value of an earlier field, because quotes within JSON strings are escaped.
 */
function rawBody(line: string): string {
  return line.slice(line.indexOf('"body":') + '"body":'.length, line.lastIndexOf("}"));
}

/** Returns undefined for invalid JSON, such as the partial last line of an interrupted run. */
function tryParseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}
