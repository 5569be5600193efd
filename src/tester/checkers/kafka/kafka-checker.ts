/**
 * Checks the kafka workload: each key is a log that must not lose acknowledged messages, and clients
 * must consume it in order. This follows jepsen.tests.kafka as Maelstrom configures it, but also
 * handles two cases that crash Jepsen: a message that was never sent is reported as a `phantom`, and
 * a key whose polls were all empty is treated as an empty log.
 */

import {
  EdnList,
  EdnMap,
  Float,
  Keyword,
  distinct,
  ednMap,
  type EdnEntry,
} from "../../history/edn.ts";
import { valueText, few } from "../../history/text.ts";
import { type Reason, type WorkloadInput, type WorkloadVerdict } from "../checker.ts";
import { nameOf, unseen, wrongContents, wrongReads, type LogAnomaly } from "./contents.ts";
import {
  by,
  logsOf,
  isSendOrPoll,
  kafkaOperationsOf,
  messagesOf,
  showingsOf,
  type KafkaOperation,
  type Message,
  higher,
  type Offset,
} from "./log.ts";
import { cyclesIn, wrongSteps } from "./order.ts";

/**
 * Any anomaly makes the run invalid. The types that Jepsen tolerates, such as skips between sends,
 * require multi-send transactions or consumer rebalancing, which this workload does not have.
 * Throws HistoryError if an operation is malformed.
 */
export function judgeKafka({ calls }: WorkloadInput): WorkloadVerdict {
  const operations = kafkaOperationsOf(calls);
  const logs = logsOf(operations);
  const breaks = whyMaelstromBreaks(operations);
  const anomalies: LogAnomaly[] = [
    ...logs.entries().flatMap(([key, log]) => wrongContents(key, log)),
    ...wrongReads(operations),
    ...unseen(operations, breaks === undefined),
    ...wrongSteps(operations, logs),
    ...cyclesIn(operations),
  ];
  const groups = [...Map.groupBy(anomalies, ({ type }) => type)].map(([type, ofType]) => ({
    type,
    all: ofType.toSorted((left, right) => (left.size ?? 0) - (right.size ?? 0)),
  }));
  const worstLag = worstLagOf(operations);
  const sentCount = operations.filter(({ kind, type }) => kind === "send" && type === "ok").length;
  return {
    validity: anomalies.length === 0,
    proof: `every acknowledged message was polled, in order (${sentCount} sent)`,
    breaks,
    reasons: reasonsOf(operations, groups),
    rows: [["poll lag", `max ${Math.ceil(worstLag.lagNs / 1e6)} ms`]],
    toEdn: () => toEdn(operations, groups, worstLag),
  };
}

/** All anomalies of one type, smallest first. */
interface Group {
  readonly type: string;
  readonly all: readonly LogAnomaly[];
}

function reasonsOf(operations: readonly KafkaOperation[], groups: readonly Group[]): Reason[] {
  const shift = shiftIn(operations);
  const told = new Set(shift?.messages);
  const reasons = groups.flatMap(({ type, all }) => {
    const news = all.filter(({ about }) => {
      const isNew = about.length === 0 || about.some((message) => !told.has(message));
      for (const message of about) told.add(message);
      return isNew;
    });
    return few<LogAnomaly, Reason>(
      news,
      ({ tell, about }) => {
        const text = tell().replace(/^./u, (letter) => letter.toUpperCase());
        return { text, calls: toldWith(about) };
      },
      (others) => ({ text: `${others.length} more of type :${type}.` }),
    );
  });
  return shift === undefined
    ? reasons
    : [{ text: shift.text, calls: toldWith(shift.messages) }, ...reasons];
}

/** The sends and polls of the first few messages. More would overlap in the report. */
function toldWith(messages: readonly Message[]): readonly KafkaOperation[] {
  return messages.slice(0, 3).flatMap(({ send, poll }) => [send ?? [], poll ?? []].flat());
}

/** Detects a common bug: sends and polls number their offsets from different bases. */
function shiftIn(
  operations: readonly KafkaOperation[],
): { readonly text: string; readonly messages: readonly Message[] } | undefined {
  const sends = operations.filter(({ kind }) => kind === "send");
  const moved = sends.flatMap(messagesOf).flatMap((message) => {
    const { send, poll } = message;
    if (send === undefined || poll === undefined) return [];
    const [sent, polled] = [send, poll].map(
      (operation) => showingsOf(operation).find((showing) => showing.message === message)?.offset,
    );
    if (sent === undefined || polled === undefined) return [];
    return [{ message, send, poll, sent, polled, distance: BigInt(polled) - BigInt(sent) }];
  });
  const [first] = moved;
  if (first === undefined || first.distance === 0n || moved.length === 1) return undefined;
  const { message, send, poll, sent, polled, distance } = first;
  if (moved.some((other) => other.distance !== distance)) return undefined;
  return {
    messages: moved.map(({ message }) => message),
    text:
      `Polls return every message at an offset ${distance < 0n ? `${-distance} lower` : `${distance} higher`} ` +
      `than its send returned. The first is ${nameOf(message)}: ${by(send)} sent it and got offset ${sent}, ` +
      `and ${by(poll)} polled it at offset ${polled}.`,
  };
}

