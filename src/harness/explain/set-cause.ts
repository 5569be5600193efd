/**
 * Explains a failure of a set workload (broadcast or g-set) by tracing the affected value through
 * the run's messages. It applies only to workloads that declare `adds`.
 */

import { isObject } from "../../node/json.ts";
import { isClient } from "../../node/message.ts";
import { isServer, isService } from "../../node/services.ts";
import { type Json } from "../history/edn.ts";
import { excerpt, formatDuration, formatList } from "../history/text.ts";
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
 * If a node has been silent since it received a read, describes the last message that the node
 * sent. Otherwise returns an empty string.
 */
function explainSilence(events: Events, node: string): string {
  const incarnation = sinceLastStart(events, node);
  const sent = incarnation.filter(({ type, src }) => type === "send" && src === node);
  const answered = new Set(sent.map(({ dest, content }) => `${dest} ${content["in_reply_to"]}`));
  const unanswered = receivedBy(node, incarnation).filter(
    ({ src, content }) => isClient(src) && !answered.has(`${src} ${content["msg_id"]}`),
  );
  const [first] = unanswered;
  const last = sent.at(-1);
  const read = unanswered.findLast(({ content }) => content["type"] === "read");
  if (!read || !first || !last || events.indexOf(last) > events.indexOf(read)) return "";
  return (
    `${node} sent nothing after its ${excerpt(`${last.content["type"]}`)} to ${describeEndpoint(last.dest)}. ` +
    `When the run ended, it had not replied to a client's ${first.content["type"]}.`
  );
}

/**
 * Explains where a node got a value that it wrongly returned. The value either occurs twice in one
 * read ("repeated"), or was never added ("phantom"). The subject is the first such reply,
 * which may have gone to a peer long before the read at fault.
 */
function explainBadRead(events: Events, { type, value }: Failure, display: Display): string {
  const occurrences = type === "repeated" ? 2 : 1;
  const index = events.findIndex(
    ({ src, content }) =>
      !isService(src) && valuesRead(content).filter((item) => item === value).length >= occurrences,
  );
  const { src: node, dest = "" } = events[index] ?? {};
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
  const returned = `${node} returned value ${shown} to ${describeEndpoint(dest)}`;
  if (first === undefined)
    return `${returned} before it had received any message from a peer that contains it.`;
  const source = describeEndpoint(first.src);
  if (type === "phantom") {
    return `${returned} after receiving this from ${source}:\n    ${excerpt(first.body)}`;
  }
  if (second === undefined)
    return `${returned} twice in one reply, when it had received only one message that contains it, from ${source}.`;
  const other = describeEndpoint(second.src);
  const sources = source === other ? `twice from ${source}` : `from ${source} and from ${other}`;
  return `${node} received value ${shown} ${sources}, ${formatDuration(second.timeMs - first.timeMs)} apart.`;
}

interface Loss {
  /** The node whose final read lacks the value. */
  readonly node: string;
  readonly value: Json;
  /** The delivery of the client's request to add the value. The receiver need not be `node`. */
  readonly add: NetworkEvent;
}

/**
 * Messages after the final read are irrelevant, and the run ends soon after it. Every statement is
 * therefore limited to the time before that read: a retry may still have been pending.
 */
function explainLoss(events: Events, { node, value, add }: Loss, display: Display): string {
  const shown = excerpt(JSON.stringify(display(value)));
  // Nodes may also send reads to each other.
  const finalRead = events.filter(({ src }) => isClient(src)).findLast(isDelivery(node, "read"));
  if (finalRead === undefined) return "";
  const before = events.slice(0, events.indexOf(finalRead));
  const carriers = before.filter(({ dest, content }) => isServer(dest) && carries(content, value));
  const toNode = carriers.filter(({ dest }) => dest === node);
  const delivered = receivedBy(node, toNode);
  const incarnation = sinceLastStart(before, node);
  const recent = new Set(incarnation);
  const ignored = delivered.find((event) => recent.has(event));
  if (ignored !== undefined) {
    const isReadReply = ({ type, src, content }: NetworkEvent): boolean =>
      type === "send" && src === node && content["type"] === "read_ok";
    const hasValue = ({ content }: NetworkEvent): boolean => valuesRead(content).includes(value);
    const reply = events.filter(isReadReply).find((event) => isReplyTo(finalRead, event));
    // The value may have vanished from an earlier read and then come back.
    if (reply === undefined || hasValue(reply)) return "";
    const earlier = before.filter(isReadReply).some(hasValue) ? " (an earlier read had it)" : "";
    const returned = excerpt(JSON.stringify(valuesRead(reply.content).map(display)));
    return `${node} received value ${shown} from ${describeEndpoint(ignored.src)}, but its final read returned ${returned}${earlier}.`;
  }
  const [forgotten] = delivered;
  if (forgotten !== undefined) {
    // If no message between nodes visibly contains the value, the protocol might be encoding its
    // values. A peer could then have resent the value in a form that `carries` does not recognise.
    const mayBeEncoded =
      !carriers.some(({ src }) => !isClient(src)) &&
      receivedBy(node, incarnation).some(({ src }) => !isClient(src));
    if (mayBeEncoded) return "";
    return (
      `${node} received value ${shown} from ${describeEndpoint(forgotten.src)} and was then killed. ` +
      "Between its restart and its final read, it received no message that contains the value."
    );
  }
  const origin = add.dest;
  const atOrigin = sinceLastStart(before, origin);
  if (
    atOrigin.includes(add) &&
    !atOrigin.some(({ src, dest }) => src === origin && !isClient(dest))
  ) {
    const lacksTopology =
      before.some(isDelivery(origin, "topology")) && !atOrigin.some(isDelivery(origin, "topology"));
    const silence = `sent nothing to its peers before ${node}'s final read`;
    return lacksTopology
      ? `${origin} was killed, received no topology after restarting, and ${silence}.`
      : `${origin} received value ${shown} from a client, but ${silence}, ${formatDuration(finalRead.timeMs - add.timeMs)} later.`;
  }
  const sent = toNode.filter(({ type }) => type === "send");
  if (sent.length === 0) {
    const relayed = carriers.filter(({ src }) => isServer(src));
    // No message between nodes visibly contains the value. That does not prove that the value was
    // never sent, because the protocol might be encoding its values, for example as ranges.
    if (relayed.length === 0) return "";
    const receivers = formatList([...new Set(relayed.map(({ dest }) => dest))]);
    return `${listSenders(relayed)} sent value ${shown} to ${receivers}, but no message to ${node} contained it before ${node}'s final read.`;
  }
  const dropped = new Set(toNode.filter(({ type }) => type === "drop").map(({ id }) => id));
  const isInFlight = !sent.every(({ id }) => dropped.has(id));
  if (isInFlight) return "";
  return describeAttempts(sent, `value ${shown} to ${node}`, finalRead);
}

