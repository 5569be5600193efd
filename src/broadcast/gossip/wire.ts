/**
 * Encoding and validation of the gossip protocol's only message type, `push`:
 *
 *     {"type":"push","v":2,"runs":[["n3",4711,40,[7,9]],["n8",1234,2,[]]],"total":44,"at":91407,"ask":true}
 *
 * - `runs`: log segments, as `[node, incarnation, first index, values]`. A log holds the values
 *   that one incarnation of a node accepted from clients. In the example, the sender has 42 values
 *   from incarnation 4711 of n3, and the last two values are 7 and 9. The second segment is empty,
 *   and only reports that the sender has two values from n8.
 * - `ask` marks a sync request, and `re` marks a sync response. A push with neither key is a delta.
 *   See `PushKind`.
 * - `total`, `at`, `echo`, `root` and `ack`: see `PushHeader`.
 *
 * A broadcast value that is a safe integer is sent as a number. Any other value is sent as a
 * string containing its JSON, so that parsing the push cannot round any numbers inside the value.
 * Unknown keys are ignored. If `runs`, `total`, `at` or `echo` is invalid, the whole push is
 * rejected.
 */

import { malformed } from "../../node/errors.ts";
import { type Body } from "../../node/message.ts";
import { type Node } from "../../node/node.ts";
import { isExactInteger, toValue, validateValueText, type Value } from "../values.ts";

/** Bump this when the meaning of a push changes. Nodes ignore pushes of any other version. */
export const PROTOCOL_VERSION = 2;

/** The owner of a log: one incarnation of a node, that is, one process from start to exit. */
export interface Origin {
  readonly name: string;
  /** Chosen at random when the process starts. */
  readonly incarnation: number;
}

/** Consecutive values from one origin's log. */
export interface LogSegment extends Origin {
  /** The log index at which this segment starts. */
  readonly first: number;
  readonly values: readonly Value[];
}

/**
 * A delta spreads new values and acknowledgements, and covers only the logs with something new to
 * report. A sync request and its response make up for lost messages. Each of the two covers every
 * non-empty log, and so carries the sender's complete version vector (the length of each log).
 */
export type PushKind = "delta" | "syncRequest" | "syncResponse";

export interface PushHeader {
  readonly kind: PushKind;
  /** Number of values in all of the sender's logs, or 0 if the sender does not relay values. */
  readonly total: number;
  /** The sender's clock, in ms. */
  readonly at: number;
  /**
   * The `at` of the last push in the opposite direction, plus the time since that push arrived. The
   * receiver subtracts `echo` from its own clock to measure the round-trip time.
   */
  readonly echo: number | undefined;
  /** The root of the tree that the receiver would join if the sender became its parent. */
  readonly root: string | undefined;
  /**
   * A request for acknowledgements: true if the sender wants its values to be acknowledged. In a
   * tree, a child sets this in the pushes to its parent.
   */
  readonly ack: boolean;
}

export interface Push extends PushHeader {
  readonly segments: readonly LogSegment[];
}

/** Encodes the body of a push. Each of `segments` must be a result of `encodeSegment`. */
export function encodePush(segments: readonly string[], header: PushHeader): string {
  const { kind, total, at, echo, root, ack } = header;
  let json = `{"type":"push","v":${PROTOCOL_VERSION},"runs":[${segments.join()}],"total":${total},"at":${at}`;
  if (kind === "syncRequest") json += ',"ask":true';
  if (kind === "syncResponse") json += ',"re":true';
  if (echo !== undefined) json += `,"echo":${echo}`;
  if (root !== undefined) json += `,"root":${JSON.stringify(root)}`;
  if (ack) json += ',"ack":true';
  return `${json}}`;
}

/** Throws a malformed-request error if the push is invalid. */
export function decodePush(body: Body, node: Node): Push {
  const { runs, total, at, echo, root } = body;
  if (!Array.isArray(runs)) throw malformed("runs must be an array");
  if (!isUint(total) || !isUint(at) || (echo !== undefined && !isUint(echo))) {
    throw malformed("total, at and echo must be non-negative integers");
  }
  return {
    kind: decodeKind(body),
    segments: runs.map((segment: unknown) => decodeSegment(segment, node)),
    total,
    at,
    echo,
    root: typeof root === "string" ? root : undefined,
    ack: body["ack"] === true,
  };
}

function decodeKind(body: Body): PushKind {
  if (body["ask"] === true) return "syncRequest";
  if (body["re"] === true) return "syncResponse";
  return "delta";
}

export function encodeSegment(origin: Origin, first: number, values: readonly Value[]): string {
  return JSON.stringify([origin.name, origin.incarnation, first, values]);
}

/** Throws a malformed-request error if the segment is invalid. */
export function decodeSegment(segment: unknown, node: Node): LogSegment {
  const [name, incarnation, first, values]: unknown[] = Array.isArray(segment) ? segment : [];
  if (typeof name !== "string" || !node.isNode(name)) {
    throw malformed("a log segment must start with the ID of a node in this cluster");
  }
  if (!isUint(incarnation) || !isUint(first) || !Array.isArray(values)) {
    throw malformed("a log segment must be [node, incarnation, first index, values]");
  }
  // Integers need no conversion, so the common case reuses the parsed array.
  const decoded = values.every(isExactInteger) ? values : values.map(decodeValue);
  return { name, incarnation, first, values: decoded };
}

export function encodeValue(value: Value): string {
  return JSON.stringify(value);
}

/**
 * The length of `encodeValue(value)`. An integer's length is computed without creating the string.
 */
export function encodedLength(value: Value): number {
  if (typeof value === "string") return encodeValue(value).length;
  const magnitude = Math.abs(value);
  let length = value < 0 ? 2 : 1;
  for (let power = 10; power <= magnitude; power *= 10) length++;
  return length;
}

/** Throws a malformed-request error if the value is invalid. */
export function decodeValue(value: unknown): Value {
  if (isExactInteger(value)) return value;
  if (typeof value !== "string") throw malformed("a value must be an integer or a string of JSON");
  validateValueText(value);
  try {
    JSON.parse(value);
  } catch {
    throw malformed("a string value must contain valid JSON");
  }
  return toValue(value);
}

/** True for a non-negative safe integer. */
export function isUint(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
