/** What the clients of the kafka workload did, and what that tells about the log of each key. */

import { EdnMap, Keyword, isVector, keyOf, type Edn } from "../../history/edn.ts";
import { HistoryError, toEdnLine } from "../../history/history.ts";
import { type Call, processText, seconds } from "../../history/calls.ts";

/** An integer; a bigint beyond 2^53, as of clocks in nanoseconds. */
export type Offset = number | bigint;

/** There is one object for each key and value, so that `===` compares messages. */
export interface Message {
  readonly key: string;
  readonly value: Edn;
  /** The last one, if several sent it. */
  send?: KafkaOperation;
  /** The first one that showed it, acknowledged or not. */
  poll?: KafkaOperation;
  /** Whether an acknowledged poll showed it. */
  isPolled: boolean;
  /** What the last operation told of its offset, to be shared by those that tell the same. */
  told?: Showing;
  /** Where it stands, at the lowest offset first: once, unless the node contradicts itself. */
  readonly slots: Slot[];
}

/** A place in the log of a key. */
interface Slot {
  readonly offset: Offset;
  /** Offsets may have holes, so the checker counts the places that are known to be used. */
  readonly index: number;
  /** The message that was shown there first. */
  readonly message: Message;
  /** One message, or several if the node contradicts itself; each with who showed it there first. */
  readonly shownBy: ReadonlyMap<Message, KafkaOperation>;
}

/** A message where a node said that it stands; undefined if it did not answer. */
interface Showing {
  readonly offset: Offset | undefined;
  readonly message: Message;
}

export interface KafkaOperation extends Call {
  /**
   * After an `assign` a process polls its `keys` and no others. After a `crash` the client has forgotten
   * everything, and goes on under another process number.
   */
  readonly kind: "send" | "poll" | "assign" | "crash";
  /** The messages of each key that were sent or polled, in their order; a poll may show an empty list. */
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

/** `process 3 on n1 at 0.004 s`: when it began, from where a page leads into its pictures. */
export function by({ process, node, invocation }: KafkaOperation): string {
  const where = typeof node === "string" ? ` on ${node}` : "";
  return `${processText(process)}${where} at ${seconds(invocation.timeNs)} s`;
}

/** In the order in which they ended. Throws HistoryError at what the workload cannot have written. */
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
 * A send is `[:send key value]` or, once the offset is known, `[:send key [offset value]]`; a poll `[:poll]`
 * or `[:poll {key [[offset value] …] …}]`.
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
    // At the end Maelstrom 0.2.3 assigns the keys as numbers, though they are strings everywhere else.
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
    // A nil passes for an empty list.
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

/** Shares what several polls tell alike, which would take most of the memory of a long test. */
function showingOf(message: Message, offset: Offset | undefined): Showing {
  const { told } = message;
  return told !== undefined && told.offset === offset ? told : (message.told = { offset, message });
}

export function higher(left: Offset, right: Offset): Offset {
  return left < right ? right : left;
}

/** What sends and polls tell together about the log of a key, by index. */
export type Log = readonly Slot[];

/**
 * The logs by key. A send in doubt counts if an acknowledged poll showed its message. A poll always
 * counts, since also one that fails must not show what is not in the log. A log begins at offset 0
 * (jepsen.tests.kafka, `version-orders`).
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
