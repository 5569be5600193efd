/**
 * Infers which lists in a protocol's messages hold broadcast values, without relying on the names
 * of the JSON keys.
 *
 * Broadcast values are small integers, but so are message IDs, counters and version vectors, so a
 * list cannot be identified by its contents alone. Instead, every list field starts as a candidate,
 * and is rejected if either of these happens in the run:
 *
 * - a node sent an item in that field although it had never received the item, or
 * - a node received an item in that field, yet omitted the item from a later reply to a read. This
 *   happens with a digest, which announces values without delivering them.
 */

import { isObject } from "../../node/json.ts";
import { isClient } from "../../node/message.ts";
import { isServer } from "../../node/services.ts";
import { itemAt } from "./arrays.ts";
import { valueFromJson, type Body, type Value } from "./carried-values.ts";
import { isDelivery, type Kind, type Message, type Network } from "./messages.ts";

/**
 * A position in the bodies of one message type, such as `batch[].value`. The fields of one message
 * type form a tree.
 */
class Field {
  /** True once the run has shown that this field does not hold values. */
  isRejected = false;
  /** True for the items of a list, unless the list is a tuple. */
  readonly isListItem: boolean;
  /**
   * The items found in this field of the most recent message that had any. Further items from the
   * same message are appended to this list.
   */
  latest: List | undefined;
  readonly #children = new Map<string | number, Field>();

  constructor(isListItem = false) {
    this.isListItem = isListItem;
  }

  /**
   * Returns the field one level below this one. `step` is an object key, a position in a tuple, or
   * `ANY_ITEM`. Keys that are node names or numbers all lead to the same child.
   */
  child(step: string | number): Field {
    let child = this.#children.get(step);
    if (child === undefined) {
      const isWildcard = typeof step === "string" && /^n?\d+$/u.test(step);
      child = isWildcard ? this.child("*") : new Field(step === ANY_ITEM);
      this.#children.set(step, child);
    }
    return child;
  }
}

/** The step from a list to its items. A list's items all share one field, unlike a tuple's. */
const ANY_ITEM = -1;

/** The items that one message has in one field. */
interface List {
  readonly message: Message;
  readonly field: Field;
  readonly items: Value[];
}

/** The lists of each message, by message index. */
type Candidates = readonly (readonly List[])[];

const NO_LISTS: readonly List[] = [];

/** The first delivery of a value to a node. */
interface Delivery {
  readonly timeMs: number;
  /**
   * The candidate field that held the value. Undefined if `extractValues` found the value under a
   * well-known key.
   */
  readonly field: Field | undefined;
}

/**
 * How long a node may take to apply a delivered message. A read that arrives within this time is
 * not expected to return the message's values.
 */
const MAX_HANDLING_MS = 100;

/** Lists nested deeper than this in a body are ignored. */
const MAX_DEPTH = 4;

/**
 * A list of up to this many items, directly inside another list, is treated as a tuple such as
 * `[id, value]`. Each position of a tuple is a separate field.
 */
const MAX_TUPLE_LENGTH = 3;

/**
 * The maximum number of times that the run is replayed. Several replays can be needed, because
 * rejecting one field can reveal that the run contradicts another field too.
 */
const MAX_PASSES = 8;

/**
 * Extends the `values` of each message between servers with the broadcast values in its list
 * fields. `extractValues` can miss these values, because it reads only well-known keys.
 */
export function addInferredValues(network: Pick<Network, "messages" | "events">): void {
  const { messages } = network;
  const broadcast = new Set<Value>();
  for (const { src, values } of messages) {
    if (isClient(src)) for (const value of values) broadcast.add(value);
  }
  const finder = new ListFinder(broadcast);
  const candidates = messages.map((message) => finder.findLists(message));
  if (!rejectUntilConsistent(network, candidates, finder.fields)) return;
  for (const message of messages) {
    const lists = itemAt(candidates, message.index).filter(({ field }) => !field.isRejected);
    if (lists.length === 0) continue;
    // Keep only the values that a client broadcast. `extractValues` may have mistaken something
    // else for a single value, such as a whole list under `message`, or an object inside a list.
    const values = message.values.filter((value) => broadcast.has(value));
    for (const { items } of lists) for (const item of items) values.push(item);
    message.values = values.length === 1 ? values : [...new Set(values)];
  }
}

/**
 * Finds the lists in message bodies. A field is rejected as soon as it contains an item that no
 * client broadcast.
 */
class ListFinder {
  /** The fields in which any list was found. */
  readonly fields: Field[] = [];
  readonly #broadcast: ReadonlySet<Value>;
  readonly #rootByType = new Map<string, Field>();
  #lists: List[] = [];

  constructor(broadcast: ReadonlySet<Value>) {
    this.#broadcast = broadcast;
  }

