/**
 * Maelstrom's message format (see "Messages" in Maelstrom's doc/protocol.md). `parseMessage`
 * validates the fields that all messages share, so the rest of the node can rely on them.
 */

import { getErrorMessage } from "./errors.ts";
import { isObject } from "./json.ts";
import { isName } from "./names.ts";
import { truncateNesting, MAX_NESTING_DEPTH } from "./nesting.ts";

/** Longer lines are truncated in the log. */
const MAX_EXCERPT_LENGTH = 200;

/** The payload of a message. Any keys besides the three below are defined by the workload. */
export interface Body {
  readonly type: string;
  /** Set if the sender expects a reply. Unique per sender. */
  readonly msg_id?: number | null | undefined;
  /** Set on a reply: the `msg_id` of the request. */
  readonly in_reply_to?: number | null | undefined;
  readonly [key: string]: unknown;
}

export interface Message {
  readonly src: string;
  readonly dest: string;
  readonly body: Body;
  /** The raw line. It preserves text that `JSON.parse` loses, such as 1.0, which parses as 1. */
  readonly line: string;
  /** True once this node has replied. */
  answered: boolean;
  /**
   * True for a client request that may have timed out while this process was stalled. The node
   * sends no reply to such a request.
   */
  isExpired?: boolean;
}

/**
 * Thrown for an invalid line. `src`, `dest` and `msgId` are each set if that field could be read
 * from the line.
 */
export class MalformedMessage extends Error {
  override readonly name = "MalformedMessage";
  readonly src: string | undefined;
  readonly dest: string | undefined;
  readonly msgId: number | undefined;

  constructor(text: string, envelope?: { readonly [key: string]: unknown }) {
    super(text);
    const { src, dest, body } = envelope ?? {};
    if (isName(src)) this.src = src;
    if (isName(dest)) this.dest = dest;
    if (isObject(body) && Number.isSafeInteger(body["msg_id"])) this.msgId = Number(body["msg_id"]);
  }
}

/** True for a client's name. As in Maelstrom's statistics, that is any name starting with "c". */
export function isClient(name: string): boolean {
  return name.startsWith("c");
}

/**
 * Parses one line of the form `{"src", "dest", "body": {"type", …}}`, or throws a MalformedMessage.
 * A null `msg_id` or `in_reply_to` is accepted, because some serialisers write absent fields as
 * null.
 */
export function parseMessage(line: string): Message {
  // Cut off excessive nesting before parsing. JSON.parse needs about 100 bytes of memory per level,
  // so a deeply nested line would take far more memory than its length suggests.
  const truncated = truncateNesting(MAX_NESTING_DEPTH, line);
  const envelope = parseJson(truncated);
  if (!isObject(envelope)) throw new MalformedMessage("a message must be an object");
  if (truncated !== line) {
    throw new MalformedMessage(`nested more than ${MAX_NESTING_DEPTH} levels deep`, envelope);
  }
  const { src, dest, body } = envelope;
  if (!isName(src)) throw new MalformedMessage("src must be a non-empty string", envelope);
  if (!isName(dest)) throw new MalformedMessage("dest must be a non-empty string", envelope);
  if (!isObject(body)) throw new MalformedMessage("body must be an object", envelope);
  if (!isBody(body)) throw new MalformedMessage(describeInvalidBody(body), envelope);
  return { src, dest, body, line, answered: false, isExpired: false };
}

/** Shortens a line for the log. */
export function excerpt(line: string): string {
  return line.length <= MAX_EXCERPT_LENGTH ? line : `${line.slice(0, MAX_EXCERPT_LENGTH)}…`;
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch (error) {
    throw new MalformedMessage(getErrorMessage(error));
  }
}

function isBody(body: { readonly [key: string]: unknown }): body is Body {
  return (
    typeof body["type"] === "string" &&
    isOptionalId(body["msg_id"]) &&
    isOptionalId(body["in_reply_to"])
  );
}

function describeInvalidBody(body: { readonly [key: string]: unknown }): string {
  if (typeof body["type"] !== "string") return "body.type must be a string";
  return `${isOptionalId(body["msg_id"]) ? "in_reply_to" : "msg_id"} must be an integer below 2^53`;
}

/**
 * True if a message ID is absent or is a safe integer. Larger integers are rejected because
 * `JSON.parse` rounds them. A reply with a rounded ID would refer to the wrong request.
 */
function isOptionalId(value: unknown): boolean {
  return value === undefined || value === null || Number.isSafeInteger(value);
}
