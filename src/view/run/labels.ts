/** Short message labels for the arrows in a diagram. */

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
 * instead: "r 8, w 8 = 10".
 */
export function formatLabel({ type, body }: Message): string {
  const name = truncate(type) || "(no type)";
  if (body === undefined) return name;
  const content: Body = JSON.parse(body);
  const { key, from, to, txn } = content;
  if (Array.isArray(txn)) return truncate(txn.map(formatMicroOperation).join(", "));
  // In eddy's gossip protocol, `ask` marks a push as a sync request and `re` marks it as the reply.
  if (type === "push")
    return `${name}${"ask" in content ? " sync" : ""}${"re" in content ? " reply" : ""}`;
  const payload = PAYLOAD_KEYS.map((payloadKey) => content[payloadKey]).find(
    (json) => json !== undefined,
  );
  const value =
    from === undefined ? formatScalar(payload) : `${formatScalar(from)} → ${formatScalar(to)}`;
  const details = [formatScalar(key), value].filter((text) => text !== "");
  return truncate([name, details.join(" = ")].join(" ").trim());
}

function formatMicroOperation(operation: unknown): string {
  const [f, key, value] = Array.isArray(operation) ? operation : [operation];
  return `${f} ${key}${value === null || value === undefined ? "" : ` = ${formatScalar(value)}`}`;
}

/** Formats a scalar. Arrays and objects are too long for a label, so they yield "". */
function formatScalar(json: unknown): string {
  return json === undefined || (typeof json === "object" && json !== null)
    ? ""
    : JSON.stringify(json);
}
