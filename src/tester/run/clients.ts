/**
 * The clients of a test, `c0`, `c1`, … in the order in which they are opened. Each is a name in the
 * network that sends a request and waits for the answer to it (Maelstrom's client.clj).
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
import { type Incidents } from "./incidents.ts";
import { type Network, type PacketContent } from "./network.ts";
import { describeOutput, excerpt } from "../history/text.ts";
import { type Clock } from "./time.ts";
import { wireLine, withExactNumbers } from "./wire.ts";

/** A client of one node. */
export interface Client {
  readonly node: string;
  /** Sends a body, which it gives a `msg_id` as last key, and waits for the answer to that id. */
  request(
    body: PacketContent,
    form: AnswerForm,
    timeoutMs: number,
  ): Promise<PacketContent | Unanswered>;
  /**
   * For people: what came in place of an answer to the last request, and what was expected. `written` are
   * the last lines that the node wrote, if those are known.
   */
  describe(unanswered: Unanswered, written?: readonly string[]): string;
  /** Leaves the network: it waits no longer, and an answer that comes later finds nobody. */
  close(): void;
}

export interface Clients {
  open(node: string): Client;
  /** Whether a client of that name was opened; it has left if it is not in the network. */
  wasOpened(name: string): boolean;
}

export function makeClients(clock: Clock, network: Network, incidents: Incidents): Clients {
  const opened = new Set<string>();

  function open(node: string): Client {
    const name = `c${opened.size}`;
    opened.add(name);
    let msgId = 0;
    let last: Parameters<Client["request"]> = [{}, {}, 0];
    let lastAnswer: PacketContent | undefined;
    /** The first message that answered no request. */
    let unmatched: string | undefined;
    let settle: ((answer?: PacketContent) => void) | undefined;

    network.add(name, ({ src, body, content }) => {
      const answer = withExactNumbers(content, body);
      const replied = answer["in_reply_to"];
      if (replied === msgId) settle?.(answer);
      // It was just taken, or it answers an earlier request and comes too late.
      if (Number.isInteger(replied) && Number(replied) > 0 && Number(replied) <= msgId) return;
      const line = excerpt(wireLine(src, name, body));
      unmatched ??= line;
      const how =
        replied === undefined
          ? "without in_reply_to"
          : `with in_reply_to ${JSON.stringify(replied)}`;
      const text =
        `Node ${src} replied to client ${name} ${how}, but the client's last request ` +
        `had msg_id ${msgId}. The reply was ignored.\n    ${line}`;
      incidents.warn("unmatched-answer", src, text);
    });

    return {
      node,
      request(body, form, timeoutMs) {
        const { promise, resolve } = Promise.withResolvers<PacketContent | Unanswered>();
        const content = { ...body, msg_id: ++msgId };
        last = [body, form, timeoutMs];
        const deadline = clock.at(clock.now() + timeoutMs, () => settle?.());
        settle = (answer) => {
          settle = undefined;
          deadline.cancel();
          lastAnswer = answer;
          const result = resultOf(answer, `${body["type"]}_ok`, form);
          if (result instanceof Unanswered && result.kind === "malformed") {
            const text = `Node ${node} sent a malformed reply to ${body["type"]}: ${result.message}.`;
            incidents.warn(
              "malformed-answer",
              node,
              `${text}\n    ${excerpt(JSON.stringify(answer))}`,
            );
          }
          const { type, code } = answer ?? {};
          if (type === "error" && !ERROR_NAMES.has(code) && body["type"] !== "read") {
            const what = `Node ${node} replied to ${body["type"]} with unknown error code ${JSON.stringify(code)}`;
            const hint =
              "so the operation is indeterminate. To report a definite failure, use a code such as 22 (precondition-failed)";
            incidents.warn("unknown-error", node, `${what}, ${hint}.`);
          }
          resolve(result);
        };
        // In virtual time the answer comes within this call: what fails after it must be heard all
        // the same, as no error within a promise's executor is.
        network.send(name, node, JSON.stringify(content), content);
        return promise;
      },
      describe({ kind, message }, written) {
        const [{ type }, { payload, kind: wanted }, timeoutMs] = last;
        const brought = payload && { [payload]: wanted?.example ?? "…" };
        const right = JSON.stringify({ type: `${type}_ok`, ...brought, in_reply_to: msgId });
        let [why, came] = [`timed out after ${timeoutMs / 1000} s`, ""];
        if (kind === "error") {
          why = `it returned the error ${message}`;
        } else if (kind === "malformed") {
          why = `malformed reply: ${message}`;
          const line = wireLine(node, name, JSON.stringify(lastAnswer));
          came = `\nReceived:\n    ${excerpt(line)}`;
        } else if (unmatched !== undefined) {
          came = `\nReceived this instead, but its in_reply_to does not match the request's msg_id:\n    ${unmatched}`;
        } else if (written !== undefined) {
          const hint = type === "init" && written.length === 0 ? hintAtStart(timeoutMs) : "";
          came = `\n${describeOutput(written)}${hint}`;
        }
        return (
          `Node ${node} did not reply to ${type} with ${type}_ok: ${why}. Expected ` +
          `${brought ? "a line like this" : "this line"} on stdout (flush after each ` +
          `line):\n    ${wireLine(node, name, right)}${came}`
        );
      },
      close() {
        network.remove(name);
        settle?.();
      },
    };
  }

  return { open, wasOpened: (name) => opened.has(name) };
}

/** `go run`, `cargo run` and their like compile first, and may take minutes for that. */
function hintAtStart(timeoutMs: number): string {
  const longerSeconds = Math.max(60, (timeoutMs / 1000) * 6);
  return (
    " Check that it flushes stdout. If it is slow to start, build it beforehand or pass " +
    `--init-timeout ${longerSeconds}.`
  );
}

