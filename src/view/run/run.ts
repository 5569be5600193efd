/**
 * The viewer's model of a run. The model combines the run's record (history and verdict) with the
 * run's journal of network events, if there is one, and puts both on the same clock. The inputs
 * come either from a store directory or from a run that just finished in this process.
 */

import { isClient } from "../../node/message.ts";
import { compareNames } from "../../node/names.ts";
import { isServer, SERVICE_NAMES } from "../../node/services.ts";
import { type FaultRecord } from "../../harness/run/faults/fault-records.ts";
import { type RunRecord } from "../../harness/verdict/run-record.ts";
import { itemAt } from "./arrays.ts";
import {
  isDelivery,
  makeMessageReader,
  type Kind,
  type MessageReader,
  type Network,
} from "./messages.ts";
import { parseValue, type Value } from "./carried-values.ts";
import { addInferredValues, findOpaqueKinds } from "./value-fields.ts";

export interface RunView extends Omit<Network, "events"> {
  readonly record: RunRecord;
  /** False if the run's network events are not available. `messages` is then empty. */
  readonly hasJournal: boolean;
  /** The node names, in the order in which the harness created the nodes. */
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  /** Services that sent or received at least one message. */
  readonly services: readonly string[];
  readonly faults: readonly Fault[];
  /** How each value propagated through the cluster. */
  readonly values: ReadonlyMap<Value, Propagation>;
  /**
   * The kinds of inter-server message whose payload the viewer cannot decode. If there are any,
   * `values` may be incomplete.
   */
  readonly opaqueKinds: readonly Kind[];
  /**
   * The start and end of the run. Like all times in the viewer, they are relative to the first
   * operation, so `startMs` is negative if messages were sent before that operation.
   */
  readonly startMs: number;
  readonly endMs: number;
}

export interface Fault extends Omit<FaultRecord, "kind"> {
  /** "stop" is not an injected fault: it marks a node that exited or violated the protocol. */
  readonly kind: FaultRecord["kind"] | "stop";
  readonly endMs: number;
}

/** How one value propagated through the cluster. */
export interface Propagation {
  /** Undefined if no client broadcast the value. */
  readonly broadcastMs: number | undefined;
  /** In chronological order. */
  readonly changes: readonly ValueChange[];
}

/** A node gained a value, or lost a value by being killed. */
export interface ValueChange {
  readonly node: string;
  readonly timeMs: number;
  /** Index of the corresponding network event. */
  readonly eventIndex: number;
  readonly isGain: boolean;
}

/**
 * Builds the model. If `journal` is given, it must already have received all of the run's events.
 */
export function makeRunView(record: RunRecord, journal?: MessageReader): RunView {
  const { events, ...network } = (journal ?? makeMessageReader()).finish(record);
  const { messages, eventMs, parentChanges, logs } = network;
  const hasValues = record.values.texts.length > 0;
  if (hasValues) addInferredValues({ messages, events });
  const names = new Set<string>();
  for (const { src, dest } of messages) names.add(src).add(dest);
  const nodes = record.nodes ?? inferNodeNames(names, record);
  // Extend the run past its last log line. That line must be visible, because it may be the error
  // that stopped the run.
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
    // A killed node has no parent in the broadcast tree until its messages reveal a new parent.
    parentChanges: [...parentChanges, ...kills].toSorted(byTime),
    record,
    hasJournal: journal !== undefined,
    nodes,
    clients: [...names].filter(isClient).toSorted(compareNames),
    services: SERVICE_NAMES.filter((name) => names.has(name)),
    faults: [...record.faults, ...stopFaults(logs)].map((fault) => ({
      ...fault,
      endMs: fault.endMs ?? endMs,
    })),
    values: computePropagation(
      record,
      { events, eventMs },
      nodes,
      record.isDurable === true ? [] : kills,
    ),
    opaqueKinds: hasValues ? findOpaqueKinds(messages) : [],
    startMs: Math.min(0, eventMs[0] ?? 0),
    endMs,
  };
}