  findLists(message: Message): readonly List[] {
    const { kind, type, body = "", values } = message;
    if (kind.isClient) return NO_LISTS;
    const firstList = body.indexOf("[");
    if (firstList < 0 || isEddyPush(message)) return NO_LISTS;
    // Parsing is slow, so skip a body that has just one list, if `extractValues` already read it.
    const isOnlyListRead = values.length > 1 && !body.includes("[", firstList + 1);
    if (isOnlyListRead && values.every((value) => this.#broadcast.has(value))) return NO_LISTS;
    const root = this.#rootByType.get(type) ?? new Field();
    this.#rootByType.set(type, root);
    this.#lists = [];
    this.#visit(message, JSON.parse(body), root, 0, false);
    return this.#lists;
  }

  #visit(message: Message, json: unknown, field: Field, depth: number, isInList: boolean): void {
    if (depth > MAX_DEPTH) return;
    if (Array.isArray(json)) {
      const isTuple = field.isListItem && json.length <= MAX_TUPLE_LENGTH;
      for (let index = 0; index < json.length; index++) {
        this.#visit(message, json[index], field.child(isTuple ? index : ANY_ITEM), depth + 1, true);
      }
    } else if (isObject(json)) {
      for (const key in json) {
        if (!isInList && typeof json[key] !== "object") continue;
        this.#visit(message, json[key], field.child(key), depth + 1, isInList);
      }
    } else if (isInList && !field.isRejected) {
      this.#addItem(message, field, valueFromJson(json));
    }
  }

  #addItem(message: Message, field: Field, item: Value): void {
    if (!this.#broadcast.has(item)) {
      field.isRejected = true;
    } else if (field.latest?.message === message) {
      field.latest.items.push(item);
    } else {
      if (field.latest === undefined) this.fields.push(field);
      field.latest = { message, field, items: [item] };
      this.#lists.push(field.latest);
    }
  }
}

/**
 * Repeatedly rejects the fields that the run contradicts. Returns true once the remaining fields
 * are consistent with the run, or false if no field remains or `MAX_PASSES` is reached.
 */
function rejectUntilConsistent(
  network: Pick<Network, "messages" | "events">,
  candidates: Candidates,
  fields: readonly Field[],
): boolean {
  for (let pass = 0; pass < MAX_PASSES; pass++) {
    const remaining = fields.filter(({ isRejected }) => !isRejected);
    if (remaining.length === 0) return false;
    if (!rejectContradicted(network, candidates)) return true;
  }
  return false;
}

/**
 * Replays the run on the assumption that the remaining fields hold values, and rejects each field
 * that the run contradicts. Returns true if another replay is needed. That is the case if this
 * replay counted a field's items as delivered, and later rejected that field.
 */
function rejectContradicted(
  { messages, events }: Pick<Network, "messages" | "events">,
  candidates: Candidates,
): boolean {
  const inits = messages.filter(({ type }) => type === "init");
  const initsByNode = Map.groupBy(inits, ({ dest }) => dest);
  /**
   * Every value ever delivered to each node. A restart does not clear a node's entry, because the
   * node may have kept its values on disk.
   */
  const delivered = new Map<string, Map<Value, Delivery>>();
  /** The fields that have delivered a new value to some node in this replay. */
  const reliedOn = new Set<Field>();
  for (let eventIndex = 0; eventIndex < events.length; eventIndex++) {
    const message = itemAt(events, eventIndex);
    const { index, src, dest, kind, body, values, sendIndex, endMs } = message;
    // Stop at a server message whose body was not recorded. From there on, it is unknown which
    // values the nodes hold.
    if (body === undefined && !kind.isClient) break;
    const lists = itemAt(candidates, index);
    if (lists.length === 0 && !kind.isClient && values.length === 0) continue;
    const isSend = eventIndex === sendIndex;
    const node = isSend ? src : dest;
    if (!isServer(node) || !(isSend || isDelivery(message, eventIndex))) continue;
    const held = delivered.get(node) ?? new Map<Value, Delivery>();
    delivered.set(node, held);
    if (isSend) {
      for (const { field, items } of lists) {
        field.isRejected ||= !items.every((item) => held.has(item));
      }
      // A node that restarts can lose values, so its reads are no evidence against a field.
      const isRestarted = (initsByNode.get(node)?.length ?? 0) > 1;
      if (kind.id === "client read" && !isRestarted) checkRead(messages, message, held);
    } else {
      deliver(held, values, endMs, undefined);
      for (const { field, items } of lists) {
        if (!field.isRejected && deliver(held, items, endMs, field)) reliedOn.add(field);
      }
    }
  }
  return reliedOn.values().some(({ isRejected }) => isRejected);
}

/** Records the first delivery of each value. Returns true if any value was new to the node. */
function deliver(
  held: Map<Value, Delivery>,
  values: readonly Value[],
  timeMs: number,
  field: Field | undefined,
): boolean {
  const { size } = held;
  for (const value of values) if (!held.has(value)) held.set(value, { timeMs, field });
  return held.size > size;
}

/**
 * Checks the reply to a read. If the reply omits a value that was delivered to the node well before
 * the read, the field that carried the value is rejected.
 */
function checkRead(
  messages: readonly Message[],
  reply: Message,
  held: ReadonlyMap<Value, Delivery>,
): void {
  const request = messages[reply.request];
  if (request === undefined || reply.body === undefined) return;
  const returned = new Set(reply.values);
  held.forEach(({ timeMs, field }, value) => {
    const isDue = timeMs + MAX_HANDLING_MS < request.endMs;
    if (field !== undefined && isDue && !returned.has(value)) field.isRejected = true;
  });
}

/** Keys that belong to the protocol's envelope or to an error, and never hold values. */
const ENVELOPE_KEYS: ReadonlySet<string> = new Set([
  "type",
  "msg_id",
  "in_reply_to",
  "code",
  "text",
]);

/**
 * Returns the kinds of message between servers that might carry values in a form that the viewer
 * cannot read. A kind is a request type together with its replies.
 */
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

/** True for a `push` of eddy's own gossip protocol, from which `extractValues` reads all values. */
function isEddyPush({ type, body = "" }: Message): boolean {
  return type === "push" && body.includes('"runs":');
}
