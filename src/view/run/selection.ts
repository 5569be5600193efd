/** Chooses which messages and which time range to display, and paces playback. */

import { isService } from "../../node/services.ts";
import { binarySearch } from "./arrays.ts";
import { type OperationRecord, type RunRecord } from "../../tester/tester.ts";
import { lostUpdateMessages } from "./lost-update.ts";
import { SETUP_KIND_IDS, type Message } from "./messages.ts";
import { type Run } from "./run.ts";
import { type Value } from "./carried-values.ts";
import { messagesCarrying, getPropagation, trimTrace } from "./trace.ts";

export interface MessageFilter {
  /** IDs of the message kinds to hide. */
  readonly hiddenKinds: ReadonlySet<string>;
  /** Show only messages to or from this node; empty for all nodes. */
  readonly nodeFilter: string;
  /** Show only messages that carried this value, ignoring `hiddenKinds`. */
  readonly tracedValue: Value | undefined;
  /** Show exactly these messages, such as those of the operations a verdict cites. */
  readonly pinnedMessages: readonly Message[] | undefined;
}

/** The messages that pass a filter. */
export interface MessageSelection {
  /** In send order. */
  readonly selection: readonly Message[];
  /** Their median time in flight. */
  readonly hopMs: number;
}

export function selectMessages(
  run: Run,
  { hiddenKinds, nodeFilter, tracedValue, pinnedMessages }: MessageFilter,
): MessageSelection {
  const messages =
    pinnedMessages ??
    (tracedValue === undefined
      ? run.messages.filter(({ kind }) => !hiddenKinds.has(kind.id))
      : messagesCarrying(run, tracedValue));
  const selection = messages.filter(
    ({ src, dest }) => nodeFilter === "" || src === nodeFilter || dest === nodeFilter,
  );
  return { selection, hopMs: medianHopMs(selection) };
}

export type TimeRange = readonly [fromMs: number, toMs: number];

/** Selected messages that may overlap a time range. Can include extra messages, but never misses one. */
export function messagesNear(
  { maxFlightMs }: Run,
  selection: readonly Message[],
  [fromMs, toMs]: TimeRange,
): readonly Message[] {
  return selection.slice(
    binarySearch(selection, ({ sendMs }) => sendMs >= fromMs - maxFlightMs),
    binarySearch(selection, ({ sendMs }) => sendMs > toMs),
  );
}

/** Width of the initial range in hops, chosen so that a one-hop arrow has a visible slope. */
const INITIAL_RANGE_HOPS = 25;

/** The initial time range: it starts at the first operation and covers 30 to 400 messages. */
export function initialRange(
  { startMs, endMs }: Run,
  { selection, hopMs }: MessageSelection,
): TimeRange {
  const fromMs = Math.max(startMs, -0.5);
  const first = binarySearch(selection, ({ sendMs }) => sendMs >= fromMs);
  const sentMs = (count: number): number => selection[first + count]?.sendMs ?? endMs;
  return [fromMs, Math.min(sentMs(400), Math.max(sentMs(30), INITIAL_RANGE_HOPS * hopMs))];
}

/** The smallest range that contains the given messages and `extraTimes`. */
export function enclosingRange(
  messages: readonly Message[],
  extraTimes: readonly number[] = [],
): TimeRange {
  const times = messages.flatMap(({ sendMs, end, endMs }) =>
    end === undefined ? [sendMs] : [sendMs, endMs],
  );
  return [Math.min(...times, ...extraTimes), Math.max(...times, ...extraTimes)];
}

/** The messages that illustrate one of the verdict's reasons. */
export function messagesForReason(
  run: Run,
  { operations, overwrite }: RunRecord["verdict"]["reasons"][number],
): readonly Message[] {
  if (overwrite !== undefined) return lostUpdateMessages(run.messages, overwrite.messageId);
  return messagesForOperations(run, operations);
}

/** Maximum offset between a request's journal time and its history time, in runs from older releases. */
const MAX_CLOCK_SKEW_MS = 50;

/**
 * Finds the requests and replies of the given operations, and their nodes' exchanges with services in the meantime.
 * Operations and messages share no ID, so they are matched on node, type and time.
 */
