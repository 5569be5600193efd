/**
 * Infers which lists in a protocol's messages hold broadcast values, whatever their keys are called.
 *
 * Broadcast values are small integers, and so are message IDs, counters and version vectors, so a list's contents
 * prove nothing. Instead, every list field starts as a candidate and is rejected if the run contradicts it:
 *
 * - a node sent an item that it had not received from anyone, or
 * - a node received an item, yet a later read of that node did not return it (as with a digest).
 */

import { isObject } from "../../node/json.ts";
import { isClient } from "../../node/message.ts";
import { isServer } from "../../node/services.ts";
import { valueFromJson, type Body, type Value } from "./carried-values.ts";
import { type Kind, type Message, type Network } from "./messages.ts";

/** The items of a message's lists by field, which is the message type and a path such as `.batch[].value`. */
type Lists = ReadonlyMap<string, readonly Value[]>;

/** The first delivery of a value to a node. */
interface Delivery {
  readonly timeMs: number;
  /** The candidate field that held the value; undefined for a key that `valuesIn` knows. */
  readonly field: string | undefined;
}

/** A node may handle a read before a message that arrived just ahead of it. */
const HANDLING_MS = 100;

/** Bounds the recursion into a body. */
const MAX_DEPTH = 4;

/** Bounds the passes over the run. Each pass can expose fields that were consistent only with a rejected one. */
const MAX_PASSES = 8;

/** Adds the values under keys that `valuesIn` does not know to each server message. */
export function addInferredValues(network: Pick<Network, "messages" | "events">): void {
  const broadcast = new Set(
    network.messages.flatMap(({ src, values }) => (isClient(src) ? values : [])),
  );
  const candidates = findCandidates(network.messages, broadcast);
  const fields = acceptedFields(network, candidates, broadcast);
  for (const [message, lists] of candidates) {
    const found = [...lists].flatMap(([field, items]) => (fields.has(field) ? items : []));
    if (found.length === 0) continue;
    // `valuesIn` takes a list under `message`, or an object in a list, for one value.
    const known = message.values.filter((value) => broadcast.has(value));
    message.values = [...new Set([...known, ...found])];
  }
}

function findCandidates(
  messages: readonly Message[],
  broadcast: ReadonlySet<Value>,
): ReadonlyMap<Message, Lists> {
  const candidates = new Map<Message, Lists>();
  for (const message of messages) {
    const { kind, type, body = "", values } = message;
    const firstList = body.indexOf("[");
    if (kind.isClient || firstList < 0 || isEddyPush(message)) continue;
    // Parsing is the slow part, so skip bodies whose only list `valuesIn` has already read.
    const hasOneList = firstList === body.lastIndexOf("[");
    if (hasOneList && values.length > 1 && values.every((value) => broadcast.has(value))) continue;
    const lists = new Map<string, Value[]>();
    collectLists(JSON.parse(body), type, 0, false, lists);
    candidates.set(message, lists);
  }
  return candidates;
}

function isEddyPush({ type, body = "" }: Message): boolean {
  return type === "push" && body.includes('"runs":');
}

/** Adds the scalars inside lists to `lists`. Keys that are node names or numbers share a field. */
function collectLists(
  json: unknown,
  field: string,
  depth: number,
  isInList: boolean,
  lists: Map<string, Value[]>,
): void {
  if (depth > MAX_DEPTH) return;
  if (Array.isArray(json)) {
    // A short list directly inside a list is usually a tuple, whose positions mean different things.
    const isTuple = field.endsWith("[]") && json.length <= 3;
    const itemField = `${field}[]`;
    for (const [index, item] of json.entries())
      collectLists(item, isTuple ? `${field}[${index}]` : itemField, depth + 1, true, lists);
  } else if (isObject(json)) {
    for (const [key, item] of Object.entries(json)) {
      if (!isInList && typeof item !== "object") continue;
      collectLists(item, `${field}.${key.replace(/^n?\d+$/u, "*")}`, depth + 1, isInList, lists);
    }
  } else if (isInList) {
    const items = lists.get(field) ?? [];
    items.push(valueFromJson(json));
    lists.set(field, items);
  }
}

