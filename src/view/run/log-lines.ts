/**
 * Recognises the boilerplate in a node's log: timestamps, and lines that only quote a message that
 * the node sent or received.
 */

const DATE = String.raw`\d{4}[-/]\d\d[-/]\d\d[ T]`;
const TIME = String.raw`\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[-+]\d\d:?\d\d)?`;

/**
 * Matches a leading timestamp, with or without brackets, in ISO 8601 or in the format of Go's log
 * and slog, Python's logging or Rust's env_logger.
 */
const TIMESTAMP = new RegExp(String.raw`^(?:time=|(\[))?(?:${DATE})?${TIME}(?:(\]) *| +)`, "u");

/** Removes a leading wall-clock timestamp. The viewer shows the run's own clock instead. */
export function stripTimestamp(line: string): string {
  const match = TIMESTAMP.exec(line);
  if (match === null) return line;
  const [timestamp, open = "", close] = match;
  // Keep the opening bracket if it encloses more than the timestamp, as in "[12:00:00 INFO] text".
  return (close === undefined ? open : "") + line.slice(timestamp.length);
}

/**
 * Matches an optional log level or node name, then a verb such as "Sent" or "Received", then text
 * in braces that ends the line.
 */
const MESSAGE_ECHO =
  /^(?:\[[^\]]{1,40}\]:? |(?:info|debug|trace|n\d+):? )*(?:received?|receiving|recv|got|sent|send|sending)(?: message| msg)?:? *\{.*\}$/iu;

/**
 * True for a line that only quotes a message, such as `Sent {"src":"n1",…}`. Maelstrom's libraries
 * log such a line for every message. A line that says anything more, such as an error, does not
 * match. The caller must strip the timestamp first.
 */
export function isMessageEcho(line: string): boolean {
  return MESSAGE_ECHO.test(line) && /\btype\b/u.test(line);
}
