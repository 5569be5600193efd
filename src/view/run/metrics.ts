/** Metrics derived from a run: message counts, stable latencies and request latencies. */

import { type RunRecord } from "../../harness/verdict/run-record.ts";
import { itemAt } from "./arrays.ts";
import { isRequest, type Message } from "./messages.ts";
import { type RunView } from "./run.ts";

export interface RunMetrics {
  /** Number of values broadcast. */
  readonly values: number;
  /** Number of values lost; undefined if the run has no verdict. */
  readonly lost: number | undefined;
  /** Number of messages that were neither sent by a client nor addressed to one. */
  readonly serverMessages: number;
  /** Server messages per operation; undefined if there were no operations. */
  readonly perOperation: number | undefined;
  /**
   * The median and maximum stable latency. A value's stable latency is the time from when the value
   * was first acknowledged or read until every read includes it. Lost values are excluded. Both
   * fields are undefined if no value became stable.
   */
  readonly medianLatencyMs: number | undefined;
  readonly maxLatencyMs: number | undefined;
}

export function computeMetrics(run: RunView): RunMetrics {
  const { verdict, values } = run.record;
  const { outcomes, latencyMs, texts } = values;
  const { total, perOperation } = verdict.serverMessages ?? countServerMessages(run);
  const sorted = latencyMs.filter((latency) => latency !== null).toSorted((a, b) => a - b);
  return {
    values: texts.length,
    lost:
      verdict.validity === "none"
        ? undefined
        : outcomes.filter((outcome) => outcome === "lost").length,
    serverMessages: total,
    perOperation,
    // Like Maelstrom, use the upper median when the count is even.
    medianLatencyMs: sorted[sorted.length >> 1],
    maxLatencyMs: sorted.at(-1),
  };
}

/**
 * Counts the server messages in the recorded traffic. This is the fallback for a run whose verdict
 * does not include that count. Each client request counts as one operation.
 */
function countServerMessages({
  kinds,
  messages,
}: RunView): NonNullable<RunRecord["verdict"]["serverMessages"]> {
  const total = kinds.reduce((sum, kind) => sum + (kind.isClient ? 0 : kind.count), 0);
  const operations = messages.filter(isRequest).length;
  return { total, perOperation: operations === 0 ? undefined : total / operations };
}

interface ClientRequest {
  readonly message: Message;
  /** Undefined if the client never received a reply. */
  readonly latencyMs: number | undefined;
}

/** Client requests in send order, excluding init and topology. */
export function clientRequests({ messages }: RunView): readonly ClientRequest[] {
  const replyTimes = new Map<number, number>();
  for (const { request, endMs } of messages) if (endMs < Infinity) replyTimes.set(request, endMs);
  return messages.filter(isRequest).map((message) => {
    const endMs = replyTimes.get(message.index);
    return { message, latencyMs: endMs === undefined ? undefined : endMs - message.sendMs };
  });
}

interface ValueLatency {
  /** The value as JSON. */
  readonly text: string;
  /** When the value was first acknowledged or read. If it was neither, when it was broadcast. */
  readonly atMs: number;
  /** Undefined if the value was lost. */
  readonly latencyMs: number | undefined;
}

/** Lists the stable and the lost values. Only the stable values have a latency. */
export function stableLatencies({ values }: RunRecord): readonly ValueLatency[] {
  return values.texts.flatMap((text, index) => {
    const latencyMs = values.latencyMs[index] ?? undefined;
    if (latencyMs === undefined && values.outcomes[index] !== "lost") return [];
    const atMs = values.knownMs[index] ?? itemAt(values.broadcastMs, index);
    return [{ text, atMs, latencyMs }];
  });
}

/**
 * The server messages of one type, counted by how useful they were. The counts help to tune a
 * protocol.
 */
interface MessageUsage {
  readonly type: string;
  /** Replies are counted separately, even if they have the same type as their requests. */
  readonly isReply: boolean;
  readonly count: number;
  /** Messages that delivered a value that was new to the receiver. */
  readonly useful: number;
  /** Messages that carried values, but were dropped or held nothing new for the receiver. */
  readonly redundant: number;
  /** Messages that carried no values, such as acknowledgements and sync requests. */
  readonly empty: number;
}

export function computeMessageUsage({ messages, values }: RunView): readonly MessageUsage[] {
  const gains = new Set<number>();
  for (const { changes } of values.values()) {
    for (const { eventIndex, isGain } of changes) if (isGain) gains.add(eventIndex);
  }
  const groups = Map.groupBy(
    messages.filter(({ kind }) => !kind.isClient),
    (message) => `${isReply(message)} ${message.type}`,
  );
  return [...groups.values()].map((group) => {
    const first = itemAt(group, 0);
    const count = group.length;
    const useful = group.filter(
      ({ endIndex, values }) => values.length > 0 && gains.has(endIndex),
    ).length;
    const empty = group.filter(({ values }) => values.length === 0).length;
    const redundant = count - useful - empty;
    return { type: first.type, isReply: isReply(first), count, useful, empty, redundant };
  });
}

function isReply({ type, request }: Message): boolean {
  return request >= 0 || type.endsWith("_ok");
}

/** True if the run breaks its challenge's limit on messages per operation. */
export function exceedsMessageLimit(run: RunView): boolean {
  const { challenge } = run.record;
  const { perOperation = 0 } = computeMetrics(run);
  return challenge !== undefined && perOperation >= challenge.serverMessagesPerOperation;
}
