/** Why a value went wrong in a run, from the messages alone. */

import { isObject } from "../../node/json.ts";
import { isClient } from "../../node/message.ts";
import { isServer } from "../../node/services.ts";
import { type Json } from "../history/edn.ts";
import { type NetworkEventType, type Packet, type PacketContent } from "../run/network.ts";
import { excerpt, formatList, formatTimes } from "../history/text.ts";
import { ADD_OPERATIONS } from "../workloads/index.ts";
import { type Failure } from "./set-failure.ts";

export interface NetworkEvent extends Packet {
  readonly type: NetworkEventType;
  readonly timeMs: number;
}

type Events = readonly NetworkEvent[];

/**
 * Empty if the messages do not tell. Values that were broadcast must be so large that they can be no
 * counters in messages.
 */
export function causeOf(events: Events, failure: Failure): string {
  const { kind, value } = failure;
  if (kind === "phantom" || kind === "repeated") return causeOfRead(events, failure);
  const told = events.find(
    ({ type, src, content }) => type === "recv" && isClient(src) && carries(content, value),
  );
  const { node = told?.dest ?? "" } = failure;
  const silence = silenceOf(events, node) || silenceOf(events, told?.dest ?? "");
  return silence || !told || value === undefined ? silence : causeOfLoss(events, node, value, told);
}

/** What a node did last, if it did not answer its last read. */
function silenceOf(events: Events, node: string): string {
  const life = lifeOf(events, node);
  const sent = life.filter(({ type, src }) => type === "send" && src === node);
  // Each client of a try asks once.
  const unanswered = receivedBy(node, life).filter(
    ({ src }) => isClient(src) && !sent.some(({ dest }) => dest === src),
  );
  const [first] = unanswered;
  const last = sent.at(-1);
  if (!unanswered.some(({ content }) => content["type"] === "read") || !first || !last) return "";
  return (
    `${node} sent nothing after its ${last.content["type"]} to ${nameOf(last.dest)}. ` +
    `It never replied to a client's ${first.content["type"]}.`
  );
}

/** Where a value came from that a read shows twice, or though nobody had broadcast it. */
function causeOfRead(events: Events, { kind, value }: Failure): string {
  const least = kind === "repeated" ? 2 : 1;
  const index = events.findIndex(
    ({ content }) => shownIn(content).filter((item) => item === value).length >= least,
  );
  const node = events[index]?.src ?? "";
  const [first, second] = receivedBy(node, lifeOf(events.slice(0, index), node)).filter(
    ({ src, content }) =>
      (!isClient(src) || ADD_OPERATIONS.has(`${content["type"]}`)) && carries(content, value),
  );
  const it = `${node} returned ${JSON.stringify(value)}`;
  if (first === undefined) return `${it}, but received no message that contains it.`;
  const source = nameOf(first.src);
  const message = excerpt(first.body);
  if (kind === "phantom") return `${it} after receiving this from ${source}:\n    ${message}`;
  if (second === undefined) return `${it} twice, but received it only once, from ${source}.`;
  const other = nameOf(second.src);
  const sources = source === other ? `twice from ${source}` : `from ${source} and from ${other}`;
  const apartMs = Number((second.timeMs - first.timeMs).toPrecision(2));
  return `${node} received ${JSON.stringify(value)} ${sources}, ${apartMs} ms apart.`;
}

/** Why a node does not show a value in the end that a client told this or another node. */
function causeOfLoss(events: Events, node: string, value: Json, told: NetworkEvent): string {
  const shown = JSON.stringify(value);
  // What came after the last read does not count.
  const end = events.findLastIndex(isReceived(node, "read"));
  const heard = events.slice(0, end);
  const carriers = heard.filter(({ dest, content }) => isServer(dest) && carries(content, value));
  const toNode = carriers.filter(({ dest }) => dest === node);
  const got = receivedBy(node, toNode);
  const life = lifeOf(heard, node);
  const kept = got.find((event) => life.includes(event));
  if (kept !== undefined) {
    const lists = events.flatMap(({ type, src, content }) =>
      type === "send" && src === node && content["type"] === "read_ok" ? [shownIn(content)] : [],
    );
    const before = lists.some((list) => list.includes(value)) ? " (an earlier read had it)" : "";
    const last = excerpt(JSON.stringify(lists.at(-1)));
    return `${node} received ${shown} from ${nameOf(kept.src)}, but its final read returned ${last}${before}.`;
  }
  const [forgotten] = got;
  if (forgotten !== undefined) {
    return `${node} received ${shown} from ${nameOf(forgotten.src)}, lost it when it was killed, and never received it again.`;
  }
  const teller = told.dest;
  const later = lifeOf(heard, teller);
  if (later.includes(told) && !later.some(({ src, dest }) => src === teller && !isClient(dest))) {
    return heard.filter(isReceived(teller, "init")).length > 1
      ? `${teller} was killed, received no topology after restarting, and sent nothing to its peers.`
      : `${teller} received ${shown} from a client and never forwarded it.`;
  }
  const sent = toNode.filter(({ type }) => type === "send");
  if (sent.length === 0) {
    const others = carriers.flatMap(({ src, dest }) => (isServer(src) ? dest : []));
    const names = formatList([...new Set(others)]);
    // A protocol that writes values in some other way seems to tell nobody.
    return names && `${shown} was sent to ${names}, but never to ${node}.`;
  }
  if (toNode.length < 2 * sent.length) return "";
  const senders = formatList([...new Set(sent.map(({ src }) => src))]);
  const those = sent.length === 1 ? "That message was" : "All of those messages were";
  return `${senders} sent ${shown} to ${node} ${formatTimes(sent.length)}. ${those} dropped, with no further retry.`;
}

function receivedBy(node: string, events: Events): Events {
  return events.filter(({ type, dest }) => type === "recv" && dest === node);
}

function isReceived(node: string, name: string): (event: NetworkEvent) => boolean {
  return ({ type, dest, content }) => type === "recv" && dest === node && content["type"] === name;
}

/** What happened since a node was last started. */
function lifeOf(events: Events, node: string): Events {
  return events.slice(events.findLastIndex(isReceived(node, "init")));
}

function nameOf(name: string): string {
  return isClient(name) ? "a client" : name;
}

/** The values in an answer to a read. */
function shownIn({ type, messages, value }: PacketContent): readonly unknown[] {
  const list = type === "read_ok" ? (messages ?? value) : undefined;
  return Array.isArray(list) ? list : [];
}

/** Values may be keys as well: `{"5": true}`. */
function carries(content: unknown, value: Json | undefined): boolean {
  if (Array.isArray(content)) return content.some((item) => carries(item, value));
  if (!isObject(content)) return content === value || content === `${value}`;
  return Object.entries(content).some(([key, item]) => key === `${value}` || carries(item, value));
}
