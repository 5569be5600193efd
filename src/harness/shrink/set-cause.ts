/**
 * Explains a failure of a set workload (broadcast or g-set) by tracing the affected value through
 * the run's messages. It applies only to workloads that declare `adds`.
 */

import { isObject } from "../../node/json.ts";
import { isClient } from "../../node/message.ts";
import { isServer } from "../../node/services.ts";
import { type Json } from "../history/edn.ts";
import { excerpt, formatList } from "../history/text.ts";
import { type PacketContent } from "../run/network.ts";
import { ADD_OPERATIONS } from "../workloads/index.ts";
import { type NetworkEvent } from "../run/recording.ts";
import { type Failure } from "../workloads/failure.ts";

type Events = readonly NetworkEvent[];

/**
 * Maps a value in the messages to the value that the explanation shows. The two differ if the
 * messages come from a rerun in which small values were replaced with large ones.
 */
type Display = (value: unknown) => unknown;

/**
 * Describes the cause of a failure, or returns an empty string if the messages do not prove a
 * cause. The value is found by searching every field of the messages. A numeric value must
 * therefore be large, so that it is not confused with an ID or a counter.
 */
export function setCause(
  events: Events,
  failure: Failure,
  display: Display = (value) => value,
): string {
  const { kind, value } = failure;
  // In a set workload, a safety failure means that a read returned a phantom or duplicated value.
  if (kind === "safety") return explainBadRead(events, failure, display);
  const add = events.find(
    ({ type, src, content }) => type === "recv" && isClient(src) && carries(content, value),
  );
  const { node = add?.dest ?? "" } = failure;
  if (kind === "crash") return "";
  const silence = explainSilence(events, node) || explainSilence(events, add?.dest ?? "");
  if (silence !== "" || add === undefined || value === undefined) return silence;
  return explainLoss(events, { node, value, add }, display);
}

/**
 * If a node left a read unanswered, describes the last message that the node sent. Otherwise
 * returns an empty string.
 */
function explainSilence(events: Events, node: string): string {
  const incarnation = sinceLastStart(events, node);
  const sent = incarnation.filter(({ type, src }) => type === "send" && src === node);
  const unanswered = receivedBy(node, incarnation).filter(
    ({ src, content: { msg_id: id } }) =>
      isClient(src) &&
      !sent.some(({ dest, content }) => dest === src && content["in_reply_to"] === id),
  );
  const [first] = unanswered;
  const last = sent.at(-1);
  if (!unanswered.some(({ content }) => content["type"] === "read") || !first || !last) return "";
  return (
    `${node} sent nothing after its ${excerpt(`${last.content["type"]}`)} to ${describeEndpoint(last.dest)}. ` +
    `It never replied to a client's ${first.content["type"]}.`
  );
}

/**
 * Explains where a node got a value that it wrongly returned. The value either occurs twice in one
 * read ("repeated"), or was never added ("phantom").
 */
function explainBadRead(events: Events, { type, value }: Failure, display: Display): string {
  const occurrences = type === "repeated" ? 2 : 1;
  const index = events.findIndex(
    ({ content }) => valuesRead(content).filter((item) => item === value).length >= occurrences,
  );
  const node = events[index]?.src;
  if (node === undefined) return "";
  const earlier = events.slice(0, index);
  const [first, second] = receivedBy(node, sinceLastStart(earlier, node)).filter(
    ({ src, content }) =>
      (!isClient(src) || ADD_OPERATIONS.has(`${content["type"]}`)) && carries(content, value),
  );
  // A restarted node may have recovered the value from its disk. The messages since the restart
  // therefore prove nothing unless they account for every copy of the value in the read.
  if (hasRestarted(earlier, node) && (occurrences === 2 ? second : first) === undefined) return "";
  const shown = excerpt(JSON.stringify(display(value)));
  const returned = `${node} returned value ${shown}`;
  if (first === undefined) return `${returned}, but received no message that contains it.`;
  const source = describeEndpoint(first.src);
  if (type === "phantom") {
    return `${returned} after receiving this from ${source}:\n    ${excerpt(first.body)}`;
  }
  if (second === undefined) return `${returned} twice, but received it only once, from ${source}.`;
  const other = describeEndpoint(second.src);
  const sources = source === other ? `twice from ${source}` : `from ${source} and from ${other}`;
  const apartMs = Number((second.timeMs - first.timeMs).toPrecision(2));
  return `${node} received value ${shown} ${sources}, ${apartMs} ms apart.`;
}

interface Loss {
  /** The node whose final read lacks the value. */
  readonly node: string;
  readonly value: Json;
  /** The delivery of the client's request to add the value. The receiver need not be `node`. */
  readonly add: NetworkEvent;
}

