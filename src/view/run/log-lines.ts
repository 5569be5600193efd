/** Recognises the boilerplate in a node's log: timestamps, and lines that only repeat a message. */

const DATE = String.raw`\d{4}[-/]\d\d[-/]\d\d[ T]`;
const TIME = String.raw`\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[-+]\d\d:?\d\d)?`;

/** Covers Go's log and slog, Python's logging, Rust's env_logger and ISO 8601, with or without brackets. */
const TIMESTAMP = new RegExp(String.raw`^(?:time=|(\[))?(?:${DATE})?${TIME}(?:(\]) *| +)`, "u");

/** Removes a leading wall-clock timestamp. The viewer shows the run's own clock instead. */
export function stripTimestamp(line: string): string {
  const match = TIMESTAMP.exec(line);
  if (match === null) return line;
  const [timestamp, open = "", close] = match;
  // In "[12:00:00 INFO] text", the bracket also encloses other fields.
  return (close === undefined ? open : "") + line.slice(timestamp.length);
}

/** An optional level or node name, a verb, and a structure that ends the line. */
const MESSAGE_ECHO =
  /^(?:\[[^\]]{1,40}\]:? |(?:info|debug|trace|n\d+):? )*(?:received?|receiving|recv|got|sent|send|sending)(?: message| msg)?:? *\{.*\}$/iu;

/**
 * True for lines such as `Sent {"src":"n1",…}`, which Maelstrom's libraries log for every message. `line` must have
 * no timestamp. Lines that add anything, such as an error, do not match.
 */
export function isMessageEcho(line: string): boolean {
  return MESSAGE_ECHO.test(line) && /\btype\b/u.test(line);
}
