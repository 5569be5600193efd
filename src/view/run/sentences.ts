/** Plain-text descriptions of the cluster, nodes, messages and values, and notices about missing data. */

import { fromJson, listed, ranges } from "../../tester/tester.ts";
import { cutsOf, faultsAt, groupsOf, type Counts } from "./cluster.ts";
import { labelOf } from "./labels.ts";
import { itemAt } from "./lists.ts";
import { SETUP_KINDS, type Message } from "./messages.ts";
import { type Fault, type Run } from "./run.ts";
import { findValue, type Value } from "./carried-values.ts";
import { heldBy, holdersOf, spreadMs, spreadOf } from "./way.ts";
import { plural, sentence, short, timeText } from "./words.ts";

/** Describes the cluster at `atMs`: how far the traced value (or all values) has spread, and the active faults. */
export function describeMoment(run: Run, counts: Counts, atMs: number, followed?: Value): string {
  const faults = faultsAt(run, atMs).map((fault) => `${describeFault(fault, run.nodes)}.`);
  return `${describeValues(run, counts, atMs, followed)} ${faults.join(" ") || "No active faults."}`;
}

function describeValues(
  run: Run,
  { broadcast, onNode }: Counts,
  atMs: number,
  followed?: Value,
): string {
  const { texts } = run.record.values;
  const time = timeText(atMs);
  const value = followed ?? (broadcast === 1 ? findValue(run, texts[0] ?? "") : undefined);
  if (value !== undefined) {
    const where = nodesText(holdersOf(run, value, atMs).size, onNode.size);
    return `Value ${short(`${value}`)} is on ${where} at ${time}.`;
  }
  if (texts.length === 0) return `At ${time}.`;
  const sent = `${plural(broadcast, "value")} broadcast by ${time}.`;
  if (broadcast === 0) return sent;
  const counts = [...onNode.values()];
  const least = Math.min(...counts);
  const most = Math.max(...counts);
  if (least >= broadcast) return `${sent} They are on ${nodesText(onNode.size, onNode.size)}.`;
  return `${sent} Each node has ${least === most ? least : `${least} to ${most}`} of them.`;
}

/** "3 of 5 nodes", "all 5 nodes", "both nodes", "the node" */
function nodesText(count: number, all: number): string {
  if (count < all) return `${count} of ${plural(all, "node")}`;
  if (all === 1) return "the node";
  return all === 2 ? "both nodes" : `all ${all} nodes`;
}

function describeFault(fault: Fault, nodes: readonly string[]): string {
  const { hits, effect, detail } = fault;
  if (hits === "messages") return effect;
  if (hits === "nodes") return `${listed(fault.nodes)} ${is(fault.nodes)} ${effect}`;
  const cuts = cutsOf([fault]);
  const deaf = [...cuts].filter(([, sources]) => sources.size > 0).map(([receiver]) => receiver);
  const [smallest = [], largest, ...others] = groupsOf(nodes, cuts).toSorted(
    (one, other) => one.length - other.length,
  );
  if (largest === undefined) {
    const most = Math.max(...[...cuts.values()].map(({ size }) => size));
    return `${deaf.length} nodes are each cut off from up to ${most} others (${detail})`;
  }
  if (others.length === 0 && deaf.length === nodes.length) {
    const rest = largest.length === 1 ? largest[0] : `the other ${largest.length}`;
    return `${listed(smallest)} ${is(smallest)} partitioned from ${rest}`;
  }
  return `${listed(deaf)} cannot receive from some of the other nodes (${detail})`;
}

function is(nodes: readonly string[]): string {
  return nodes.length === 1 ? "is" : "are";
}

/** Number of recent messages listed in a node's details. */
const LAST_MESSAGES = 6;

/** Describes a node at `atMs`. Returns a title, then lines for its values, missing values and recent messages. */
export function describeNode(run: Run, node: string, atMs: number): readonly string[] {
  const { record, messages } = run;
  const held = new Set(heldBy(run, node, atMs));
  const sent = record.values.texts.filter(
    (_, index) => itemAt(record.values.broadcastMs, index) <= atMs,
  );
  const lacked = sent.filter((text) => !held.has(text));
  const last = messages
    .filter(({ src, dest, kind, sendMs, end, endMs }) => {
      if (SETUP_KINDS.includes(kind.id)) return false;
      return src === node ? sendMs <= atMs : dest === node && end === "recv" && endMs <= atMs;
    })
    .map((message) => ({ message, timeMs: message.src === node ? message.sendMs : message.endMs }))
    .toSorted((one, other) => one.timeMs - other.timeMs)
    .slice(-LAST_MESSAGES);
  return [
    `${node} at ${timeText(atMs)}`,
    ...(record.values.texts.length > 0
      ? [`has ${valuesText([...held])}`, `missing ${valuesText(lacked)}`]
      : []),
    ...last.map(({ message, timeMs }) => {
      const { src, dest, end, endMs } = message;
      const way = src === node ? `→ ${dest}` : `← ${src}`;
      const isDropped = end === "drop" && endMs <= atMs;
      return `${timeText(timeMs)}  ${way}  ${labelOf(message)}${isDropped ? " ✕ dropped" : ""}`;
    }),
  ];
}

