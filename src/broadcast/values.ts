/** Broadcast values: their representation, the set that stores them, and parsing from requests. */

import { malformed } from "../node/errors.ts";
import { memberText, stripWhitespace } from "../node/json.ts";
import { type Body, type Message } from "../node/message.ts";
import { truncateNesting } from "../node/nesting.ts";
import { canonicalText } from "./canonical-text.ts";

/**
 * Any JSON value. A safe integer that was written as an integer is held as a number. Everything
 * else is held as its JSON text without whitespace, so that it is never rounded or reformatted.
 * Either way, `${value}` is valid JSON that contains no raw control characters.
 */
export type Value = number | string;

/**
 * The maximum length of a value, in characters of JSON. A gossip message that carries a value of
 * this length still fits within a node's limit on input lines.
 */
const MAX_VALUE_CHARS = 2 ** 19;

/**
 * The maximum nesting depth of a value. This limit is lower than the one for a whole message,
 * because the message adds levels of its own around the value.
 */
const MAX_VALUE_DEPTH = 900;

/** New values are encoded in batches of this size, which is cheaper than encoding each one. */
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

/**
 * `TextEncoder` is declared here because this directory is compiled without the types of any
 * platform. Every supported runtime provides it.
 */
declare const TextEncoder: new () => {
  encodeInto(text: string, bytes: Uint8Array): { written: number };
};

/**
 * A grow-only set of values. The set also keeps a UTF-8 encoding of its contents, so that a reply
 * to `read` can copy those bytes instead of serialising every value again.
 */
export class ValueSet {
  readonly #integers = new Set<number>();
  /** All other values, keyed by canonical text. Each is stored as the text that was added first. */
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
      // `add` plus a size comparison takes one hash lookup. `has` plus `add` would take two.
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

  /**
   * Returns all values as comma-separated JSON, in insertion order. The result is a view of the
   * internal buffer, and is valid only until the next `add`.
   */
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

/** True for a safe integer other than -0, which is excluded because `JSON.stringify` gives "0". */
export function isExactInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && !Object.is(value, -0);
}

/**
 * Throws a malformed-request error if JSON text exceeds the limits for a value.
 *
 * The same limits must apply to values from clients and from peers. Otherwise a node could reject a
 * value that a peer had accepted. The node would then also reject every other value in the same
 * gossip message.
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

/**
 * Reads a value from a field of the body. The value is taken from the source text, because the
 * parsed body no longer shows how numbers were written (1.0 or 1, for example).
 */
function parseField(line: string, field: string): Value | undefined {
  const json = memberText(line, ["body", field]);
  if (json === undefined) return undefined;
  validateValueText(json);
  return toValue(json);
}

/**
 * True if the line ends in the layout that Maelstrom and most nodes use for a broadcast, with or
 * without the `msg_id`:
 *
 *     …,"body":{"type":"broadcast","message":7,"msg_id":1}}
 *
 * A match proves that the value was written as an integer, rather than as 7.0 or 7e0, so the caller
 * can use the parsed number. The line's last two braces close the message's own body and the
 * message itself. The match therefore cannot come from a nested "body" key, or from a duplicate key
 * that a later one overrides.
 *
 * This fast path takes 50 ns, compared with 150 ns for a regular expression and more for
 * `parseField`.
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
