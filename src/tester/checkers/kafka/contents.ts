/**
 * Anomalies in the contents of a log: conflicting offsets, and duplicated, lost, unseen, aborted or
 * phantom messages. The anomaly names are those of jepsen.tests.kafka.
 */

import { EdnList, EdnMap, EdnSet, compare, ednMap } from "../../history/edn.ts";
import { count, listed, valueText } from "../../history/text.ts";
import { type Anomaly } from "../checker.ts";
import { operationOf } from "../../history/calls.ts";
import {
  by,
  type Message,
  type Log,
  isSendOrPoll,
  messagesOf,
  type KafkaOperation,
  showingsOf,
} from "./log.ts";

export interface LogAnomaly extends Anomaly {
  /** The sort key for choosing examples: the distance of a jump, or the number of conflicts. */
  readonly size?: number;
  /** The affected messages. An anomaly is not described if all of them were already reported. */
  readonly about: readonly Message[];
}

export function nameOf({ key, value }: Message): string {
  return `message ${valueText(value)} of key ${valueText(key)}`;
}

/** `message 1`, `messages 1 and 2` */
export function valuesOf(messages: readonly Message[]): string {
  const values = listed(messages.map(({ value }) => valueText(value)));
  return messages.length === 1 ? `message ${values}` : `messages ${values}`;
}

export function valuesToEdn(messages: readonly Message[]): EdnList {
  return new EdnList(messages.map(({ value }) => value));
}

/** `at offset 1`, `at offsets 1 and 4` */
export function offsetsOf({ slots }: Message): string {
  const offsets = listed(slots.map(({ offset }) => `${offset}`));
  return `at offset${slots.length > 1 ? "s" : ""} ${offsets}`;
}

/** Finds offsets with several messages, messages at several offsets, and lost writes. */
export function* wrongContents(key: string, log: Log): Generator<LogAnomaly> {
  for (const { offset, index, shownBy } of log) {
    if (shownBy.size === 1) continue;
    const about = [...shownBy.keys()];
    const values = new EdnSet(about.map(({ value }) => value).toSorted(compare));
    const parts = [...shownBy].map(([{ value }, first]) => told(valueText(value), first));
    yield {
      type: "inconsistent-offsets",
      size: shownBy.size,
      about,
      toEdn: () => ednMap({ key, offset, index, values }),
      tell: () =>
        `offset ${offset} of key ${valueText(key)} holds conflicting messages: ${listed(parts)}.`,
    };
  }
  const messages = [...new Set(log.flatMap(({ shownBy }) => [...shownBy.keys()]))];
  for (const message of messages) {
    const { value, slots } = message;
    if (slots.length === 1) continue;
    const offsets = slots.map(({ offset }) => offset);
    const parts = slots.flatMap(({ offset, shownBy }) => {
      const first = shownBy.get(message);
      return first === undefined ? [] : [told(`at offset ${offset}`, first)];
    });
    yield {
      type: "duplicate",
      size: slots.length,
      about: [message],
      toEdn: () => ednMap({ key, value, count: slots.length, offsets }),
      tell: () => `${nameOf(message)} is duplicated: ${listed(parts)}.`,
    };
  }
  yield* lostWrites(messages, log);
}

function told(place: string, operation: KafkaOperation): string {
  return `${place} (${operation.kind === "send" ? "sent" : "polled"} by ${by(operation)})`;
}

/**
 * Every acknowledged message below a polled one must also have been polled. To avoid false
 * positives, a duplicate counts at its lowest index when polled and at its highest when unpolled.
 */
function* lostWrites(messages: readonly Message[], log: Log): Generator<LogAnomaly> {
  const polled = messages.filter(({ isPolled }) => isPolled);
  const highest = polled.reduce((max, { slots }) => Math.max(max, slots[0]?.index ?? -1), -1);
  const byLast = messages.toSorted((left, right) => lastOf(left) - lastOf(right));
  const reader = byLast.find((message) => lastOf(message) === highest)?.poll;
  for (const message of byLast) {
    const { key, value, isPolled, send, slots } = message;
    if (lastOf(message) > highest || isPolled || send?.type !== "ok") continue;
    yield {
      type: "lost-write",
      about: [message],
      toEdn: () =>
        ednMap({
          key,
          value,
          index: slots[0]?.index,
          "max-read-index": highest,
          writer: operationOf(send),
          "max-read": reader === undefined ? null : operationOf(reader),
        }),
      tell: () =>
        `${nameOf(message)} was lost: ${by(send)} sent it and got offset ${showingsOf(send)[0]?.offset}, and ` +
        `${reader === undefined ? "a client" : by(reader)} polled up to offset ${log[highest]?.offset}, ` +
        "but no poll returned it.",
    };
  }
}