/** Formats values as ranges: "0–4, 7". */
function valuesText(jsons: readonly string[]): string {
  return ranges(jsons.map((json) => fromJson(JSON.parse(json)))) || "nothing";
}

/** Returns a title, such as "n1 → n2: push, sent at 100 ms, received at 200 ms", followed by the body. */
export function describeMessage(message: Message): readonly string[] {
  const { src, dest, type, body } = message;
  const text = body ?? "The body was not recorded because it exceeds 1,000 characters.";
  // Truncate very long bodies.
  const shown = short(text, 20_000);
  return [`${src} → ${dest}: ${short(type) || "a message"}, ${timesOf(message)}`, shown];
}

/** "sent at 100 ms, received at 200 ms" */
export function timesOf({ sendMs, end, endMs }: Message): string {
  const sent = `sent at ${timeText(sendMs)}`;
  if (end === undefined) return `${sent}, never received`;
  return `${sent}, ${end === "drop" ? "dropped" : "received"} at ${timeText(endMs)}`;
}

/** Larger groups of nodes are counted instead of listed. */
const NAMED_AT_MOST = 8;

/** Describes how far a value got: all nodes, or else which ones missed it and, if the journal shows it, why. */
export function describeWay(run: Run, value: Value): string {
  const { nodes } = run;
  const name = `value ${short(`${value}`)}`;
  const { broadcastMs, moments } = spreadOf(run, value);
  if (broadcastMs === undefined) return `No client broadcast ${name}.`;
  if (moments.length === 0) return `No node received ${name}.`;
  const holders = holdersOf(run, value);
  if (holders.size === nodes.length) {
    const elapsed = timeText(spreadMs(run, value) ?? 0);
    return sentence(`${name} reached ${nodesText(nodes.length, nodes.length)} in ${elapsed}.`);
  }
  const named = (some: readonly string[]): string =>
    some.length > NAMED_AT_MOST ? `${some.length} of ${nodes.length} nodes` : listed(some);
  const hadIt = nodes.filter((node) => moments.some((moment) => moment.node === node));
  const killed = hadIt.filter((node) => !holders.has(node));
  const never = nodes.filter((node) => !hadIt.includes(node));
  const loss = `${named(killed)} lost ${name} when killed`;
  if (never.length === 0) return `${loss}.`;
  const why = whyNever(run, value, never);
  if (killed.length > 0) return `${loss}; ${named(never)} never received it${why}.`;
  if (hadIt.length < never.length) return `Only ${named(hadIt)} received ${name}${why}.`;
  return `${named(never)} never received ${name}${why}.`;
}

/** A clause such as ": it was never forwarded" that explains why `nodes` missed a value; empty if the cause is unknown. */
function whyNever(run: Run, value: Value, nodes: readonly string[]): string {
  if (!run.hasJournal || run.missingEvents > 0) return "";
  const dropped = run.messages.filter(
    ({ kind, values, dest, end }) =>
      !kind.isClient && end === "drop" && nodes.includes(dest) && values.includes(value),
  );
  const isKnown = isUnderstood(run);
  if (dropped.length === 0) return isKnown ? ": it was never forwarded" : "";
  const missed = nodes.filter((node) => dropped.some(({ dest }) => dest === node));
  const subject = dropped.length === 1 ? "the message" : `the ${dropped.length} messages`;
  const verb = dropped.length === 1 ? "was" : "were";
  const retries = isKnown ? ", and the value was not sent again" : "";
  return `: ${subject} to ${listed(missed)} ${verb} dropped${retries}`;
}

/**
 * True if the values in every server message are known. They are not if a body was omitted, or if some kind never
 * appears to carry values, since it may use a key that `valuesIn` does not recognise.
 */
function isUnderstood({ messages }: Run): boolean {
  const between = messages.filter(({ kind }) => !kind.isClient);
  const carrying = new Set(
    between.filter(({ values }) => values.length > 0).map(({ kind }) => kind),
  );
  return between.every(({ body, kind }) => body !== undefined && carrying.has(kind));
}

/** Explains which parts of the run are missing from the report, and why. */
export function noticesOf(run: Run): readonly string[] {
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
  const omittedBodies = messages.filter(({ body }) => body === undefined).length;
  if (omittedBodies > 0) {
    const notice = `Bodies over 1,000 characters were not recorded (${plural(omittedBodies, "message")}).`;
    const caveat = "The values in them are unknown, except for those returned by reads.";
    notices.push(hasValues ? `${notice} ${caveat}` : notice);
  }
  if (record.shown.isCutOff) {
    const observations = plural(record.shown.value.length, "observation");
    notices.push(
      `The time at which a node's reads first returned a value is recorded for only the first ${observations}.`,
    );
  }
  return notices;
}
