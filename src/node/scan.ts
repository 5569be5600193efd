/** Finds token and value boundaries in JSON text without parsing it. */

const SPACE = 32;
export const QUOTE = 34;
const BACKSLASH = 92;
const OPEN_BRACE = 123;
const CLOSE_BRACE = 125;
/** Setting this bit maps `[` to `{` and `]` to `}`, so one comparison covers both bracket types. */
const BRACE_BIT = 32;

/** Matches the position at which a number, `true`, `false` or `null` ends. */
const END_OF_SCALAR = /[\s,\]}]|$/u;

/** True for the character code of `[` or `{`. */
export function isOpening(code: number): boolean {
  return (code | BRACE_BIT) === OPEN_BRACE;
}

/** True for the character code of `]` or `}`. */
export function isClosing(code: number): boolean {
  return (code | BRACE_BIT) === CLOSE_BRACE;
}

/**
 * Returns the index of the first non-whitespace character at or after `from`. Every control
 * character is treated as whitespace. That is safe because `text` must be valid JSON, in which the
 * only control characters between tokens are whitespace.
 */
export function skipWhitespace(text: string, from: number): number {
  let at = from;
  while (text.charCodeAt(at) <= SPACE) at++;
  return at;
}

/**
 * Returns the index just past the string that starts at `from`. If that string is unterminated,
 * returns `text.length`.
 */
export function endOfString(text: string, from: number): number {
  for (let at = from + 1; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) return at + 1;
    if (code === BACKSLASH) at++;
  }
  return text.length;
}

/**
 * Returns the index just past the value that starts at `from`. If that value is unterminated,
 * returns `text.length`.
 */
export function endOfValue(text: string, from: number): number {
  let depth = 0;
  for (let at = from; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at) - 1;
    else if (isOpening(code)) depth++;
    else if (isClosing(code)) depth--;
    else if (depth === 0) return at + text.slice(at).search(END_OF_SCALAR);
    if (depth === 0) return at + 1;
  }
  return text.length;
}