function lastOf({ slots }: Message): number {
  return slots.at(-1)?.index ?? -1;
}

/** Finds polls of failed sends (G1a) and of unsent messages. Jepsen crashes on the latter. */
export function* wrongReads(operations: readonly KafkaOperation[]): Generator<LogAnomaly> {
  for (const poll of operations.filter(({ kind }) => kind === "poll")) {
    for (const message of messagesOf(poll)) {
      const { key, value, send } = message;
      const isWrong =
        send === undefined ? message.poll === poll : poll.type === "ok" && send.type === "fail";
      if (!isWrong) continue;
      yield {
        type: send === undefined ? "phantom" : "G1a",
        about: [message],
        toEdn: () =>
          ednMap({ key, value, writer: send && operationOf(send), reader: operationOf(poll) }),
        tell: () => {
          const what = `${by(poll)} polled ${nameOf(message)}`;
          if (send === undefined) return `${what}, which was never sent.`;
          const { error } = send.completion;
          const reason = error === undefined ? "" : ` with ${valueText(error)}`;
          return `${what} ${offsetsOf(message)}, although its send by ${by(send)} had failed${reason}.`;
        },
      };
    }
  }
}

const MESSAGES_AT_MOST = 32;

/**
 * Finds acknowledged messages that no successful poll returned. `matchJepsen` reproduces a quirk: a
 * key that first appears in the very last operation counts as unseen, even if that poll returned it.
 */
export function* unseen(
  operations: readonly KafkaOperation[],
  asInJepsen: boolean,
): Generator<LogAnomaly> {
  const acknowledged = operations.filter(isSendOrPoll).filter(({ type }) => type === "ok");
  const last = acknowledged.at(-1);
  if (last === undefined) return;
  const heard = new Set(
    acknowledged.slice(0, -1).flatMap(({ shown }) => shown.map(({ key }) => key)),
  );
  const sent = acknowledged.filter(({ kind }) => kind === "send").flatMap(messagesOf);
  const left = new Set([
    ...sent.filter(({ isPolled }) => !isPolled),
    ...messagesOf(last).filter(({ key, isPolled }) => asInJepsen && isPolled && !heard.has(key)),
  ]);
  if (left.size === 0) return;
  const sorted = [...left].toSorted((one, other) =>
    compare([one.key, one.value], [other.key, other.value]),
  );
  const byKey = [...Map.groupBy(sorted, ({ key }) => key)];
  yield {
    type: "unseen",
    about: sorted,
    toEdn: () =>
      ednMap({
        time: last.completion.timeNs,
        unseen: new EdnMap(byKey.map(([key, { length }]) => [key, length])),
        messages: new EdnMap(
          byKey.map(([key, ofKey]) => [key, valuesToEdn(ofKey.slice(0, MESSAGES_AT_MOST))]),
        ),
      }),
    tell: () => {
      const keys = byKey.map(([key, ofKey]) => {
        const note = ofKey.some(({ isPolled }) => isPolled)
          ? " (returned only by the very last poll, with no acknowledged send; Jepsen counts that as unseen)"
          : "";
        return `${valuesOf(ofKey)} of key ${valueText(key)}${note}`;
      });
      const silent = operations.filter(
        ({ kind, type, invocation }) => kind === "poll" && type !== "ok" && invocation.isFinal,
      );
      const [first] = silent;
      if (first === undefined) return `acknowledged but never polled: ${listed(keys)}.`;
      return (
        `${count(silent.length, "final poll")} did not succeed (the first by ${by(first)}), ` +
        `so late messages went unseen: ${listed(keys)}.`
      );
    },
  };
}
