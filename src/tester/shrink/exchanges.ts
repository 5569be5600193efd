/** Reconstructs each node's requests to its peers and to the services from a run's network events. */

import { isClient } from "../../node/message.ts";
import { type NetworkEventType, type Packet, type PacketContent } from "../run/network.ts";

export interface NetworkEvent extends Packet {
  readonly type: NetworkEventType;
  readonly timeMs: number;
}

/** A message that is not a reply, and what became of it. */
export interface Exchange {
  readonly request: NetworkEvent;
  /** The position of its delivery among the events. Undefined if it was not delivered. */
  deliveryIndex?: number;
  isDropped?: boolean;
  reply?: PacketContent;
  /** For a client's request: the messages that the node sent while handling it. */
  readonly caused: Exchange[];
}

/** A message that is sent this long after a node's last input comes from a timer. */
const REACTION_MS = 50;

/** Returns the exchanges in the order in which their requests were sent. */
export function findExchanges(events: readonly NetworkEvent[]): readonly Exchange[] {
  const byPacketId = new Map<number, Exchange>();
  const byMessageId = new Map<string, Exchange>();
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
    } else {
      if (exchange !== undefined) exchange.deliveryIndex ??= index;
      if (exchange !== undefined && isClient(src)) getActivity(dest).requested(exchange, timeMs);
      else if (exchange !== undefined) getActivity(dest).receivedFromPeer(timeMs);
      else getActivity(dest).received(answered && origins.get(answered), timeMs);
    }
  }
  return [...byPacketId.values()];
}

/**
 * Attributes a node's messages to client requests. The journal has no causal links, so with several
 * requests pending, this assumes that the node reacts to its inputs in order.
 */
class NodeActivity {
  /** Client requests that the node has not replied to, oldest first. */
  #pending: Exchange[] = [];
  /** For each input of the latest batch, the client request that it belongs to. */
  #inputs: Exchange[] = [];
  #sendsSinceInput = 0;
  #lastInputMs = -Infinity;
  /** True if the latest batch includes a peer's request, which any message may be a reaction to. */
  #hasPeerInput = false;

  requested(request: Exchange, timeMs: number): void {
    this.#pending.push(request);
    this.received(request, timeMs);
  }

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

  attributeSend(timeMs: number): Exchange | undefined {
    const isReaction = timeMs - this.#lastInputMs <= REACTION_MS;
    const inputs = isReaction ? this.#inputs : [];
    const open = this.#inputs.filter((input) => this.#pending.includes(input));
    const turn = this.#sendsSinceInput++;
    if (isReaction && this.#hasPeerInput) return open[turn];
    // With nothing pending, the node is finishing a request that it has already acknowledged.
    return open[turn] ?? open.at(-1) ?? this.#pending[0] ?? inputs[turn] ?? inputs.at(-1);
  }
}