export function messagesForOperations(
  { messages }: Run,
  operations: readonly OperationRecord[],
): readonly Message[] {
  const requests = new Set<number>();
  for (const { f, node, startMs } of operations) {
    const distance = ({ sendMs }: Message): number => Math.abs(sendMs - startMs);
    const [nearest] = messages
      .filter(({ kind, type, dest }) => kind.isClient && type === f && dest === node)
      .toSorted((a, b) => distance(a) - distance(b));
    if (nearest === undefined || distance(nearest) >= MAX_CLOCK_SKEW_MS) continue;
    for (const { index } of [nearest, ...serviceRequestsDuring(messages, nearest)])
      requests.add(index);
  }
  return messages.filter(({ index, request }) => requests.has(index) || requests.has(request));
}

/** Limits the service requests shown per operation, because a node may retry until the run ends. */
const MAX_SERVICE_REQUESTS = 20;

/** The first requests that a node sent to services between receiving a client's request and replying to it. */
function serviceRequestsDuring(messages: readonly Message[], request: Message): readonly Message[] {
  const found: Message[] = [];
  if (request.end !== "recv") return found;
  for (const message of messages.values().drop(request.index)) {
    if (message.request === request.index || found.length === MAX_SERVICE_REQUESTS) break;
    const { src, dest, sendIndex } = message;
    if (src === request.dest && sendIndex > request.endIndex && isService(dest))
      found.push(message);
  }
  return found;
}

/** Limits the messages considered for a trace, because a node may resend a value until the run ends. */
const MAX_TRACE_MESSAGES = 400;

/** The time range over which a value propagated. `selection` must hold the messages that carried it. */
export function traceRange(run: Run, selection: readonly Message[], value: Value): TimeRange {
  const { changes } = getPropagation(run, value);
  const carriers = trimTrace(run, value, selection.slice(0, MAX_TRACE_MESSAGES));
  return enclosingRange(carriers, [
    ...changes.map(({ timeMs }) => timeMs),
    // If the value was last lost to a kill, show the rest of the run: it never comes back.
    ...(changes.at(-1)?.isGain === false ? [run.endMs] : []),
  ]);
}

/** Median time in flight of delivered messages, using only server messages if there are any. */
function medianHopMs(messages: readonly Message[]): number {
  const received = messages.filter(({ end }) => end === "recv");
  const serverMessages = received.filter(({ kind }) => !kind.isClient);
  const delays = (serverMessages.length > 0 ? serverMessages : received)
    .slice(0, 1000)
    .map(({ sendMs, endMs }) => endMs - sendMs);
  return delays.toSorted((a, b) => a - b)[delays.length >> 1] ?? 0;
}

/** Playback time for one hop, slow enough to follow by eye. */
const HOP_PLAYBACK_MS = 1000;

/** Lower bound on a hop, because messages can be instantaneous in virtual time. */
const MIN_HOP_MS = 0.01;

/** Time constant for fast-forwarding while no message is in flight. */
const IDLE_PLAYBACK_MS = 100;

/**
 * Returns the run time reached after `elapsedMs` of playback. Playback normally advances one hop per second, and
 * speeds up in proportion to the distance to the next event, so long idle periods pass quickly.
 */
export function advancePlayback(
  run: Run,
  { selection, hopMs }: MessageSelection,
  fromMs: number,
  elapsedMs: number,
): number {
  const inFlight = messagesNear(run, selection, [fromMs, fromMs]).filter(
    ({ endMs }) => endMs > fromMs && endMs < Infinity,
  );
  const nextSent = selection[binarySearch(selection, ({ sendMs }) => sendMs > fromMs)];
  const nextMs = inFlight.reduce(
    (min, { endMs }) => Math.min(min, endMs),
    nextSent?.sendMs ?? run.endMs,
  );
  const paceMs = inFlight.length > 0 ? HOP_PLAYBACK_MS : IDLE_PLAYBACK_MS;
  const steadyMs = (Math.max(hopMs, MIN_HOP_MS) / HOP_PLAYBACK_MS) * elapsedMs;
  return fromMs + Math.max(steadyMs, (nextMs - fromMs) * Math.min(1, elapsedMs / paceMs));
}

/** Message kinds to hide by default: setup messages and polling reads, unless that would hide everything. */
export function defaultHiddenKinds({ kinds, record }: Run): ReadonlySet<string> {
  const hidden = [...SETUP_KIND_IDS];
  // Reads are background noise only in workloads that broadcast values.
  if (record.values.texts.length > 0) hidden.push("client read");
  return new Set(kinds.every(({ id }) => hidden.includes(id)) ? [] : hidden);
}
