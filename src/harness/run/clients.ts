/**
 * The harness's clients, named `c0`, `c1`, … in the order in which they are opened. Each is a
 * network endpoint that sends one request at a time and validates the reply (Maelstrom's
 * client.clj).
 */

import { ErrorCode, isDefinite } from "../../node/errors.ts";
import {
  EdnMap,
  ednMap,
  EdnSymbol,
  fromBody,
  fromJson,
  Keyword,
  SharedVector,
} from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { answeredId } from "./client-requests.ts";
import { type Incidents } from "./incidents.ts";
import { type Network, type Packet, type PacketContent } from "./network.ts";
import { describeOutput, excerpt, formatList } from "../history/text.ts";
import { type Clock } from "./time.ts";
import { formatLine, withExactNumbers, withPlainNumbers } from "./wire.ts";

interface ClientContext {
  readonly clock: Clock;
  readonly network: Network;
  readonly incidents: Incidents;
}

export class Clients {
  readonly #context: ClientContext;
  readonly #opened = new Set<string>();

  constructor(context: ClientContext) {
    this.#context = context;
  }

  open(node: string): Client {
    const name = `c${this.#opened.size}`;
    this.#opened.add(name);
    return new Client(name, node, this.#context);
  }

  /** True if a client with this name was ever opened, even if it has since been closed. */
  wasOpened(name: string): boolean {
    return this.#opened.has(name);
  }
}

interface Request {
  readonly type: string;
  readonly schema: ReplySchema;
  readonly timeoutMs: number;
}

/** A client connected to one node. */
export class Client {
  readonly node: string;
  readonly #name: string;
  readonly #context: ClientContext;
  #msgId = 0;
  #lastRequest: Request = { type: "", schema: {}, timeoutMs: 0 };
  #lastReply: PacketContent | undefined;
  /** The types that a reply to any of this client's requests can have. */
  readonly #replyTypes = new Set<unknown>(["error"]);
  /** An excerpt of the first reply whose `in_reply_to` matched none of this client's requests. */
  #firstUnmatched: string | undefined;
  /** An excerpt of the first message that was not a reply at all, such as gossip. */
  #firstStray: string | undefined;
  /**
   * Completes the pending request with `reply`. If `reply` is omitted, the request has timed out.
   */
  #settle: ((reply?: PacketContent) => void) | undefined;

