/** Limits the nesting depth of JSON text before it is parsed. Malformed JSON is tolerated. */

import { endOfString, isClosing, isOpening, QUOTE } from "./scan.ts";

/**
 * The deepest nesting allowed in a message. Maelstrom's JSON parser, Jackson, has the same limit.
 */
export const MAX_NESTING_DEPTH = 1000;

/**
 * Replaces each array or object nested deeper than `maxDepth` with null, and drops any later
 * members of the enclosing array or object. Returns `text` unchanged if nothing is nested that
 * deep.
 */
export function truncateNesting(maxDepth: number, text: string): string {
  // Most messages are too short to exceed the limit.
  if (text.length <= maxDepth) return text;
  let depth = 0;
  /** The depth of the value being dropped, or Infinity while copying. */
  let cutDepth = Infinity;
  let result = "";
  let start = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at) - 1;
    else if (isOpening(code)) {
      depth++;
      if (cutDepth < Infinity || depth <= maxDepth) continue;
      cutDepth = depth;
      result += `${text.slice(start, at)}null`;
    } else if (isClosing(code) && --depth < cutDepth - 1) {
      if (cutDepth < Infinity) start = at;
      cutDepth = Infinity;
    }
  }
  if (cutDepth < Infinity) return result;
  return start === 0 ? text : result + text.slice(start);
}
