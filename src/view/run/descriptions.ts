/**
 * Plain-text descriptions of the cluster, nodes, messages and values. Also the notices about data
 * that is missing from a run.
 */

import { fromJson } from "../../harness/history/edn/json.ts";
import { formatList, formatRanges } from "../../harness/history/text.ts";
import { mergeCuts, faultsAt, connectedComponents, type ValueCounts } from "./cluster.ts";
import { formatLabel } from "./labels.ts";
import { itemAt } from "./arrays.ts";
import { SETUP_KIND_IDS, type Message } from "./messages.ts";
import { type Fault, type RunView } from "./run.ts";
import { findValue, type Value } from "./carried-values.ts";
import { valuesHeldBy, holdersAt, propagationMs, getPropagation } from "./trace.ts";
import { plural, capitalise, truncate, formatTime } from "./format.ts";

/**
 * Describes the cluster at `atMs`: how far the values have spread, and which faults are active. If
 * `tracedValue` is given, only the spread of that value is described.
 */
export function describeCluster(
  run: RunView,
  counts: ValueCounts,
  atMs: number,
  tracedValue?: Value,
): string {
  const faults = faultsAt(run, atMs).map((fault) => `${describeFault(fault, run.nodes)}.`);
  return `${describeValues(run, counts, atMs, tracedValue)} ${faults.join(" ") || "No active faults."}`;
}

function describeValues(
  run: RunView,
  { broadcast, onNode }: ValueCounts,
  atMs: number,
  tracedValue?: Value,
): string {
  const { texts } = run.record.values;
  const atLeast = run.opaqueKinds.length > 0 ? "at least " : "";
  const time = formatTime(atMs);
  const value = tracedValue ?? (broadcast === 1 ? findValue(run, texts[0] ?? "") : undefined);
  if (value !== undefined) {
    const { size } = holdersAt(run, value, atMs);
    const coverage = `${size < onNode.size ? atLeast : ""}${formatNodeCount(size, onNode.size)}`;
    return `Value ${truncate(`${value}`)} is on ${coverage} at ${time}.`;
  }
  if (texts.length === 0) return `At ${time}.`;
  const sent = `${plural(broadcast, "value")} broadcast by ${time}.`;
  if (broadcast === 0) return sent;
  const counts = [...onNode.values()];
  const min = Math.min(...counts);
  const max = Math.max(...counts);
  if (min >= broadcast) return `${sent} They are on ${formatNodeCount(onNode.size, onNode.size)}.`;
  return `${sent} Each node has ${atLeast}${min === max ? min : `${min} to ${max}`} of them.`;
}

/** Formats a count as "3 of 5 nodes", "all 5 nodes", "both nodes" or "the node". */
function formatNodeCount(count: number, total: number): string {
  if (count < total) return `${count} of ${plural(total, "node")}`;
  if (total === 1) return "the node";
  return total === 2 ? "both nodes" : `all ${total} nodes`;
}

function describeFault(fault: Fault, nodes: readonly string[]): string {
  const { affects, effect, detail } = fault;
  if (affects === "messages") return effect;
  if (affects === "nodes") return `${formatList(fault.nodes)} ${isOrAre(fault.nodes)} ${effect}`;
  const cuts = mergeCuts([fault]);
  const receivers = [...cuts]
    .filter(([, sources]) => sources.size > 0)
    .map(([receiver]) => receiver);
  const [smallest = [], largest, ...others] = connectedComponents(nodes, cuts).toSorted(
    (a, b) => a.length - b.length,
  );
  if (largest === undefined) {
    const max = Math.max(...[...cuts.values()].map(({ size }) => size));
    return `${receivers.length} nodes are each cut off from up to ${max} others (${detail})`;
  }
  if (others.length === 0 && receivers.length === nodes.length) {
    const rest = largest.length === 1 ? largest[0] : `the other ${largest.length}`;
    return `${formatList(smallest)} ${isOrAre(smallest)} partitioned from ${rest}`;
  }
  return `${formatList(receivers)} cannot receive from some of the other nodes (${detail})`;
}

function isOrAre(nodes: readonly string[]): string {
  return nodes.length === 1 ? "is" : "are";
}

/** Number of recent messages listed in a node's details. */
const RECENT_MESSAGE_COUNT = 6;

/**
 * Describes a node at `atMs`. Returns a title, then lines for its values, missing values and recent
 * messages.
 */
