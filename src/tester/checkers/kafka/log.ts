/** Parses the operations of the kafka workload and reconstructs each key's log from them. */

import { EdnMap, Keyword, isVector, keyOf, type Edn } from "../../history/edn.ts";
import { HistoryError, toEdnLine } from "../../history/history.ts";
import { type Call, processText, seconds } from "../../history/calls.ts";

/** An integer. Offsets beyond 2^53, such as nanosecond timestamps, are bigints. */
export type Offset = number | bigint;

/** Messages are interned by key and value, so `===` compares them. */
export interface Message {
  readonly key: string;
  readonly value: Edn;
  /** The operation that sent it; the last one if there were several. */
  send?: KafkaOperation;
  /** The first poll that returned it, successful or not. */
  poll?: KafkaOperation;
  /** True if a successful poll returned it. */
  isPolled: boolean;
  /** Its most recent observation, cached so that identical ones share an object. */
  told?: Showing;
  /** Its positions in the log, in offset order. More than one means it is duplicated. */
  readonly slots: Slot[];
}

/** A position in a key's log. */
interface Slot {
  readonly offset: Offset;
  /** The rank among the observed offsets. Offsets may have gaps; indexes do not. */
  readonly index: number;
  /** The first message observed at this offset. */
  readonly message: Message;
  /** Each message observed here, with its first observer. More than one is a conflict. */
  readonly shownBy: ReadonlyMap<Message, KafkaOperation>;
}

/** A message and the offset that a node reported for it; undefined if the node did not reply. */
interface Showing {
  readonly offset: Offset | undefined;
  readonly message: Message;
}

export interface KafkaOperation extends Call {
  /**
   * After an `assign`, a process polls only its `keys`. After a `crash`, the client loses its state
   * and continues under a new process number.
   */
  readonly kind: "send" | "poll" | "assign" | "crash";
  /** The messages sent or polled, in order, per key. A poll may return an empty list for a key. */
  readonly shown: readonly { readonly key: string; readonly showings: readonly Showing[] }[];
  readonly keys: readonly string[];
}

export function isSendOrPoll({ kind }: KafkaOperation): boolean {
  return kind === "send" || kind === "poll";
}

export function showingsOf({ shown }: KafkaOperation): Showing[] {
  return shown.flatMap(({ showings }) => showings);
}

export function messagesOf(operation: KafkaOperation): Message[] {
  return showingsOf(operation).map(({ message }) => message);
}

/** `process 3 on n1 at 0.004 s`. The report turns the invocation time into a link. */
export function by({ process, node, invocation }: KafkaOperation): string {
  const where = typeof node === "string" ? ` on ${node}` : "";
  return `${processText(process)}${where} at ${seconds(invocation.timeNs)} s`;
}

/** Returns the operations in completion order. Throws HistoryError if one is malformed. */
export function kafkaOperationsOf(calls: readonly Call[]): KafkaOperation[] {
  const messages = new Map<string, Message>();
  const messageOf = (key: string, value: Edn): Message =>
    messages.getOrInsertComputed(`${key} ${keyOf(value)}`, () => {
      return { key, value, isPolled: false, slots: [] };
    });
  return calls.map((call) => {
    const operation = toKafkaOperation(call, messageOf);
    for (const message of messagesOf(operation)) {
      if (operation.kind === "send") message.send = operation;
      else message.poll ??= operation;
      message.isPolled ||= operation.kind === "poll" && operation.type === "ok";
    }
    return operation;
  });
}

/**
 * A send is `[:send key value]`, or `[:send key [offset value]]` once its offset is known. A poll is
 * `[:poll]` or `[:poll {key [[offset value] …] …}]`.
 */
function toKafkaOperation(
  call: Call,
  messageOf: (key: string, value: Edn) => Message,
): KafkaOperation {
  const { f, value } = call.completion;
  const refuse = (): never => {
    throw new HistoryError(`Not a valid kafka operation: ${toEdnLine(call.completion)}`);
  };
  if (f === "crash") return { ...call, kind: f, shown: [], keys: [] };
  const steps = isVector(value) ? value : refuse();
  if (f === "assign") {
    // Maelstrom 0.2.3's final assign uses numeric keys, though they are strings everywhere else.
    const keys = steps.map((key) => {
      return typeof key === "string" || typeof key === "number" ? `${key}` : refuse();
    });
    return { ...call, kind: f, shown: [], keys };
  }
  const [step = null, ...more] = steps;
  if ((f !== "send" && f !== "poll") || !isVector(step) || more.length > 0) return refuse();
  const [name, content = null, sent = null] = step;
  const lists = f === "send" ? new EdnMap([[content, [sent]]]) : (content ?? new EdnMap([]));
  if (name !== Keyword.of(f) || !(lists instanceof EdnMap)) return refuse();
  const shown = lists.entries.map(([key, list]) => {
    // Treat nil as an empty list.
    const items = isVector(list) ? list : list === null ? [] : refuse();
    if (typeof key !== "string") return refuse();
    const showings = items.map((item) => {
      const [offset, message = null] = isVector(item) ? item : [undefined, item];
      const isKnown = typeof offset === "number" || typeof offset === "bigint";
      if (!isKnown && (offset !== undefined || f === "poll")) return refuse();
      return showingOf(messageOf(key, message), offset);
    });
    return { key, showings };
  });
  return { ...call, kind: f, shown, keys: [] };
}

/** Reuses identical observations, which would otherwise dominate the memory of a long run. */
function showingOf(message: Message, offset: Offset | undefined): Showing {
  if (message.told === undefined || message.told.offset !== offset) {
    message.told = { offset, message };
  }
  return message.told;
}

export function higher(left: Offset, right: Offset): Offset {
  return left < right ? right : left;
}

/** A key's log as reconstructed from sends and polls, indexed by `Slot.index`. */
export type Log = readonly Slot[];

/**
 * Builds the log of each key, like `version-orders` in jepsen.tests.kafka. An indeterminate send
 * counts only if a successful poll returned its message. Every poll counts, because even a failed
 * one must not return messages that are not in the log. Negative offsets are ignored.
 */
export function logsOf(operations: readonly KafkaOperation[]): Map<string, Log> {
  const logs = new Map<string, Map<Offset, Map<Message, KafkaOperation>>>();
  for (const operation of operations) {
    const { kind, type } = operation;
    for (const { offset, message } of showingsOf(operation)) {
      const isIn = kind === "poll" || type === "ok" || (type === "info" && message.isPolled);
      if (!isIn || offset === undefined || offset < 0) continue;
      const log = logs.getOrInsertComputed(message.key, () => new Map());
      log.getOrInsertComputed(offset, () => new Map()).getOrInsert(message, operation);
    }
  }
  return new Map([...logs].map(([key, offsets]) => [key, toLog(offsets)]));
}

function toLog(offsets: ReadonlyMap<Offset, ReadonlyMap<Message, KafkaOperation>>): Log {
  const sorted = [...offsets].toSorted(([left], [right]) => (left < right ? -1 : 1));
  return sorted.flatMap(([offset, shownBy], index): Slot[] => {
    const [message] = shownBy.keys();
    if (message === undefined) return [];
    const slot = { offset, index, message, shownBy };
    for (const shown of shownBy.keys()) shown.slots.push(slot);
    return [slot];
  });
}
