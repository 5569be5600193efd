/**
 * The viewer's model of a run: its record and optional journal, merged onto one clock. It is built either from a
 * store directory or from a run that just finished in this process.
 */

import { isClient } from "../../node/message.ts";
import { compareNames } from "../../node/names.ts";
import { isServer, SERVICE_NAMES } from "../../node/services.ts";
import { type FaultRecord, type RunRecord } from "../../tester/tester.ts";
import { itemAt } from "./lists.ts";
import { messageReader, type MessageReader, type Network } from "./messages.ts";
import { valueOfText, type Value } from "./carried-values.ts";

export interface Run extends Omit<Network, "events"> {
  readonly record: RunRecord;
  /** Without a journal, `messages` is empty. */
  readonly hasJournal: boolean;
  /** In the order the harness created them. */
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  /** Services that sent or received at least one message. */
  readonly services: readonly string[];
  readonly faults: readonly Fault[];
  readonly values: ReadonlyMap<Value, Spread>;
  /** All times in the viewer are relative to the first operation. */
  readonly startMs: number;
  readonly endMs: number;
}

export interface Fault extends Omit<FaultRecord, "kind"> {
  /** "stop" is not an injected fault: it marks a node that exited or violated the protocol. */
  readonly kind: FaultRecord["kind"] | "stop";
  readonly endMs: number;
}

/** How one value propagated through the cluster. */
export interface Spread {
  /** Undefined if no client broadcast it. */
  readonly broadcastMs: number | undefined;
  /** In chronological order. */
  readonly moments: readonly Moment[];
}

/** A node gained a value, or lost it when it was killed. */
export interface Moment {
  readonly node: string;
  readonly timeMs: number;
  /** Index of the corresponding network event. */
  readonly at: number;
  readonly isGain: boolean;
}

/** `journal`, if given, must already have received all of the run's events. */
export function makeRun(record: RunRecord, journal?: MessageReader): Run {
  const { events, ...network } = (journal ?? messageReader()).finish(record);
  const { messages, eventMs, places, logs } = network;
  const names = new Set<string>();
  for (const { src, dest } of messages) names.add(src).add(dest);
  const nodes = record.nodes ?? nodesOf(names, record);
  // Extend just past the last log line, so that an error that ended the run is visible.
  const endMs = Math.max(
    record.lastOperationMs,
    eventMs.at(-1) ?? 0,
    (logs.at(-1)?.timeMs ?? 0) + 1,
  );
  const kills = record.faults
    .filter(({ kind }) => kind === "kill")
    .flatMap((kill) => kill.nodes.map((node) => ({ timeMs: kill.startMs, node })));
  return {
    ...network,
    // A killed node has no parent until its messages reveal a new one.
    places: [...places, ...kills].toSorted(byTime),
    record,
    hasJournal: journal !== undefined,
    nodes,
    clients: [...names].filter(isClient).toSorted(compareNames),
    services: SERVICE_NAMES.filter((name) => names.has(name)),
    faults: [...record.faults, ...stopsIn(logs)].map((fault) => ({
      ...fault,
      endMs: fault.endMs ?? endMs,
    })),
    values: spreadsOf(record, { events, eventMs }, nodes, record.isDurable === true ? [] : kills),
    startMs: Math.min(0, eventMs[0] ?? 0),
    endMs,
  };
}

function stopsIn(logs: Network["logs"]): readonly (Omit<Fault, "endMs"> & { endMs: null })[] {
  const stops = logs.filter(({ isWrong, node }) => isWrong && node !== "");
  return stops.map(({ node, timeMs, text }) => ({
    kind: "stop",
    hits: "nodes",
    colour: "bad",
    mark: "stopped",
    detail: text,
    effect: "stopped",
    startMs: timeMs,
    endMs: null,
    nodes: [node],
    cuts: [],
  }));
}

/** Infers node names from the messages or, failing that, from the workers that performed reads. */
function nodesOf(names: ReadonlySet<string>, { shown }: RunRecord): readonly string[] {
  const named = [...names].filter(isServer);
  if (named.length > 0) return named.toSorted(compareNames);
  const workers = shown.node.reduce((most, node) => Math.max(most, node + 1), 0);
  return Array.from({ length: workers }, (_, worker) => `worker ${worker}`);
}

/** A read returned `value` from a node. Without `value`, the node was killed and lost everything. */
interface Sign {
  readonly timeMs: number;
  readonly node: string;
  readonly value?: Value;
}

function byTime(one: Sign, other: Sign): number {
  return one.timeMs - other.timeMs;
}

/**
 * Determines when each node gained or lost each value. A node holds every value it has sent, received or returned
 * from a read. If `valuesIn` does not recognise the protocol, only reads count, so gains may appear late.
 */
function spreadsOf(
  { values, shown }: RunRecord,
  { events, eventMs }: Pick<Network, "events" | "eventMs">,
  nodes: readonly string[],
  kills: readonly Sign[],
): ReadonlyMap<Value, Spread> {
  const spreads = new Map<Value, { broadcastMs: number | undefined; moments: Moment[] }>();
  for (const [index, text] of values.texts.entries()) {
    spreads.set(valueOfText(text), { broadcastMs: values.broadcastMs[index], moments: [] });
  }
  const held = new Map(nodes.map((node) => [node, new Set<Value>()]));
  const reads = shown.value.map((value, index) => ({
    timeMs: itemAt(shown.timeMs, index),
    node: itemAt(nodes, itemAt(shown.node, index) % nodes.length),
    value: typeof value === "string" ? valueOfText(value) : value,
  }));
  const signs: readonly Sign[] = [...kills, ...reads].toSorted(byTime);
  let next = 0;
  for (let at = 0; at <= events.length; at++) {
    const atMs = eventMs[at] ?? Infinity;
    for (let sign = signs[next]; sign && sign.timeMs <= atMs; sign = signs[++next]) {
      const { timeMs, node, value } = sign;
      if (value !== undefined) note(node, value, true, timeMs, at);
      else for (const lost of held.get(node) ?? []) note(node, lost, false, timeMs, at);
    }
    const message = events[at];
    if (message === undefined) break;
    const { src, dest, sendAt, endAt, end, copies } = message;
    const ended = at === endAt ? end : copies.find((copy) => copy.endAt === at)?.end;
    const holder = at === sendAt ? src : ended === "recv" ? dest : undefined;
    if (holder === undefined) continue;
    for (const value of message.values) note(holder, value, true, atMs, at);
  }
  return spreads;

  function note(node: string, value: Value, isGain: boolean, timeMs: number, at: number): void {
    const own = held.get(node);
    if (own === undefined || own.has(value) === isGain) return;
    if (isGain) own.add(value);
    else own.delete(value);
    const spread = spreads.get(value) ?? { broadcastMs: undefined, moments: [] };
    spreads.set(value, spread);
    spread.moments.push({ node, timeMs, at, isGain });
  }
}
