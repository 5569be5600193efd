/** Broadcast values: their representation, the set that stores them, and parsing from requests. */

import { malformed } from "../node/errors.ts";
import { memberText, stripWhitespace } from "../node/json.ts";
import { type Body, type Message } from "../node/message.ts";
import { truncateNesting } from "../node/nesting.ts";
import { canonicalText } from "./canonical-text.ts";

/**
 * Any JSON value. A safe integer that was written as an integer is held as a number. Everything else
 * is held as its JSON text without whitespace, so that it is never rounded or reformatted. Either
 * way, `${value}` is valid JSON that contains no raw control characters.
 */
export type Value = number | string;

/** Longest value, in characters of JSON. A push that carries one still fits in an input line. */
const MAX_VALUE_CHARS = 2 ** 19;

/** Deepest nesting in a value. Below the limit for messages, to leave room for the envelope. */
const MAX_VALUE_DEPTH = 900;

/** New values are encoded in batches of this size, which is cheaper than one at a time. */
const ENCODE_BATCH_SIZE = 1024;

const INITIAL_BUFFER_BYTES = 4096;

/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const MAX_BYTES_PER_CHAR = 3;

const COMMA = 0x2c;
const MINUS = 0x2d;
const DIGIT_0 = 0x30;
const DIGIT_9 = 0x39;

const BROADCAST_BODY_PREFIX = ',"body":{"type":"broadcast","message":';
const MSG_ID_PREFIX = ',"msg_id":';
const INTEGER = /^(?:0|-?[1-9]\d*)$/;

/** Declared here because the core is compiled without platform types. Every host provides it. */
declare const TextEncoder: new () => {
  encodeInto(text: string, bytes: Uint8Array): { written: number };
};

/**
 * A grow-only set of values. It also keeps them encoded as UTF-8, so that a read copies bytes
 * instead of serialising the whole set again.
 */
export class ValueSet {
  readonly #integers = new Set<number>();
  /** All other values as they were first written, keyed by their canonical text. */
  readonly #texts = new Map<string, string>();
  readonly #encoder = new TextEncoder();
  #buffer = new Uint8Array(INITIAL_BUFFER_BYTES);
  #byteLength = 0;
  /** Values that are not in the buffer yet. */
  #unencoded: Value[] = [];

  get size(): number {
    return this.#integers.size + this.#texts.size;
  }

  /** Adds a value. Returns false if the set already has an equal one. */
  add(value: Value): boolean {
    if (typeof value === "number") {
      // Comparing sizes takes one hash lookup, where `has` and `add` would take two.
      const oldSize = this.#integers.size;
      if (this.#integers.add(value).size === oldSize) return false;
    } else {
      const key = canonicalText(value);
      if (this.#texts.has(key)) return false;
      this.#texts.set(key, value);
    }
    this.#unencoded.push(value);
    if (this.#unencoded.length === ENCODE_BATCH_SIZE) this.#encodeBatch();
    return true;
  }

  /** Yields all values, integers first. */
  *[Symbol.iterator](): Generator<Value> {
    yield* this.#integers;
    yield* this.#texts.values();
  }

  /** All values as comma-separated JSON, in insertion order. Valid until the next `add`. */
  bytes(): Uint8Array {
    this.#encodeBatch();
    return this.#buffer.subarray(0, this.#byteLength);
  }

  #encodeBatch(): void {
    if (this.#unencoded.length === 0) return;
    // For integers, JSON.stringify is faster than join, which creates a string per element.
    const json =
      this.#texts.size === 0
        ? JSON.stringify(this.#unencoded).slice(1, -1)
        : this.#unencoded.join();
    this.#unencoded = [];
    this.#reserve(1 + json.length * MAX_BYTES_PER_CHAR);
    if (this.#byteLength > 0) this.#buffer[this.#byteLength++] = COMMA;
    const { written } = this.#encoder.encodeInto(json, this.#buffer.subarray(this.#byteLength));
    this.#byteLength += written;
  }

  #reserve(extraBytes: number): void {
    const needed = this.#byteLength + extraBytes;
    if (needed <= this.#buffer.length) return;
    const larger = new Uint8Array(Math.max(needed, 2 * this.#buffer.length));
    larger.set(this.#buffer.subarray(0, this.#byteLength));
    this.#buffer = larger;
  }
}

/** Converts valid JSON text to a value. */
export function toValue(json: string): Value {
  const compact = stripWhitespace(json);
  const number = Number(compact);
  return INTEGER.test(compact) && isExactInteger(number) ? number : compact;
}

/** True for an integer that survives a round trip through JSON, which -0 does not. */
export function isExactInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && !Object.is(value, -0);
}

/**
 * Throws a malformed-request error if JSON text exceeds the limits for a value. Clients and peers
 * must be held to the same limits: a node that rejected a value accepted by a peer would also reject
 * every other value in the same push.
 */
export function validateValueText(json: string): void {
  // UTF-8 cannot encode a lone surrogate, so reads would return a different value.
  if (!json.isWellFormed()) throw malformed("value is not well-formed Unicode");
  if (json.length > MAX_VALUE_CHARS) {
    throw malformed(`value is longer than ${MAX_VALUE_CHARS} characters`);
  }
  if (truncateNesting(MAX_VALUE_DEPTH, json) !== json) {
    throw malformed(`value is nested more than ${MAX_VALUE_DEPTH} levels deep`);
  }
}

/** Returns the `message` field of a `broadcast` request, or undefined if it is missing. */
export function parseBroadcastValue({ body, line }: Message): Value | undefined {
  const parsed = body["message"];
  if (isExactInteger(parsed) && endsWithIntegerBroadcast(line, body)) {
    return parsed;
  }
  return parseField(line, "message");
}

/** Returns the `element` field of an `add` request, or undefined if it is missing. */
export function parseAddElement({ line }: Message): Value | undefined {
  return parseField(line, "element");
}

/** Takes a body field from the source text, since the parsed body has lost the form of its numbers. */
function parseField(line: string, field: string): Value | undefined {
  const json = memberText(line, ["body", field]);
  if (json === undefined) return undefined;
  validateValueText(json);
  return toValue(json);
}

/**
 * Fast path for the layout that Maelstrom and most nodes write, with or without the `msg_id`:
 *
 *     …,"body":{"type":"broadcast","message":7,"msg_id":1}}
 *
 * A match proves that the value was written as an integer, rather than as 7.0 or 7e0. It cannot be
 * a nested or duplicate "body" key, because the last two braces close the real body and the message.
 * This takes 50 ns, against 150 ns for a regular expression and more for `parseField`.
 */
function endsWithIntegerBroadcast(line: string, body: Body): boolean {
  let index = integerStart(line, line.length - "}}".length);
  if (body.msg_id !== undefined) {
    if (!line.startsWith(MSG_ID_PREFIX, index - MSG_ID_PREFIX.length)) return false;
    index = integerStart(line, index - MSG_ID_PREFIX.length);
  }
  return line.startsWith(BROADCAST_BODY_PREFIX, index - BROADCAST_BODY_PREFIX.length);
}

/** Scans backwards from `end` to the start of the integer that ends there. */
function integerStart(line: string, end: number): number {
  let index = end;
  while (isDigit(line.charCodeAt(index - 1))) index--;
  return line.charCodeAt(index - 1) === MINUS ? index - 1 : index;
}

function isDigit(code: number): boolean {
  return code >= DIGIT_0 && code <= DIGIT_9;
}
