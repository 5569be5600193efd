/** Short message labels for the arrows in a diagram. */

import { ERROR_NAMES } from "../../harness/run/clients.ts";
import { memberText } from "../../node/json.ts";
import { type Message } from "./messages.ts";
import { type Body } from "./carried-values.ts";
import { truncate } from "./format.ts";

/** The body fields that usually hold a message's payload, in order of preference. */
const PAYLOAD_KEYS = [
  "value",
  "message",
  "element",
  "delta",
  "msg",
  "offset",
  "id",
  "echo",
  "code",
];

/**
 * Returns a message's type, followed by the key and value in its body, if it has them:
 * "broadcast 7", "write 3 = 5" or "cas 3 = 4 → 5". A transaction is labelled with its operations
 * instead: "r 8, w 8 = 10". An error with a standard code is labelled with the code's name.
 */
export function formatLabel({ type, body }: Message): string {
  const name = truncate(type) || "(no type)";
  if (body === undefined) return name;
  const content: Body = JSON.parse(body);
  const { txn, code } = content;
  const errorName = type === "error" ? ERROR_NAMES.get(code) : undefined;
  if (errorName !== undefined) return errorName;
  if (Array.isArray(txn)) return truncate(txn.map(formatMicroOperation).join(", "));
  // In eddy's gossip protocol, `ask` marks a push as a sync request and `re` marks it as the reply.
  if (type === "push")
    return `${name}${"ask" in content ? " sync" : ""}${"re" in content ? " reply" : ""}`;
  // `JSON.parse` may have rounded a number.
  const field = (key: string): string =>
    typeof content[key] === "number" ? (memberText(body, [key]) ?? "") : formatField(content[key]);
  const payloadKey = PAYLOAD_KEYS.find((key) => key in content) ?? "value";
  const value = "from" in content ? `${field("from")} → ${field("to")}` : field(payloadKey);
  const details = [field("key"), value].filter((text) => text !== "");
  return truncate([name, details.join(" = ")].join(" ").trim());
}

function formatMicroOperation(operation: unknown): string {
  const [f, key, value] = Array.isArray(operation) ? operation : [operation];
  return `${f} ${key}${value === null || value === undefined ? "" : ` = ${formatField(value)}`}`;
}

/** An array or object with longer JSON text than this is shown as an ellipsis. */
const MAX_COLLECTION_LENGTH = 12;

function formatField(json: unknown): string {
  const text = json === undefined ? "" : JSON.stringify(json);
  return typeof json === "object" && text.length > MAX_COLLECTION_LENGTH ? "…" : text;
}