export function describeNode(run: RunView, node: string, atMs: number): readonly string[] {
  const { record, messages } = run;
  const held = new Set(valuesHeldBy(run, node, atMs));
  const sent = record.values.texts.filter(
    (_, index) => itemAt(record.values.broadcastMs, index) <= atMs,
  );
  const missing = sent.filter((text) => !held.has(text));
  const caveat = missing.length > 0 ? opaqueProtocolCaveat(run) : undefined;
  const valueLines =
    caveat === undefined
      ? [`has ${formatValues([...held])}`, `missing ${formatValues(missing)}`]
      : [
          `known to have ${formatValues([...held])}`,
          `may also have ${formatValues(missing)}`,
          caveat,
        ];
  const recent = messages
    .filter(({ src, dest, kind, sendMs, end, endMs }) => {
      if (SETUP_KIND_IDS.includes(kind.id)) return false;
      return src === node ? sendMs <= atMs : dest === node && end === "recv" && endMs <= atMs;
    })
    .map((message) => ({ message, timeMs: message.src === node ? message.sendMs : message.endMs }))
    .toSorted((a, b) => a.timeMs - b.timeMs)
    .slice(-RECENT_MESSAGE_COUNT);
  return [
    `${node} at ${formatTime(atMs)}`,
    ...(record.values.texts.length > 0 ? valueLines : []),
    ...recent.map(({ message, timeMs }) => {
      const { src, dest, end, endMs } = message;
      const direction = src === node ? `→ ${dest}` : `← ${src}`;
      const isDropped = end === "drop" && endMs <= atMs;
      return `${formatTime(timeMs)}  ${direction}  ${formatLabel(message)}${isDropped ? " ✕ dropped" : ""}`;
    }),
  ];
}

/** Formats values as ranges: "0–4, 7". */
function formatValues(texts: readonly string[]): string {
  return formatRanges(texts.map((json) => fromJson(JSON.parse(json)))) || "nothing";
}

const MAX_SHOWN_BODY_LENGTH = 20_000;

/**
 * Returns a title, such as "n1 → n2: push, sent at 100 ms, received at 200 ms", followed by the
 * message's body.
 */
export function describeMessage(message: Message): readonly string[] {
  const { src, dest, type, body } = message;
  const text = body ?? "The body was not recorded because it exceeds 1,000 characters.";
  const shown = truncate(text, MAX_SHOWN_BODY_LENGTH);
  return [`${src} → ${dest}: ${truncate(type) || "a message"}, ${describeTiming(message)}`, shown];
}

/** Returns text such as "sent at 100 ms, received at 200 ms". */
export function describeTiming({ sendMs, end, endMs }: Message): string {
  const sent = `sent at ${formatTime(sendMs)}`;
  if (end === undefined) return `${sent}, no delivery recorded`;
  return `${sent}, ${end === "drop" ? "dropped" : "received"} at ${formatTime(endMs)}`;
}

/** A group of more nodes than this is described by its size instead of by a list of names. */
const MAX_LISTED_NODES = 8;

/**
 * Describes how far a value spread. If some nodes never received the value, the text names those
 * nodes, and gives the cause if the recorded messages show one.
 */
export function describeTrace(run: RunView, value: Value): string {
  const caveat = opaqueProtocolCaveat(run);
  if (caveat !== undefined) return `${describeSeenOn(run, value)} ${caveat}`;
  const isEverywhere = holdersAt(run, value).size === run.nodes.length;
  return isEverywhere || hasEveryMessage(run)
    ? describeSpread(run, value)
    : describeSeenOn(run, value);
}

/** Without every message between nodes, the viewer cannot tell that a node did not get a value. */
function hasEveryMessage({ hasJournal, missingEvents, messages }: RunView): boolean {
  const hasBodies = messages.every(({ kind, body }) => kind.isClient || body !== undefined);
  return hasJournal && missingEvents === 0 && hasBodies;
}

/**
 * Describes where a value was observed. This is used when the viewer lacks some messages or
 * cannot decode them, in which case the value may have spread further than the viewer can tell.
 */
function describeSeenOn(run: RunView, value: Value): string {
  const { nodes } = run;
  const name = `Value ${truncate(`${value}`)}`;
  if (getPropagation(run, value).broadcastMs === undefined) return describeSpread(run, value);
  const holders = holdersAt(run, value);
  const unseen = nodes.filter((node) => !holders.has(node));
  if (unseen.length > 0) return `${name} was not seen on ${formatGroup(unseen, nodes)} at the end.`;
  const elapsed = formatTime(propagationMs(run, value) ?? 0);
  return `${name} was seen on ${formatNodeCount(nodes.length, nodes.length)} within ${elapsed}.`;
}

function formatGroup(group: readonly string[], nodes: readonly string[]): string {
  return group.length > MAX_LISTED_NODES
    ? `${group.length} of ${nodes.length} nodes`
    : formatList(group);
}