function listSenders(events: Events): string {
  return formatList([...new Set(events.map(({ src }) => src))]);
}

/** Describes attempts that were all dropped. `what` names the value and its destination. */
function describeAttempts(attempts: Events, what: string, finalRead: NetworkEvent): string {
  const senders = listSenders(attempts);
  const times = attempts.map(({ timeMs }) => timeMs);
  const silenceMs = finalRead.timeMs - (times.at(-1) ?? 0);
  const lead = `${formatDuration(silenceMs)} before ${finalRead.dest}'s final read`;
  if (attempts.length === 1)
    return `${senders} sent ${what} once, ${lead}. That message was dropped.`;
  const count = `${senders} made ${attempts.length} attempts to send ${what}`;
  const fate = `All were dropped, and the last was ${lead}.`;
  const hasOneSender = attempts.every(({ src }) => src === attempts[0]?.src);
  const backoff = hasOneSender ? findBackoff(times) : undefined;
  if (backoff === undefined) return `${count}. ${fate}`;
  const { firstGapMs, lastGapMs, factor } = backoff;
  const growth = Math.abs(factor - 2) < 0.1 ? "doubled" : "grew";
  const gaps = `at intervals that ${growth} from ${formatDuration(firstGapMs)} to ${formatDuration(lastGapMs)}`;
  // If the next attempt was overdue, the node may have given up, and a cap would not help.
  const advice =
    lastGapMs * factor > silenceMs
      ? " At that rate, the next attempt would come after the read. Consider a cap on the backoff."
      : "";
  return `${count}, ${gaps}. ${fate}${advice}`;
}

interface Backoff {
  readonly firstGapMs: number;
  readonly lastGapMs: number;
  /** The average ratio of a gap to the previous one. */
  readonly factor: number;
}

/** Fewer growing gaps than this, or gaps that grow by a smaller factor, could be jitter. */
const MIN_BACKOFF_GAPS = 3;
const MIN_BACKOFF_FACTOR = 1.1;

/** Returns undefined unless every gap between the times is clearly longer than the previous one. */
function findBackoff(timesMs: readonly number[]): Backoff | undefined {
  const gaps = timesMs.slice(1).map((timeMs, index) => timeMs - (timesMs[index] ?? 0));
  const [firstGapMs = 0] = gaps;
  const lastGapMs = gaps.at(-1) ?? 0;
  const isGrowing = gaps.every((gap, index) => gap > (gaps[index - 1] ?? 0) * MIN_BACKOFF_FACTOR);
  if (gaps.length < MIN_BACKOFF_GAPS || !isGrowing) return undefined;
  return { firstGapMs, lastGapMs, factor: (lastGapMs / firstGapMs) ** (1 / (gaps.length - 1)) };
}

function receivedBy(node: string, events: Events): Events {
  return events.filter(({ type, dest }) => type === "recv" && dest === node);
}

function isDelivery(node: string, messageType: string): (event: NetworkEvent) => boolean {
  return ({ type, dest, content }) =>
    type === "recv" && dest === node && content["type"] === messageType;
}

function isReplyTo(request: NetworkEvent, { dest, content }: NetworkEvent): boolean {
  return dest === request.src && content["in_reply_to"] === request.content["msg_id"];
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
export function carries(content: unknown, value: Json | undefined): boolean {
  if (Array.isArray(content)) return content.some((item) => carries(item, value));
  if (!isObject(content)) return content === value || content === `${value}`;
  return Object.entries(content).some(([key, item]) => key === `${value}` || carries(item, value));
}
