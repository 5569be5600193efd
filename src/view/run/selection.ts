/** Chooses which messages and which time range to display, and paces playback. */

import { firstWhere } from "./lists.ts";
import { type OperationRecord } from "../../tester/tester.ts";
import { SETUP_KINDS, type Message } from "./messages.ts";
import { type Run } from "./run.ts";
import { type Value } from "./carried-values.ts";
import { messagesWith, spreadOf, wayAmong } from "./way.ts";

export interface Wanted {
  /** IDs of the message kinds to hide. */
  readonly hiddenKinds: ReadonlySet<string>;
  /** Show only messages to or from this node; empty for all nodes. */
  readonly only: string;
  /** Show only messages that carried this value, ignoring `hiddenKinds`. */
  readonly followed: Value | undefined;
  /** Show exactly these messages, such as those of the operations a verdict cites. */
  readonly told: readonly Message[] | undefined;
}

/** The messages that pass a filter. */
export interface Selected {
  /** In send order. */
  readonly selection: readonly Message[];
  /** Their median time in flight. */
  readonly hopMs: number;
}

export function selectMessages(run: Run, { hiddenKinds, only, followed, told }: Wanted): Selected {
  const messages =
    told ??
    (followed === undefined
      ? run.messages.filter(({ kind }) => !hiddenKinds.has(kind.id))
      : messagesWith(run, followed));
  const selection = messages.filter(
    ({ src, dest }) => only === "" || src === only || dest === only,
  );
  return { selection, hopMs: hopMsOf(selection) };
}

export type Range = readonly [fromMs: number, toMs: number];

/** Selected messages that may overlap a time range. Can include extra messages, but never misses one. */
export function messagesNear(
  { longestMs }: Run,
  selection: readonly Message[],
  [fromMs, toMs]: Range,
): readonly Message[] {
  return selection.slice(
    firstWhere(selection, ({ sendMs }) => sendMs >= fromMs - longestMs),
    firstWhere(selection, ({ sendMs }) => sendMs > toMs),
  );
}

/** Width of the initial range in hops, chosen so that a one-hop arrow has a visible slope. */
const HOPS_AT_FIRST = 25;

/** The initial time range: it starts at the first operation and covers 30 to 400 messages. */
export function firstRange({ startMs, endMs }: Run, { selection, hopMs }: Selected): Range {
  const fromMs = Math.max(startMs, -0.5);
  const first = firstWhere(selection, ({ sendMs }) => sendMs >= fromMs);
  const sentMs = (count: number): number => selection[first + count]?.sendMs ?? endMs;
  return [fromMs, Math.min(sentMs(400), Math.max(sentMs(30), HOPS_AT_FIRST * hopMs))];
}

/** The smallest range that contains the given messages and `extraTimes`. */
export function spanOf(messages: readonly Message[], others: readonly number[] = []): Range {
  const times = messages.flatMap(({ sendMs, end, endMs }) =>
    end === undefined ? [sendMs] : [sendMs, endMs],
  );
  return [Math.min(...times, ...others), Math.max(...times, ...others)];
}

/** Maximum offset between a request's journal time and its history time, in runs from older releases. */
const CLOCKS_APART_MS = 50;

/** Finds the requests and replies of the given operations. They share no ID, so match on node, type and time. */
export function messagesOf(
  { messages }: Run,
  operations: readonly OperationRecord[],
): readonly Message[] {
  const requests = new Set<number>();
  for (const { f, node, startMs } of operations) {
    const distance = ({ sendMs }: Message): number => Math.abs(sendMs - startMs);
    const [nearest] = messages
      .filter(({ kind, type, dest }) => kind.isClient && type === f && dest === node)
      .toSorted((one, other) => distance(one) - distance(other));
    if (nearest && distance(nearest) < CLOCKS_APART_MS) requests.add(nearest.index);
  }
  return messages.filter(({ index, request }) => requests.has(index) || requests.has(request));
}

/** Limits the messages considered for a trace, because a node may resend a value until the run ends. */
const CARRIERS_AT_MOST = 400;

/** The time range over which a value propagated. `selection` must hold the messages that carried it. */
export function wayRange(run: Run, selection: readonly Message[], value: Value): Range {
  const { moments } = spreadOf(run, value);
  const carriers = wayAmong(run, value, selection.slice(0, CARRIERS_AT_MOST));
  return spanOf(carriers, [
    ...moments.map(({ timeMs }) => timeMs),
    // If the value was last lost to a kill, show the rest of the run: it never comes back.
    ...(moments.at(-1)?.isGain === false ? [run.endMs] : []),
  ]);
}

/** Median time in flight of delivered messages, using only server messages if there are any. */
function hopMsOf(messages: readonly Message[]): number {
  const received = messages.filter(({ end }) => end === "recv");
  const between = received.filter(({ kind }) => !kind.isClient);
  const delays = (between.length > 0 ? between : received)
    .slice(0, 1000)
    .map(({ sendMs, endMs }) => endMs - sendMs);
  return delays.toSorted((one, other) => one - other)[delays.length >> 1] ?? 0;
}

/** Playback time for one hop, slow enough to follow by eye. */
const HOP_PLAYED_MS = 1000;

/** Lower bound on a hop, because messages can be instantaneous in virtual time. */
const SHORTEST_HOP_MS = 0.01;

/** Time constant for fast-forwarding while no message is in flight. */
const QUIET_PLAYED_MS = 100;

/**
 * Returns the run time reached after `elapsedMs` of playback. Playback normally advances one hop per second, and
 * speeds up in proportion to the distance to the next event, so long idle periods pass quickly.
 */
export function playedUntil(
  run: Run,
  { selection, hopMs }: Selected,
  fromMs: number,
  passedMs: number,
): number {
  const underWay = messagesNear(run, selection, [fromMs, fromMs]).filter(
    ({ endMs }) => endMs > fromMs && endMs < Infinity,
  );
  const following = selection[firstWhere(selection, ({ sendMs }) => sendMs > fromMs)];
  const nextMs = underWay.reduce(
    (least, { endMs }) => Math.min(least, endMs),
    following?.sendMs ?? run.endMs,
  );
  const lastedMs = underWay.length > 0 ? HOP_PLAYED_MS : QUIET_PLAYED_MS;
  const steadyMs = (Math.max(hopMs, SHORTEST_HOP_MS) / HOP_PLAYED_MS) * passedMs;
  return fromMs + Math.max(steadyMs, (nextMs - fromMs) * Math.min(1, passedMs / lastedMs));
}

/** Message kinds to hide by default: setup messages and polling reads, unless that would hide everything. */
export function hiddenAtFirst({ kinds, record }: Run): ReadonlySet<string> {
  const hidden = [...SETUP_KINDS];
  // Reads are background noise only in workloads that broadcast values.
  if (record.values.texts.length > 0) hidden.push("client read");
  return new Set(kinds.every(({ id }) => hidden.includes(id)) ? [] : hidden);
}
