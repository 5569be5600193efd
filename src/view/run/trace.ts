/** Traces a single value: the messages that carried it and when each node held it. */

import { type Message } from "./messages.ts";
import { type RunView, type Propagation } from "./run.ts";
import { type Value } from "./carried-values.ts";

const NO_PROPAGATION: Propagation = { broadcastMs: undefined, changes: [] };

/** Returns how a value propagated. `changes` is empty if the value is not in the run. */
export function getPropagation({ values }: RunView, value: Value | undefined): Propagation {
  return (value !== undefined && values.get(value)) || NO_PROPAGATION;
}

/** The nodes that hold a value at `atMs`, by default at the end of the run. */
export function holdersAt(
  run: RunView,
  value: Value | undefined,
  atMs: number = Infinity,
): ReadonlySet<string> {
  const holders = new Set<string>();
  for (const { node, timeMs, isGain } of getPropagation(run, value).changes) {
    if (timeMs > atMs) break;
    if (isGain) holders.add(node);
    else holders.delete(node);
  }
  return holders;
}

/** Time from a value's broadcast until every node holds it; undefined if that never happens. */
export function propagationMs(run: RunView, value: Value | undefined): number | undefined {
  const { broadcastMs = NaN, changes } = getPropagation(run, value);
  let holders = 0;
  const last = changes.find(({ isGain }) => {
    holders += isGain ? 1 : -1;
    return holders === run.nodes.length;
  });
  return last && Math.round(last.timeMs - broadcastMs);
}

/**
 * The messages that carried a value, and their replies, in send order. Replies to client reads are
 * excluded, because once the value has spread, every such reply contains it.
 */
export function messagesCarrying({ messages }: RunView, value: Value): readonly Message[] {
  const carriers = new Set<number>();
  return messages.filter(({ index, kind, values, request }) => {
    if (values.includes(value) && kind.id !== "client read") carriers.add(index);
    return carriers.has(index) || carriers.has(request);
  });
}

/**
 * Takes the messages that carried a value, in send order, and removes the late retransmissions.
 *
 * A gap is a period with none of these messages in flight. The list is cut at the first gap that
 * follows the value's arrival at the last node and is longer than the value's propagation time. If
 * some node never received the value, nothing is removed, because the messages may show why.
 */
export function trimTrace(
  run: RunView,
  value: Value,
  messages: readonly Message[],
): readonly Message[] {
  const durationMs = propagationMs(run, value);
  if (durationMs === undefined) return messages;
  let lastMs = (getPropagation(run, value).broadcastMs ?? NaN) + durationMs;
  const end = messages.findIndex(({ sendMs, endMs }) => {
    if (sendMs > lastMs + Math.max(durationMs, 1)) return true;
    lastMs = Math.max(lastMs, sendMs, Math.min(endMs, run.endMs));
    return false;
  });
  return end < 0 ? messages : messages.slice(0, end);
}

/** The JSON text of each value that a node holds at `atMs`. */
export function valuesHeldBy({ values }: RunView, node: string, atMs: number): readonly string[] {
  const held = [...values].filter(([, { changes }]) => {
    const last = changes.findLast((change) => change.node === node && change.timeMs <= atMs);
    return last?.isGain === true;
  });
  return held.map(([value]) => `${value}`);
}