  constructor(name: string, node: string, context: ClientContext) {
    this.node = node;
    this.#name = name;
    this.#context = context;
    context.network.add(name, (packet) => this.#receive(packet));
  }

  /** Sends `body` with a `msg_id` appended as its last key, and waits for the matching reply. */
  request(
    body: PacketContent,
    schema: ReplySchema,
    timeoutMs: number,
  ): Promise<PacketContent | RequestError> {
    const { clock, network } = this.#context;
    const { promise, resolve } = Promise.withResolvers<PacketContent | RequestError>();
    const type = `${body["type"]}`;
    const content = { ...body, msg_id: ++this.#msgId };
    const text = JSON.stringify(content);
    this.#lastRequest = { type, schema, timeoutMs };
    this.#replyTypes.add(`${type}_ok`);
    const deadline = clock.at(clock.now() + timeoutMs, () => this.#settle?.());
    this.#settle = (reply) => {
      this.#settle = undefined;
      deadline.cancel();
      this.#lastReply = reply;
      const result = validateReply(reply, `${type}_ok`, schema);
      if (reply !== undefined && result instanceof RequestError)
        this.#warnAbout(type, reply, result);
      resolve(result);
    };
    // Do not move this call into the executor of a `new Promise`. In virtual time, the node can
    // reply and then throw before `send` returns. The reply would already have resolved the
    // promise, so the exception would be silently discarded.
    network.send(this.#name, this.node, text, withPlainNumbers(content, text));
    return promise;
  }

  /**
   * Explains why the last request failed, showing the expected reply and what arrived instead.
   * `lastLines` is the tail of the node's stdout, if available. `compiler` is the part of the
   * node's command that compiles code, if there is one.
   */
  describeFailure(
    { kind, message }: RequestError,
    lastLines?: readonly string[],
    compiler?: string,
  ): string {
    const { node } = this;
    const { type, schema, timeoutMs } = this.#lastRequest;
    const payload = schema.payload && { [schema.payload]: schema.kind?.example ?? "…" };
    const expected = JSON.stringify({ type: `${type}_ok`, ...payload, in_reply_to: this.#msgId });
    let reason = `timed out after ${timeoutMs / 1000} s`;
    let actual = "";
    const defect = kind === "error" ? findErrorDefect(this.#lastReply ?? {}) : undefined;
    if (kind === "error" && defect === undefined) {
      reason = `it returned the error ${message}`;
    } else if (kind === "malformed" || defect !== undefined) {
      reason = `malformed reply: ${defect ?? message}`;
      const line = formatLine(node, this.#name, JSON.stringify(this.#lastReply));
      actual = `\nReceived:\n    ${excerpt(line)}`;
    } else if (this.#firstUnmatched !== undefined) {
      actual = `\nReceived this instead, but its in_reply_to is missing or does not match the request's msg_id:\n    ${this.#firstUnmatched}`;
    } else if (this.#firstStray !== undefined) {
      actual = `\nReceived this instead, but neither its type nor its in_reply_to is that of a reply:\n    ${this.#firstStray}`;
    } else if (lastLines !== undefined) {
      const isSilent = type === "init" && lastLines.length === 0;
      const hint = isSilent ? slowStartHint(timeoutMs, compiler) : "";
      actual = `\n${describeOutput(lastLines)}${hint}`;
    }
    return (
      `Node ${node} did not reply to ${type} with ${type}_ok: ${reason}. Expected ` +
      `${payload ? "a line like this" : "this line"} on stdout (flush after each ` +
      `line):\n    ${formatLine(node, this.#name, expected)}${actual}`
    );
  }

  /** Disconnects from the network. A pending request completes as a timeout. */
  close(): void {
    this.#context.network.remove(this.#name);
    this.#settle?.();
  }

  #receive(packet: Packet): void {
    const { src, body, content } = packet;
    const reply = withExactNumbers(content, body);
    const id = answeredId(packet);
    if (id === this.#msgId) this.#settle?.(reply);
    // Late and duplicate replies to this client's own requests are dropped silently.
    if (id !== undefined && id > 0 && id <= this.#msgId) return;
    const line = excerpt(formatLine(src, this.#name, body));
    const { incidents } = this.#context;
    const { type, in_reply_to: inReplyTo } = reply;
    if (typeof type === "string" && !this.#replyTypes.has(type)) {
      this.#firstStray ??= line;
      const text =
        `Node ${src} sent a message of type ${excerpt(JSON.stringify(type))} to client ${this.#name}, which ignored it. ` +
        `A client expects only replies to its requests, so send other messages only to nodes.\n    ${line}`;
      incidents.warn("unmatched-answer", src, text);
      return;
    }
    this.#firstUnmatched ??= line;
    const how =
      inReplyTo === undefined
        ? "without in_reply_to"
        : `with in_reply_to ${JSON.stringify(inReplyTo)}`;
    const text =
      `Node ${src} replied to client ${this.#name} ${how}, but the client's last request ` +
      `had msg_id ${this.#msgId}. The reply was ignored.\n    ${line}`;
    incidents.warn("unmatched-answer", src, text);
  }

  /**
   * Warns about a malformed reply, or about an unknown error code. An unknown code makes a write
   * indeterminate. It is harmless in the reply to a `read`, so that case causes no warning.
   */
  #warnAbout(type: string, reply: PacketContent, error: RequestError): void {
    const { node } = this;
    const { incidents } = this.#context;
    const defect = error.kind === "malformed" ? error.message : findErrorDefect(reply);
    // A workload with its own rule for results may give the name `read` to any request.
    const isRead = type === "read" && this.#lastRequest.schema.isResult === undefined;
    if (defect !== undefined) {
      const text = `Node ${node} sent a malformed reply to ${type}: ${defect}.`;
      incidents.warn("malformed-answer", node, text, JSON.stringify(reply));
    } else if (!ERROR_NAMES.has(reply["code"]) && !isRead) {
      const text =
        `Node ${node} replied to ${type} with unknown error code ${JSON.stringify(reply["code"])}, ` +
        "so the operation is indeterminate. To report a definite failure, use a code such as 22 " +
        "(precondition-failed).";
      incidents.warn("unknown-error", node, text);
    }
  }
}

/** Advice to print if a node wrote nothing before `init` timed out. */
function slowStartHint(timeoutMs: number, compiler: string | undefined): string {
  const suggestedSeconds = Math.max(60, (timeoutMs / 1000) * 6);
  if (compiler !== undefined) {
    return (
      ` Its command uses ${compiler}, which may still have been compiling. Build the node first ` +
      `and run the result with --bin, or pass --init-timeout ${suggestedSeconds}. If that does ` +
      "not help, check that the node flushes stdout."
    );
  }
  return (
    " Check that it flushes stdout. If it is slow to start, build it beforehand or pass " +
    `--init-timeout ${suggestedSeconds}.`
  );
}

/** The expected shape of a reply. The reply's `type` must be the request's `type` plus `_ok`. */
export interface ReplySchema {
  /** The key that holds the result, if there is one. */
  readonly payload?: string;
  /** The required type of the result. If omitted, any value is accepted. */
  readonly kind?: PayloadType;
  /** An open schema checks only the reply's `type`, and allows any other keys. */
  readonly isOpen?: boolean;
  /** Accepts a reply whatever its `type` is, even if it is an error. */
  isResult?(reply: PacketContent): boolean;
}

/** A value type from Maelstrom's reply schemas. */
export interface PayloadType {
  /** The type's name in error messages, such as "a list". */
  readonly name: string;
  /** A sample JSON value for error messages. */
  readonly example: unknown;
  /** Checks a parsed JSON value. Floats and big integers arrive as `JSON.rawJSON` objects. */
  includes(value: unknown): boolean;
}

/** A list. As in Maelstrom's schemas, null also counts as a list. */
export const LIST: PayloadType = {
  name: "a list",
  example: [1, 2],
  includes: (value) => value === null || Array.isArray(value) || value instanceof SharedVector,
};

export const INTEGER: PayloadType = {
  name: "an integer",
  example: 3,
  includes: (value) => Number.isInteger(value) || isBigInteger(value),
};

function isBigInteger(value: unknown): boolean {
  return JSON.isRawJSON(value) && /^-?\d+$/u.test(JSON.stringify(value));
}

/**
 * A request that did not get a successful reply. The kind "crash" does not refer to a node. It
 * means that the workload simulated a crash of the client, as the kafka workload does.
 */
export class RequestError extends Error {
  override readonly name = "RequestError";
  readonly kind: "timeout" | "error" | "malformed" | "crash";
  /** The fields to add to the operation's completion in the history. */
  readonly historyFields: Pick<Operation, "error" | "exception">;
  /** True if the request definitely did not take effect. */
  readonly isDefinite: boolean;

  constructor(
    kind: RequestError["kind"],
    message = "",
    historyFields: Pick<Operation, "error" | "exception"> = {},
    isDefinite = false,
  ) {
    super(message);
    this.kind = kind;
    this.historyFields = historyFields;
    this.isDefinite = isDefinite;
  }
}

/**
 * Maelstrom's name for each error code, such as `malformed-request`. `ErrorCode` can have several
 * names for one code. A `Map` keeps the last entry for a key, so the entries are reversed to keep
 * the first name.
 */
export const ERROR_NAMES: ReadonlyMap<unknown, string> = new Map(
  Object.entries(ErrorCode)
    .toReversed()
    .map(([name, code]) => [code, kebabCase(name)]),
);

/** Returns the code of the error that a history records under this name. */
export function findErrorCode(name: unknown): unknown {
  return ERROR_NAMES.entries().find(([, known]) => known === name)?.[0];
}

function kebabCase(name: string): string {
  return name.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
}

/**
 * Returns the reply if it is valid. Otherwise returns a RequestError that describes a timeout (no
 * reply), an error reply or a schema mismatch. Follows `check-body` and `with-errors` in
 * Maelstrom's client.clj.
 */
export function validateReply(
  reply: PacketContent | undefined,
  type: string,
  schema: ReplySchema,
): PacketContent | RequestError {
  if (reply === undefined) {
    return new RequestError("timeout", "timed out", { error: Keyword.of("net-timeout") });
  }
  if (schema.isResult?.(reply)) return reply;
  if (reply["type"] === "error") {
    const { code, text = null } = reply;
    const name = ERROR_NAMES.get(code) ?? "unknown";
    const historyFields = { error: [Keyword.of(name), fromJson(text)] };
    const hasFailed = typeof code === "number" && isDefinite(code);
    return new RequestError("error", `${name}: ${JSON.stringify(text)}`, historyFields, hasFailed);
  }
  const mismatch = findMismatch(reply, type, schema);
  if (mismatch === undefined) return reply;
  return new RequestError("malformed", mismatch, {
    error: `indeterminate: Malformed RPC response: ${mismatch}`,
    exception: malformedException(mismatch, reply),
  });
}

/**
 * Describes an error reply that lacks an integer `code`. The history still records such a reply as
 * an unknown error, as Maelstrom does.
 */
function findErrorDefect(reply: PacketContent): string | undefined {
  if (Object.hasOwn(reply, "code")) {
    if (INTEGER.includes(reply["code"])) return undefined;
    return `the error's "code" must be an integer, but is ${excerpt(JSON.stringify(reply["code"]))}`;
  }
  const keys = Object.keys(reply)
    .filter((key) => !COMMON_KEYS.includes(key))
    .map((key) => excerpt(JSON.stringify(key)));
  return `the error reply has no "code"${keys.length > 0 ? ` (it has ${formatList(keys)})` : ""}`;
}

/** The keys that any reply may have. */
const COMMON_KEYS: readonly string[] = ["type", "in_reply_to", "msg_id"];

function findMismatch(
  reply: PacketContent,
  type: string,
  { payload, kind, isOpen }: ReplySchema,
): string | undefined {
  if (reply["type"] !== type) {
    return `type must be "${type}", but is ${JSON.stringify(reply["type"])}`;
  }
  if (isOpen) return undefined;
  const keyMismatch = findKeyMismatch(reply, payload);
  if (keyMismatch !== undefined) return keyMismatch;
  if (Object.hasOwn(reply, "msg_id") && !INTEGER.includes(reply["msg_id"])) {
    return `msg_id must be an integer, but is ${JSON.stringify(reply["msg_id"])}`;
  }
  const value = payload === undefined ? null : reply[payload];
  if (kind === undefined || kind.includes(value)) return undefined;
  return `"${payload}" must be ${kind.name}`;
}

/**
 * Describes a missing or unexpected key. `payload` is the key that must hold the result. If that
 * key is missing and there is also an unexpected key, the message says that the node used the
 * unexpected key instead of `payload`.
 */
function findKeyMismatch(reply: PacketContent, payload?: string): string | undefined {
  const allowed = [...COMMON_KEYS, ...(payload === undefined ? [] : [payload])];
  const unexpected = Object.keys(reply).find((key) => !allowed.includes(key));
  const isMissing = payload !== undefined && !Object.hasOwn(reply, payload);
  if (unexpected === undefined) return isMissing ? `missing key "${payload}"` : undefined;
  const hint = `(allowed keys: ${allowed.join(", ")})`;
  if (isMissing) return `found key "${unexpected}" instead of "${payload}" ${hint}`;
  return `unexpected key "${unexpected}" ${hint}`;
}

/** The `:exception` that Jepsen records when Maelstrom throws on a malformed reply. */
function malformedException(reason: string, reply: PacketContent): EdnMap {
  const type = new EdnSymbol("clojure.lang.ExceptionInfo");
  const data = ednMap({ type: Keyword.of("malformed-rpc-response"), body: fromBody(reply) });
  const message = `Malformed RPC response: ${reason}`;
  return ednMap({ via: [ednMap({ type, message, data })], cause: message, data });
}
