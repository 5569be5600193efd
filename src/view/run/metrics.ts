/** Metrics derived from a run: message counts, stable latencies and request latencies. */

import { type RunRecord } from "../../tester/tester.ts";
import { itemAt } from "./arrays.ts";
import { isRequest, type Kind, type Message } from "./messages.ts";
import { type Run } from "./run.ts";

export interface RunMetrics {
  /** Number of values broadcast. */
  readonly values: number;
  /** Number of values lost; undefined if the run has no verdict. */
  readonly lost: number | undefined;
  readonly serverMessages: number;
  /** Server messages per client request, excluding init and topology; undefined if there were no requests. */
  readonly perOperation: number | undefined;
  /** Stable latencies, excluding lost values; undefined if no value became stable. */
  readonly medianLatencyMs: number | undefined;
  readonly maxLatencyMs: number | undefined;
}

export function computeMetrics(run: Run): RunMetrics {
  const { verdict, values } = run.record;
  const { fates, latencyMs, texts } = values;
  const serverMessages = run.kinds.reduce((sum, kind) => sum + (kind.isClient ? 0 : kind.count), 0);
  const operations = run.messages.filter(isRequest).length;
  const sorted = latencyMs.filter((latency) => latency !== null).toSorted((a, b) => a - b);
  return {
    values: texts.length,
    lost: verdict.validity === "none" ? undefined : fates.filter((fate) => fate === "lost").length,
    serverMessages,
    perOperation: operations === 0 ? undefined : serverMessages / operations,
    // Like Maelstrom, use the upper median when the count is even.
    medianLatencyMs: sorted[sorted.length >> 1],
    maxLatencyMs: sorted.at(-1),
  };
}

interface ClientRequest {
  readonly message: Message;
  /** Undefined if the client never received a reply. */
  readonly latencyMs: number | undefined;
}

/** Client requests in send order, excluding init and topology. */
export function clientRequests({ messages }: Run): readonly ClientRequest[] {
  const replyTimes = new Map<number, number>();
  for (const { request, endMs } of messages) if (endMs < Infinity) replyTimes.set(request, endMs);
  return messages.filter(isRequest).map((message) => {
    const endMs = replyTimes.get(message.index);
    return { message, latencyMs: endMs === undefined ? undefined : endMs - message.sendMs };
  });
}

interface ValueLatency {
  readonly text: string;
  /** When the value was first acknowledged or read, falling back to when it was broadcast. */
  readonly atMs: number;
  /** Undefined if the value was lost. */
  readonly latencyMs: number | undefined;
}

/** The stable latency of each value that is stable or lost. */
export function stableLatencies({ values }: RunRecord): readonly ValueLatency[] {
  return values.texts.flatMap((text, index) => {
    const latencyMs = values.latencyMs[index] ?? undefined;
    if (latencyMs === undefined && values.fates[index] !== "lost") return [];
    const atMs = values.knownMs[index] ?? itemAt(values.broadcastMs, index);
    return [{ text, atMs, latencyMs }];
  });
}

/** Server messages of one kind, counted by how useful they were. Helps with tuning a protocol. */
interface MessageUsage {
  readonly kind: Kind;
  /** Delivered a value that was new to the receiver. */
  readonly useful: number;
  /** Carried only values the receiver already had, or were dropped. */
  readonly redundant: number;
  /** Carried no values, such as acknowledgements and sync requests. */
  readonly empty: number;
}

export function computeMessageUsage({ messages, kinds, values }: Run): readonly MessageUsage[] {
  const gains = new Set<number>();
  for (const { changes } of values.values()) {
    for (const { eventIndex, isGain } of changes) if (isGain) gains.add(eventIndex);
  }
  return kinds
    .filter(({ isClient }) => !isClient)
    .map((kind) => {
      const all = messages.filter((message) => message.kind === kind);
      const useful = all.filter(({ endIndex }) => gains.has(endIndex)).length;
      const empty = all.filter((message) => message.values.length === 0).length;
      return { kind, useful, empty, redundant: all.length - useful - empty };
    });
}

/** True if the run breaks its challenge's limit on messages per operation. */
export function exceedsMessageLimit(run: Run): boolean {
  const { challenge } = run.record;
  const { perOperation = 0 } = computeMetrics(run);
  return challenge !== undefined && perOperation >= challenge.serverMessagesPerOperation;
}