function explainLoss(events: Events, { node, value, add }: Loss, display: Display): string {
  const shown = excerpt(JSON.stringify(display(value)));
  // Messages that arrived after the final read are irrelevant.
  const before = events.slice(0, events.findLastIndex(isDelivery(node, "read")));
  const carriers = before.filter(({ dest, content }) => isServer(dest) && carries(content, value));
  const toNode = carriers.filter(({ dest }) => dest === node);
  const delivered = receivedBy(node, toNode);
  const incarnation = sinceLastStart(before, node);
  const ignored = delivered.find((event) => incarnation.includes(event));
  if (ignored !== undefined) {
    const reads = events.flatMap(({ type, src, content }) =>
      type === "send" && src === node && content["type"] === "read_ok" ? [valuesRead(content)] : [],
    );
    const earlier = reads.some((read) => read.includes(value)) ? " (an earlier read had it)" : "";
    const last = excerpt(JSON.stringify(reads.at(-1)?.map(display) ?? []));
    return `${node} received value ${shown} from ${describeEndpoint(ignored.src)}, but its final read returned ${last}${earlier}.`;
  }
  const [forgotten] = delivered;
  if (forgotten !== undefined) {
    const lost = `${node} received value ${shown} from ${describeEndpoint(forgotten.src)}, was then killed and lost the value`;
    // If no message between nodes visibly contains the value, the protocol might be encoding its
    // values. A peer could then have resent the value in a form that `carries` does not recognise.
    const mayBeEncoded =
      !carriers.some(({ src }) => !isClient(src)) &&
      receivedBy(node, incarnation).some(({ src }) => !isClient(src));
    return mayBeEncoded ? "" : `${lost}, and never received it again.`;
  }
  const origin = add.dest;
  const atOrigin = sinceLastStart(before, origin);
  if (
    atOrigin.includes(add) &&
    !atOrigin.some(({ src, dest }) => src === origin && !isClient(dest))
  ) {
    const lacksTopology =
      before.some(isDelivery(origin, "topology")) && !atOrigin.some(isDelivery(origin, "topology"));
    return lacksTopology
      ? `${origin} was killed, received no topology after restarting, and sent nothing to its peers.`
      : `${origin} received value ${shown} from a client and never forwarded it.`;
  }
  const sent = toNode.filter(({ type }) => type === "send");
  if (sent.length === 0) {
    const receivers = carriers.flatMap(({ src, dest }) => (isServer(src) ? dest : []));
    // No message between nodes visibly contains the value. That does not prove that the value was
    // never sent, because the protocol might be encoding its values, for example as ranges.
    if (receivers.length === 0) return "";
    return `Value ${shown} was sent to ${formatList([...new Set(receivers)])}, but never to ${node}.`;
  }
  const isInFlight = !sent.every(({ id }) =>
    toNode.some((event) => event.type === "drop" && event.id === id),
  );
  if (isInFlight) return "";
  const senders = formatList([...new Set(sent.map(({ src }) => src))]);
  const attempts =
    sent.length === 1 ? "once. That message was" : `in ${sent.length} messages. All of them were`;
  return `${senders} sent value ${shown} to ${node} ${attempts} dropped and never resent.`;
}

function receivedBy(node: string, events: Events): Events {
  return events.filter(({ type, dest }) => type === "recv" && dest === node);
}

function isDelivery(node: string, messageType: string): (event: NetworkEvent) => boolean {
  return ({ type, dest, content }) =>
    type === "recv" && dest === node && content["type"] === messageType;
}

function sinceLastStart(events: Events, node: string): Events {
  return events.slice(events.findLastIndex(isDelivery(node, "init")));
}

function hasRestarted(events: Events, node: string): boolean {
  return events.filter(isDelivery(node, "init")).length > 1;
}

function describeEndpoint(name: string): string {
  return isClient(name) ? "a client" : name;
}

/** The values in a reply to a read. Empty for any other message. */
function valuesRead({ type, messages, value }: PacketContent): readonly unknown[] {
  const list = type === "read_ok" ? (messages ?? value) : undefined;
  return Array.isArray(list) ? list : [];
}

/** True if the value appears anywhere in `content`, even as an object key, as in `{"5": true}`. */
function carries(content: unknown, value: Json | undefined): boolean {
  if (Array.isArray(content)) return content.some((item) => carries(item, value));
  if (!isObject(content)) return content === value || content === `${value}`;
  return Object.entries(content).some(([key, item]) => key === `${value}` || carries(item, value));
}