/**
 * Creates a "stop" fault for each log line that reports a violation by a node. An unexpected exit
 * also counts as a violation. Each fault lasts until the end of the run.
 */
function stopFaults(logs: Network["logs"]): readonly (Omit<Fault, "endMs"> & { endMs: null })[] {
  const stops = logs.filter(({ isViolation, node }) => isViolation && node !== "");
  return stops.map(({ node, timeMs, text }) => ({
    kind: "stop",
    affects: "nodes",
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

/**
 * Infers node names from the messages. If no message involves a node, assumes one node per worker
 * (client thread), and counts the workers from the recorded reads.
 */
function inferNodeNames(
  names: ReadonlySet<string>,
  { observations }: RunRecord,
): readonly string[] {
  const servers = [...names].filter(isServer);
  if (servers.length > 0) return servers.toSorted(compareNames);
  const workers = observations.node.reduce((max, node) => Math.max(max, node + 1), 0);
  return Array.from({ length: workers }, (_, worker) => `worker ${worker}`);
}

/**
 * Evidence from the history about which values a node holds. If `value` is present, the node
 * returned that value from a read. Otherwise the node was killed and lost all of its values.
 */
interface Observation {
  readonly timeMs: number;
  readonly node: string;
  readonly value?: Value;
}

function byTime(a: Observation, b: Observation): number {
  return a.timeMs - b.timeMs;
}

/**
 * Determines when each node gained or lost each value. A node is considered to hold every value
 * that it has sent, received or returned from a read. If the viewer cannot decode the nodes'
 * messages, reads are the only evidence, so a node may have gained a value earlier than reported.
 */
function computePropagation(
  { values, observations }: RunRecord,
  { events, eventMs }: Pick<Network, "events" | "eventMs">,
  nodes: readonly string[],
  kills: readonly Observation[],
): ReadonlyMap<Value, Propagation> {
  const propagations = new Map<
    Value,
    { broadcastMs: number | undefined; changes: ValueChange[] }
  >();
  for (const [index, text] of values.texts.entries()) {
    propagations.set(parseValue(text), { broadcastMs: values.broadcastMs[index], changes: [] });
  }
  const held = new Map(nodes.map((node) => [node, new Set<Value>()]));
  const reads = observations.value.map((value, index) => ({
    timeMs: itemAt(observations.timeMs, index),
    node: itemAt(nodes, itemAt(observations.node, index) % nodes.length),
    value: typeof value === "string" ? parseValue(value) : value,
  }));
  const timeline: readonly Observation[] = [...kills, ...reads].toSorted(byTime);
  let next = 0;
  for (let eventIndex = 0; eventIndex <= events.length; eventIndex++) {
    const atMs = eventMs[eventIndex] ?? Infinity;
    for (
      let observation = timeline[next];
      observation && observation.timeMs <= atMs;
      observation = timeline[++next]
    ) {
      const { timeMs, node, value } = observation;
      if (value !== undefined) recordChange(node, value, true, timeMs, eventIndex);
      else
        for (const lost of held.get(node) ?? [])
          recordChange(node, lost, false, timeMs, eventIndex);
    }
    const message = events[eventIndex];
    if (message === undefined) break;
    const isSend = eventIndex === message.sendIndex;
    if (!isSend && !isDelivery(message, eventIndex)) continue;
    const holder = isSend ? message.src : message.dest;
    for (const value of message.values) recordChange(holder, value, true, atMs, eventIndex);
  }
  return propagations;

  function recordChange(
    node: string,
    value: Value,
    isGain: boolean,
    timeMs: number,
    eventIndex: number,
  ): void {
    const nodeValues = held.get(node);
    if (nodeValues === undefined || nodeValues.has(value) === isGain) return;
    if (isGain) nodeValues.add(value);
    else nodeValues.delete(value);
    const propagation = propagations.get(value) ?? { broadcastMs: undefined, changes: [] };
    propagations.set(value, propagation);
    propagation.changes.push({ node, timeMs, eventIndex, isGain });
  }
}
