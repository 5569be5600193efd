/** Parses the operations of the kafka workload and reconstructs each key's log from them. */

import { EdnMap, Keyword, isVector, toMapKey, type Edn } from "../../history/edn.ts";
import { HistoryError, toEdnLine } from "../../history/history.ts";
import { type Call, formatProcess, formatSeconds } from "../../history/calls.ts";

/** An integer. Offsets beyond 2^53, such as nanosecond timestamps, are bigints. */
export type Offset = number | bigint;

/**
 * A message in a log. Messages are interned by key and value, so two messages can be compared with
 * `===`.
 */
export interface Message {
  readonly key: string;
  readonly value: Edn;
  /** The operation that sent the message. If several did, this is the last of them. */
  send?: KafkaOperation;
  /** The first poll that returned the message, whether or not that poll succeeded. */
  poll?: KafkaOperation;
  /** True if a successful poll returned the message. */
  isPolled: boolean;
  /** The message's latest observation, cached so that identical observations share one object. */
  lastObservation?: Observation;
  /** The message's positions in the log, in offset order. A duplicated message has several. */
  readonly slots: Slot[];
}

/** A position in a key's log. */
interface Slot {
  readonly offset: Offset;
  /**
   * The rank of this slot's offset among all the offsets observed for the key. Offsets may have
   * gaps, but indexes do not.
   */
  readonly index: number;
  /** The first message observed at this offset. */
  readonly message: Message;
  /**
   * Maps each message observed at this offset to the first operation that observed it there. If
   * there are several entries, the offset holds conflicting messages.
   */
  readonly observers: ReadonlyMap<Message, KafkaOperation>;
}

/**
 * A message and the offset that a node reported for it. The offset is undefined for a send whose
 * offset the client never learned.
 */
interface Observation {
  readonly offset: Offset | undefined;
  readonly message: Message;
}

export interface KafkaOperation extends Call {
  /**
   * After an `assign`, a process polls only the assigned `keys`. After a `crash`, the client loses
   * its state and continues under a new process number.
   */
  readonly kind: "send" | "poll" | "assign" | "crash";
  /** The messages sent or polled, in order, per key. A poll may return an empty list for a key. */
  readonly entries: readonly {
    readonly key: string;
    readonly observations: readonly Observation[];
  }[];
  /** The keys of an `assign`. Empty for the other kinds of operation. */
  readonly keys: readonly string[];
}

export function isSendOrPoll({ kind }: KafkaOperation): boolean {
  return kind === "send" || kind === "poll";
}

export function getObservations({ entries }: KafkaOperation): Observation[] {
  return entries.flatMap(({ observations }) => observations);
}

export function getMessages(operation: KafkaOperation): Message[] {
  return getObservations(operation).map(({ message }) => message);
}

/**
 * Formats who invoked an operation, and when: `process 3 on n1 at 0.004 s`. The HTML report shows
 * the time as a hyperlink.
 */
export function formatCaller({ process, node, invocation }: KafkaOperation): string {
  const where = typeof node === "string" ? ` on ${node}` : "";
  return `${formatProcess(process)}${where} at ${formatSeconds(invocation.timeNs)} s`;
}

/**
 * Returns the operations in completion order. Throws HistoryError if an operation is malformed.
 */
export function parseKafkaOperations(calls: readonly Call[]): KafkaOperation[] {
  const messages = new Map<string, Message>();
  const internMessage = (key: string, value: Edn): Message =>
    messages.getOrInsertComputed(`${key} ${toMapKey(value)}`, () => {
      return { key, value, isPolled: false, slots: [] };
    });
  return calls.map((call) => {
    const operation = parseKafkaOperation(call, internMessage);
    for (const message of getMessages(operation)) {
      if (operation.kind === "send") message.send = operation;
      else message.poll ??= operation;
      message.isPolled ||= operation.kind === "poll" && operation.type === "ok";
    }
    return operation;
  });
}

