/**
 * Helpers that work on JSON source text. They preserve details that `JSON.parse` loses, such as the
 * difference between 1.0 and 1.
 */

import { endOfString, endOfValue, skipWhitespace } from "./scan.ts";

const WHITESPACE = /[ \t\r\n]+/g;

// ECMAScript 2026 (proposal-json-parse-with-source), not yet in TypeScript's lib.
declare global {
  interface JSON {
    parse(
      text: string,
      reviver: (key: string, value: unknown, context: ReviverContext) => unknown,
    ): unknown;
    rawJSON(text: string): object;
    isRawJSON(value: unknown): boolean;
  }
}

interface ReviverContext {
  /** The source text of a primitive value. Absent for objects and arrays. */
  readonly source: string;
}

/** True for a JSON object, which excludes null and arrays. */
export function isObject(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * Returns the source text of the member at `path`, or undefined if there is none. The last of any
 * duplicate keys wins, as in `JSON.parse`. `text` must be valid JSON.
 */
export function memberText(text: string, path: readonly string[]): string | undefined {
  let found: string | undefined = text;
  for (const name of path) found &&= findMember(found, name);
  return found;
}

/**
 * Removes all whitespace outside strings, so that the result is safe to embed in a line-delimited
 * message. `text` must be valid JSON.
 */
export function stripWhitespace(text: string): string {
  if (text.search(WHITESPACE) < 0) return text;
  let compact = "";
  let at = 0;
  for (;;) {
    const quote = text.indexOf('"', at);
    if (quote < 0) return compact + text.slice(at).replace(WHITESPACE, "");
    const end = endOfString(text, quote);
    compact += text.slice(at, quote).replace(WHITESPACE, "") + text.slice(quote, end);
    at = end;
  }
}

/**
 * Returns the source text of the last member called `name`, if `text` is an object that has one.
 */
function findMember(text: string, name: string): string | undefined {
  let at = skipWhitespace(text, 0);
  if (text[at] !== "{") return undefined;
  let found: string | undefined;
  at = skipWhitespace(text, at + 1);
  while (text[at] === '"') {
    const keyEnd = endOfString(text, at);
    const key: unknown = JSON.parse(text.slice(at, keyEnd));
    const start = skipWhitespace(text, skipWhitespace(text, keyEnd) + 1);
    const end = endOfValue(text, start);
    if (key === name) found = text.slice(start, end);
    at = skipWhitespace(text, end);
    if (text[at] === ",") at = skipWhitespace(text, at + 1);
  }
  return found;
}