function whyMaelstromBreaks(operations: readonly KafkaOperation[]): string | undefined {
  const polls = operations.filter(({ kind }) => kind === "poll");
  if (polls.some((poll) => messagesOf(poll).some(({ send }) => send === undefined))) {
    return "its checker crashes when a poll returns a message that was never sent";
  }
  const reads = polls.filter(({ type }) => type === "ok").flatMap(({ shown }) => shown);
  const filled = new Set(
    reads
      .filter(({ showings }) => showings.some(({ message }) => message.slots.length > 0))
      .map(({ key }) => key),
  );
  const empty = reads.find(({ key }) => !filled.has(key));
  if (empty === undefined) return undefined;
  const key = valueText(empty.key);
  return `its checker crashes when a key is polled but has no message at offset 0 or above (key ${key})`;
}

/** Maelstrom's limit on examples per anomaly type. Types not listed here are unlimited. */
const EXAMPLES_AT_MOST: Readonly<Record<string, number>> = {
  duplicate: 32,
  "inconsistent-offsets": 32,
  "int-poll-skip": 8,
  "poll-skip": 8,
  "int-nonmonotonic-poll": 8,
  "nonmonotonic-poll": 8,
  "nonmonotonic-send": 8,
  "G1c-realtime": 8,
};

function toEdn(
  operations: readonly KafkaOperation[],
  groups: readonly Group[],
  { timeNs, of, lagNs }: Lag,
): EdnMap {
  const sorted = groups.toSorted((left, right) => (left.type < right.type ? -1 : 1));
  const names = new EdnList(sorted.map(({ type }) => Keyword.of(type)));
  const inDoubt = operations.filter((one) => isSendOrPoll(one) && one.type === "info");
  const errors = inDoubt.map(({ completion: { error = null } }) => error);
  const head = ednMap({
    "valid?": groups.length === 0,
    "worst-realtime-lag": ednMap({
      time: new Float(timeNs / 1e9),
      ...of,
      lag: new Float(lagNs / 1e9),
    }),
    "bad-error-types": names,
    "error-types": names,
    "info-txn-causes": new EdnList(distinct(errors)),
  });
  const tail = sorted.map(({ type, all }): EdnEntry => {
    const atMost = EXAMPLES_AT_MOST[type] ?? Infinity;
    // For skips, keep the largest.
    const shown = type.endsWith("skip") ? all.slice(-atMost) : all.slice(0, atMost);
    const errs = shown.map((anomaly) => anomaly.toEdn());
    const [only = null] = errs;
    const isAlone = type === "unseen";
    return [
      Keyword.of(type),
      isAlone ? only : ednMap({ count: all.length, errs: new EdnList(errs) }),
    ];
  });
  return new EdnMap([...head.entries, ...tail]);
}

/**
 * A poll's lag (`realtime-lag` in jepsen.tests.kafka): the age, at the poll's invocation, of the
 * oldest known message that its process still has not seen when the poll completes. Lag is
 * informational and never makes a run invalid.
 */
interface Lag {
  /** The time of the poll's invocation. */
  readonly timeNs: number;
  /** Undefined if no process polled a key. */
  readonly of?: { readonly process: number; readonly key: string };
  readonly lagNs: number;
}

const NOTHING: Offset = -1;

/** Finds a poll with the maximum lag. `operations` must be in completion order. */
function worstLagOf(operations: readonly KafkaOperation[]): Lag {
  /** Per key, each new highest offset and the time it became known. */
  const growths = new Map<string, { readonly offset: Offset; readonly timeNs: number }[]>();
  const knownBy = new Map<number, Map<string, Offset>>();
  /** The invocation time of each process's last poll. */
  const polledNs = new Map<number, number>();
  let worst: Lag | undefined;
  /** Lag grows until a process makes progress, so only the last poll before that is measured. */
  const measure = (process: number, keys?: readonly string[]): void => {
    const timeNs = polledNs.get(process);
    const known = knownBy.get(process);
    if (timeNs === undefined || known === undefined) return;
    for (const key of keys ?? known.keys()) {
      const offset = known.get(key);
      if (offset === undefined) continue;
      const ofKey = growths.get(key) ?? [];
      const passed = ofKey[ofKey.findLastIndex((growth) => growth.offset <= offset) + 1];
      const lagNs = Math.max(0, timeNs - (passed?.timeNs ?? Infinity));
      if (worst === undefined || lagNs > worst.lagNs)
        worst = { timeNs, of: { process, key }, lagNs };
    }
  };
  for (const operation of operations.filter(({ type }) => type !== "fail")) {
    const { process, invocation, completion, type, kind, keys, shown } = operation;
    for (const { offset = NOTHING, message } of showingsOf(operation)) {
      const ofKey = growths.getOrInsertComputed(message.key, () => []);
      const isHigher = offset > (ofKey.at(-1)?.offset ?? NOTHING);
      if (isHigher) ofKey.push({ offset, timeNs: completion.timeNs });
    }
    if (type !== "ok") continue;
    const known = knownBy.getOrInsertComputed(process, () => new Map());
    if (kind === "assign") {
      measure(process);
      polledNs.delete(process);
      knownBy.set(process, new Map(keys.map((key) => [key, known.get(key) ?? NOTHING])));
    }
    if (kind !== "poll") continue;
    measure(
      process,
      shown.map(({ key }) => key),
    );
    polledNs.set(process, invocation.timeNs);
    for (const { key, showings } of shown) {
      const highest = showings.reduce((max, { offset = max }) => higher(max, offset), NOTHING);
      known.set(key, higher(known.get(key) ?? NOTHING, highest));
    }
    const [key] = known.keys();
    if (key !== undefined) worst ??= { timeNs: invocation.timeNs, of: { process, key }, lagNs: 0 };
  }
  for (const process of knownBy.keys()) measure(process);
  return worst ?? { timeNs: 0, lagNs: 0 };
}
