/**
 * Reconstructs requests and their replies from a run's network events, and works out which client
 * request caused each message that a node sent to a peer or a service.
 */

import { isClient } from "../../node/message.ts";
import { type PacketContent } from "../run/network.ts";
import { type NetworkEvent } from "../run/recording.ts";

/** A request, together with its delivery and its reply. Any message but a reply is a request. */
export interface Exchange {
  readonly request: NetworkEvent;
  /** The index of the event that delivered the request. Undefined if it was not delivered. */
  deliveryIndex?: number;
  isDropped?: boolean;
  reply?: PacketContent;
  isReplyDropped?: boolean;
  /** For a client's request: the messages that the node sent while handling it. */
  readonly caused: Exchange[];
}

/**
 * If a node sends a message more than this long after the node last received one, the send is
 * assumed to come from a timer, and not to be a reaction to the received message.
 */
const REACTION_MS = 50;

/** Returns the exchanges in the order in which their requests were sent. */
export function findExchanges(events: readonly NetworkEvent[]): readonly Exchange[] {
  const byPacketId = new Map<number, Exchange>();
  const byMessageId = new Map<string, Exchange>();
  // Maps a node's request to the client request that caused it.
  const origins = new Map<Exchange, Exchange>();
  const nodes = new Map<string, NodeActivity>();
  const getActivity = (node: string): NodeActivity =>
    nodes.getOrInsertComputed(node, () => new NodeActivity());

  for (const [index, event] of events.entries()) {
    const { type, id, src, dest, content, timeMs } = event;
    const answered = byMessageId.get(JSON.stringify([dest, src, content["in_reply_to"] ?? "none"]));
    const exchange = byPacketId.get(id);
    if (type === "send" && answered !== undefined) {
      answered.reply ??= content;
      getActivity(src).replied(answered);
    } else if (type === "send") {
      const sent: Exchange = { request: event, caused: [] };
      byPacketId.set(id, sent);
      byMessageId.set(JSON.stringify([src, dest, content["msg_id"]]), sent);
      const origin = getActivity(src).attributeSend(timeMs);
      origin?.caused.push(sent);
      if (origin !== undefined) origins.set(sent, origin);
    } else if (type === "drop") {
      if (exchange !== undefined) exchange.isDropped = true;
      else if (answered !== undefined) answered.isReplyDropped = true;
    } else {
      if (exchange !== undefined) exchange.deliveryIndex ??= index;
      if (exchange !== undefined && isClient(src))
        getActivity(dest).receivedFromClient(exchange, timeMs);
      else if (exchange !== undefined) getActivity(dest).receivedFromPeer(timeMs);
      else getActivity(dest).received(answered && origins.get(answered), timeMs);
    }
  }
  return [...byPacketId.values()];
}

export function isErrorReply(
  reply: PacketContent | undefined,
): reply is PacketContent & { readonly type: "error" } {
  return reply?.["type"] === "error";
}

/**
 * Attributes the messages that one node sends to the client requests that caused them. Network
 * events do not record causes, so this is a heuristic.
 *
 * Consecutive messages that the node receives form a batch of inputs. The batch ends when the node
 * sends a request. The node is assumed to react to the inputs in order, so the first message that
 * it sends is attributed to the first input, the second message to the second input, and so on.
 */
class NodeActivity {
  /** Client requests that the node has not replied to, oldest first. */
  #pending: Exchange[] = [];
  /**
   * The client request behind each input of the latest batch. An input is omitted if no client
   * request is known to have caused it.
   */
  #inputs: Exchange[] = [];
  #sendsSinceInput = 0;
  #lastInputMs = -Infinity;
  /**
   * True if the latest batch includes a request from a peer. Any message that the node sends next
   * may then be a reaction to the peer rather than to a client.
   */
  #hasPeerInput = false;

  /** Records that the node received a client's request. */
  receivedFromClient(request: Exchange, timeMs: number): void {
    this.#pending.push(request);
    this.received(request, timeMs);
  }

  /**
   * Records that the node received an input. `origin` is the client request behind that input, if
   * one is known.
   */
  received(origin: Exchange | undefined, timeMs: number): void {
    const hasReacted = this.#sendsSinceInput > 0;
    if (hasReacted) this.#inputs = [];
    if (hasReacted || timeMs - this.#lastInputMs > REACTION_MS) this.#hasPeerInput = false;
    this.#sendsSinceInput = 0;
    this.#lastInputMs = timeMs;
    this.#inputs = this.#inputs.filter((input) => this.#pending.includes(input));
    if (origin !== undefined) this.#inputs.push(origin);
  }

  receivedFromPeer(timeMs: number): void {
    this.received(undefined, timeMs);
    this.#hasPeerInput = true;
  }

  replied(request: Exchange): void {
    this.#pending = this.#pending.filter((other) => other !== request);
  }

  /**
   * Records that the node sent a request. Returns the client request that caused the send, if any.
   */
  attributeSend(timeMs: number): Exchange | undefined {
    const isReaction = timeMs - this.#lastInputMs <= REACTION_MS;
    const inputs = isReaction ? this.#inputs : [];
    const open = this.#inputs.filter((input) => this.#pending.includes(input));
    const sendIndex = this.#sendsSinceInput++;
    if (isReaction && this.#hasPeerInput) return open[sendIndex];
    // If no client request is pending, fall back on `inputs`: the node is presumably still working
    // on a client request to which it has already replied.
    return open[sendIndex] ?? open.at(-1) ?? this.#pending[0] ?? inputs[sendIndex] ?? inputs.at(-1);
  }
}