function describeSpread(run: RunView, value: Value): string {
  const { nodes } = run;
  const name = `value ${truncate(`${value}`)}`;
  const { broadcastMs, changes } = getPropagation(run, value);
  if (broadcastMs === undefined) return `No client ever broadcast ${name}.`;
  if (changes.length === 0) return `No node received ${name}.`;
  const holders = holdersAt(run, value);
  if (holders.size === nodes.length) {
    const elapsed = formatTime(propagationMs(run, value) ?? 0);
    return capitalise(
      `${name} reached ${formatNodeCount(nodes.length, nodes.length)} in ${elapsed}.`,
    );
  }
  const formatNodes = (group: readonly string[]): string => formatGroup(group, nodes);
  const reached = nodes.filter((node) => changes.some((change) => change.node === node));
  const killed = reached.filter((node) => !holders.has(node));
  const unreached = nodes.filter((node) => !reached.includes(node));
  const loss = `${formatNodes(killed)} lost ${name} when killed`;
  if (unreached.length === 0) return `${loss}.`;
  const cause = explainMissedValue(run, value, unreached);
  if (killed.length > 0) return `${loss}; ${formatNodes(unreached)} never received it${cause}.`;
  if (reached.length < unreached.length)
    return `Only ${formatNodes(reached)} received ${name}${cause}.`;
  return `${formatNodes(unreached)} never received ${name}${cause}.`;
}

/**
 * Returns a clause that explains why `nodes` never received a value, such as
 * ": it was still in flight when the run ended".
 */
function explainMissedValue(run: RunView, value: Value, nodes: readonly string[]): string {
  const sent = run.messages.filter(
    ({ kind, values, dest }) => !kind.isClient && nodes.includes(dest) && values.includes(value),
  );
  if (sent.some(({ end }) => end === undefined))
    return ": it was still in flight when the run ended";
  const dropped = sent.filter(({ end }) => end === "drop");
  if (dropped.length === 0)
    return `: it was not sent to ${formatGroup(nodes, run.nodes)} during the run`;
  const missed = nodes.filter((node) => dropped.some(({ dest }) => dest === node));
  const subject = dropped.length === 1 ? "the message" : `the ${dropped.length} messages`;
  const verb = dropped.length === 1 ? "was" : "were";
  return `: ${subject} to ${formatList(missed)} ${verb} dropped, and the value was not sent again during the run`;
}

/**
 * Returns a warning that nodes may have more values than the viewer can detect. Returns undefined
 * if the run has no opaque messages. A message is opaque if the viewer cannot decode its payload.
 */
function opaqueProtocolCaveat({ opaqueKinds }: RunView): string | undefined {
  if (opaqueKinds.length === 0) return undefined;
  const kinds = truncate(formatList(opaqueKinds.map(({ name }) => name)), 80);
  return `eddy cannot decode the values in ${kinds} messages, so a node may have a value before a read shows it.`;
}

export function describeLogTruncation(timeMs: number): string {
  const start = timeMs < 0 ? "before the first operation" : `at ${formatTime(timeMs)}`;
  return `Logs are truncated ${start} because of their size. Later lines are only in the node-logs directory that eddy test writes.`;
}

/** Explains which parts of the run are missing from the report, and why. */
export function missingDataNotices(run: RunView): readonly string[] {
  const { record, messages, eventMs, missingEvents, hasJournal } = run;
  const hasValues = record.values.texts.length > 0;
  const notices: string[] = [];
  if (!hasJournal) {
    const notice =
      "The space-time diagram, the map and the message rate chart need a readable journal.jsonl, " +
      "which eddy test writes and Maelstrom does not.";
    const caveat =
      "Arrival times are inferred from reads alone, so a value may have reached a node earlier than shown.";
    notices.push(hasValues ? `${notice} ${caveat}` : notice);
  }
  if (missingEvents > 0) {
    const seconds = ((eventMs.at(-1) ?? 0) / 1000).toFixed(1);
    const events = plural(eventMs.length, "event");
    notices.push(
      `The journal is truncated at ${seconds} s, after ${events}. Later messages are not shown.`,
    );
  }
  if (run.logsTruncatedMs !== undefined) notices.push(describeLogTruncation(run.logsTruncatedMs));
  const opaqueProtocol = opaqueProtocolCaveat(run);
  if (opaqueProtocol !== undefined) notices.push(opaqueProtocol);
  const omittedBodies = messages.filter(({ body }) => body === undefined).length;
  if (omittedBodies > 0) {
    const notice = `Some bodies over 1,000 characters were not recorded (${plural(omittedBodies, "message")}).`;
    const caveat = "The values in them are unknown, except for those returned by reads.";
    notices.push(hasValues ? `${notice} ${caveat}` : notice);
  }
  if (record.observations.isTruncated) {
    const observations = plural(record.observations.value.length, "observation");
    notices.push(
      `Only the first ${observations} were recorded. An observation is the time at which a node first returned a given value in a read.`,
    );
  }
  return notices;
}
