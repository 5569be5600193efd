/** Short message labels for the arrows in a diagram. */

import { type Message } from "./messages.ts";
import { type Body } from "./carried-values.ts";
import { short } from "./words.ts";

/** Body keys that usually hold a message's payload, in order of preference. */
const CONTENT = ["value", "message", "element", "delta", "msg", "offset", "id", "echo", "code"];

/** The message type with its key and value, if any: "write 3 = 5", "cas 3 = 4 → 5", "broadcast 7", "r 8, w 8 = 10". */
export function labelOf({ type, body }: Message): string {
  const name = short(type) || "(no type)";
  if (body === undefined) return name;
  const content: Body = JSON.parse(body);
  const { key, from, to, txn } = content;
  if (Array.isArray(txn)) return short(txn.map(microOperation).join(", "));
  // In eddy's gossip protocol, a push can also be a sync request or a reply to one.
  if (type === "push")
    return `${name}${"ask" in content ? " sync" : ""}${"re" in content ? " reply" : ""}`;
  const given = CONTENT.map((each) => content[each]).find((each) => each !== undefined);
  const value = from === undefined ? textOf(given) : `${textOf(from)} → ${textOf(to)}`;
  const about = [textOf(key), value].filter((text) => text !== "");
  return short([name, about.join(" = ")].join(" ").trim());
}

function microOperation(operation: unknown): string {
  const [f, key, value] = Array.isArray(operation) ? operation : [operation];
  return `${f} ${key}${value === null || value === undefined ? "" : ` = ${textOf(value)}`}`;
}

/** Formats a scalar. Arrays and objects are too long for a label, so they yield "". */
function textOf(json: unknown): string {
  return json === undefined || (typeof json === "object" && json !== null)
    ? ""
    : JSON.stringify(json);
}