function acceptedFields(
  network: Pick<Network, "messages" | "events">,
  candidates: ReadonlyMap<Message, Lists>,
  broadcast: ReadonlySet<Value>,
): ReadonlySet<string> {
  const fields = new Set(candidates.values().flatMap((lists) => lists.keys()));
  for (const [field, items] of candidates.values().flatMap((lists) => lists)) {
    if (!items.every((item) => broadcast.has(item))) fields.delete(field);
  }
  for (let pass = 0; pass < MAX_PASSES && fields.size > 0; pass++) {
    const count = fields.size;
    rejectContradicted(network, candidates, fields);
    if (fields.size === count) return fields;
  }
  return new Set();
}

/** Replays the run assuming that `fields` hold values, and deletes those that it contradicts. */
function rejectContradicted(
  { messages, events }: Pick<Network, "messages" | "events">,
  candidates: ReadonlyMap<Message, Lists>,
  fields: Set<string>,
): void {
  /** Every value ever delivered to each node. A restarted node may still have them on disk. */
  const delivered = new Map<string, Map<Value, Delivery>>();
  const inits = messages.filter(({ type }) => type === "init");
  const initsByNode = Map.groupBy(inits, ({ dest }) => dest);
  for (const [eventIndex, message] of events.entries()) {
    const { src, dest, kind, body, values, sendIndex, endIndex, endMs, end, copies } = message;
    // What the nodes have is unknown once a body is missing.
    if (body === undefined && !kind.isClient) return;
    const lists = candidates.get(message) ?? [];
    if (eventIndex === sendIndex) {
      if (!isServer(src)) continue;
      const held = delivered.get(src) ?? new Map<Value, Delivery>();
      for (const [field, items] of lists)
        if (fields.has(field) && !items.every((item) => held.has(item))) fields.delete(field);
      const isRestarted = (initsByNode.get(src)?.length ?? 0) > 1;
      if (kind.id === "client read" && !isRestarted) checkRead(message, held);
      continue;
    }
    const outcome =
      eventIndex === endIndex ? end : copies.find((copy) => copy.endIndex === eventIndex)?.end;
    if (outcome !== "recv" || !isServer(dest)) continue;
    const held = delivered.get(dest) ?? new Map<Value, Delivery>();
    delivered.set(dest, held);
    deliver(held, values, { timeMs: endMs, field: undefined });
    for (const [field, items] of lists)
      if (fields.has(field)) deliver(held, items, { timeMs: endMs, field });
  }

  function checkRead(reply: Message, held: ReadonlyMap<Value, Delivery>): void {
    const request = messages[reply.request];
    if (request === undefined || reply.body === undefined) return;
    const returned = new Set(reply.values);
    for (const [value, { timeMs, field }] of held) {
      const isDue = timeMs + HANDLING_MS < request.endMs;
      if (field !== undefined && isDue && !returned.has(value)) fields.delete(field);
    }
  }
}

function deliver(held: Map<Value, Delivery>, values: readonly Value[], delivery: Delivery): void {
  for (const value of values) if (!held.has(value)) held.set(value, delivery);
}

/** Keys that belong to the protocol's envelope or to an error, and never hold values. */
const ENVELOPE_KEYS: ReadonlySet<string> = new Set([
  "type",
  "msg_id",
  "in_reply_to",
  "code",
  "text",
]);

/** The server message kinds that may carry values in a form that the viewer cannot read. */
export function findOpaqueKinds(messages: readonly Message[]): readonly Kind[] {
  const byKind = Map.groupBy(
    messages.filter(({ kind }) => !kind.isClient),
    ({ kind }) => kind,
  );
  return [...byKind].filter(([, group]) => isOpaque(group)).map(([kind]) => kind);
}

function isOpaque(messages: readonly Message[]): boolean {
  if (messages.some(({ body }) => body === undefined)) return true;
  return messages.every(({ values }) => values.length === 0) && messages.some(hasUnreadPayload);
}

function hasUnreadPayload(message: Message): boolean {
  if (isEddyPush(message)) return false;
  const body: Body = JSON.parse(message.body ?? "{}");
  return Object.entries(body).some(([key, item]) => {
    const isEmpty = item === null || (Array.isArray(item) && item.length === 0);
    return !isEmpty && !ENVELOPE_KEYS.has(key);
  });
}