/**
 * Parses one operation. A send is `[:send key value]`, or `[:send key [offset value]]` once its
 * offset is known. A poll is `[:poll]` or `[:poll {key [[offset value] …] …}]`.
 */
function parseKafkaOperation(
  call: Call,
  internMessage: (key: string, value: Edn) => Message,
): KafkaOperation {
  const { f, value } = call.completion;
  const reject = (): never => {
    throw new HistoryError(`Not a valid kafka operation: ${toEdnLine(call.completion)}`);
  };
  if (f === "crash") return { ...call, kind: f, entries: [], keys: [] };
  const mops = isVector(value) ? value : reject();
  if (f === "assign") {
    // Maelstrom 0.2.3's final assign uses numeric keys, though they are strings everywhere else.
    const keys = mops.map((key) => {
      return typeof key === "string" || typeof key === "number" ? `${key}` : reject();
    });
    return { ...call, kind: f, entries: [], keys };
  }
  const [mop = null, ...more] = mops;
  if ((f !== "send" && f !== "poll") || !isVector(mop) || more.length > 0) return reject();
  const [name, content = null, sent = null] = mop;
  const lists = f === "send" ? new EdnMap([[content, [sent]]]) : (content ?? new EdnMap([]));
  if (name !== Keyword.of(f) || !(lists instanceof EdnMap)) return reject();
  const entries = lists.entries.map(([key, list]) => {
    // Treat nil as an empty list.
    const items = isVector(list) ? list : list === null ? [] : reject();
    if (typeof key !== "string") return reject();
    const observations = items.map((item) => {
      const [offset, message = null] = isVector(item) ? item : [undefined, item];
      const hasOffset = typeof offset === "number" || typeof offset === "bigint";
      if (!hasOffset && (offset !== undefined || f === "poll")) return reject();
      return internObservation(internMessage(key, message), offset);
    });
    return { key, observations };
  });
  return { ...call, kind: f, entries, keys: [] };
}

/**
 * Reuses the message's last observation if the offset is the same. Otherwise, duplicate
 * observations would take up most of the memory needed to check a long history.
 */
function internObservation(message: Message, offset: Offset | undefined): Observation {
  if (message.lastObservation === undefined || message.lastObservation.offset !== offset) {
    message.lastObservation = { offset, message };
  }
  return message.lastObservation;
}

export function maxOffset(left: Offset, right: Offset): Offset {
  return left < right ? right : left;
}

/** A key's log as reconstructed from sends and polls, indexed by `Slot.index`. */
export type Log = readonly Slot[];

/**
 * Builds the log of each key, like `version-orders` in jepsen.tests.kafka. An indeterminate send
 * counts only if a successful poll returned its message. A poll counts regardless of its
 * outcome, because even a failed poll must not return messages that are not in the log. Negative
 * offsets are ignored.
 */
export function buildLogs(operations: readonly KafkaOperation[]): Map<string, Log> {
  const logs = new Map<string, Map<Offset, Map<Message, KafkaOperation>>>();
  for (const operation of operations) {
    const { kind, type } = operation;
    for (const { offset, message } of getObservations(operation)) {
      const isInLog = kind === "poll" || type === "ok" || (type === "info" && message.isPolled);
      if (!isInLog || offset === undefined || offset < 0) continue;
      const log = logs.getOrInsertComputed(message.key, () => new Map());
      log.getOrInsertComputed(offset, () => new Map()).getOrInsert(message, operation);
    }
  }
  return new Map([...logs].map(([key, offsets]) => [key, toLog(offsets)]));
}

function toLog(offsets: ReadonlyMap<Offset, ReadonlyMap<Message, KafkaOperation>>): Log {
  const sorted = [...offsets].toSorted(([left], [right]) => (left < right ? -1 : 1));
  return sorted.flatMap(([offset, observers], index): Slot[] => {
    const [message] = observers.keys();
    if (message === undefined) return [];
    const slot = { offset, index, message, observers };
    for (const observed of observers.keys()) observed.slots.push(slot);
    return [slot];
  });
}