/** What an answer must be like besides its type, which is that of the request and `_ok`. */
export interface AnswerForm {
  /** The one key with what it brings, if any. */
  readonly payload?: string;
  /** The kind of value that the key must have; any if this is left out. */
  readonly kind?: PayloadKind;
  /** Whether nothing but the type matters. */
  readonly isOpen?: boolean;
}

/** Part of Maelstrom's schema of an answer. */
export interface PayloadKind {
  /** For people: "a list". */
  readonly name: string;
  /** A value of this kind, as in JSON. */
  readonly example: unknown;
  /** Whether JSON is of this kind; floats and big integers are raw JSON. */
  includes(value: unknown): boolean;
}

/** Maelstrom's schemas take a null for a list as well. */
export const LIST: PayloadKind = {
  name: "a list",
  example: [1, 2],
  includes: (value) => value === null || Array.isArray(value) || value instanceof SharedVector,
};

export const INTEGER: PayloadKind = {
  name: "an integer",
  example: 3,
  includes: (value) => Number.isInteger(value) || isBigInteger(value),
};

/** An integer beyond what a double holds is raw JSON, as a float is. */
function isBigInteger(value: unknown): boolean {
  return JSON.isRawJSON(value) && /^-?\d+$/u.test(JSON.stringify(value));
}

/** Why a request has no proper answer, in words for people; or a client crashed on purpose. */
export class Unanswered extends Error {
  override readonly name = "Unanswered";
  readonly kind: "timeout" | "error" | "malformed" | "crash";
  /** What the history says of it. */
  readonly noted: Pick<Operation, "error" | "exception">;
  /** Whether what was asked for has surely not happened. */
  readonly isDefinite: boolean;

  constructor(
    kind: Unanswered["kind"],
    message = "",
    noted: Unanswered["noted"] = {},
    isDefinite = false,
  ) {
    super(message);
    this.kind = kind;
    this.noted = noted;
    this.isDefinite = isDefinite;
  }
}

/** By code the names that Maelstrom gives them: `malformed-request`. A second name is ours. */
const ERROR_NAMES: ReadonlyMap<unknown, string> = new Map(
  Object.entries(ErrorCode)
    .toReversed()
    .map(([name, code]) => [code, kebabCase(name)]),
);

function kebabCase(name: string): string {
  return name.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
}

/**
 * What a client makes of an answer: an error, or an exception, if the answer does not have the form
 * that the protocol prescribes (Maelstrom's client.clj, `check-body` and `with-errors`).
 */
export function resultOf(
  answer: PacketContent | undefined,
  type: string,
  form: AnswerForm,
): PacketContent | Unanswered {
  if (answer === undefined) {
    return new Unanswered("timeout", "timed out", { error: Keyword.of("net-timeout") });
  }
  if (answer["type"] === "error") {
    const { code, text = null } = answer;
    const name = ERROR_NAMES.get(code) ?? "unknown";
    const noted = { error: [Keyword.of(name), fromJson(text)] };
    const hasFailed = typeof code === "number" && isDefinite(code);
    return new Unanswered("error", `${name}: ${JSON.stringify(text)}`, noted, hasFailed);
  }
  const reason = whatIsWrong(answer, type, form);
  if (reason === undefined) return answer;
  const error = `indeterminate: Malformed RPC response: ${reason}`;
  return new Unanswered("malformed", reason, {
    error,
    exception: malformedException(reason, answer),
  });
}

function whatIsWrong(
  answer: PacketContent,
  type: string,
  { payload, kind, isOpen }: AnswerForm,
): string | undefined {
  if (answer["type"] !== type) {
    return `type must be "${type}", but is ${JSON.stringify(answer["type"])}`;
  }
  if (isOpen) return undefined;
  const wrongKeys = whatIsWrongWithKeys(answer, payload);
  if (wrongKeys !== undefined) return wrongKeys;
  if (Object.hasOwn(answer, "msg_id") && !Number.isInteger(answer["msg_id"])) {
    return `msg_id must be an integer, but is ${JSON.stringify(answer["msg_id"])}`;
  }
  const brought = payload === undefined ? null : answer[payload];
  if (kind === undefined || kind.includes(brought)) return undefined;
  return `"${payload}" must be ${kind.name}`;
}

/** A payload under a wrong name is both a surplus key and a missing one. */
function whatIsWrongWithKeys(answer: PacketContent, payload?: string): string | undefined {
  const allowed = ["type", "in_reply_to", "msg_id", ...(payload === undefined ? [] : [payload])];
  const surplus = Object.keys(answer).find((key) => !allowed.includes(key));
  const isLacking = payload !== undefined && !Object.hasOwn(answer, payload);
  if (surplus === undefined) return isLacking ? `missing key "${payload}"` : undefined;
  const also = `(allowed keys: ${allowed.join(", ")})`;
  if (isLacking) return `found key "${surplus}" instead of "${payload}" ${also}`;
  return `unexpected key "${surplus}" ${also}`;
}

/** What Jepsen notes of the exception that Maelstrom throws at a malformed answer. */
function malformedException(reason: string, answer: PacketContent): EdnMap {
  const type = new EdnSymbol("clojure.lang.ExceptionInfo");
  const data = ednMap({ type: Keyword.of("malformed-rpc-response"), body: fromBody(answer) });
  const message = `Malformed RPC response: ${reason}`;
  return ednMap({ via: [ednMap({ type, message, data })], cause: message, data });
}
