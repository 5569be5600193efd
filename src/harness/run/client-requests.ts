/** Decides which of a client's requests a message answers. */

import { isClient } from "../../node/message.ts";
import { type Packet } from "./network.ts";
import { withExactNumbers } from "./wire.ts";

/**
 * The `msg_id` that a message to a client answers, whichever node sent it and however late. It must
 * be written as an integer: as in Maelstrom, 1.0 answers nothing.
 */
export function answeredId({ body, content }: Packet): number | undefined {
  const id = withExactNumbers(content, body)["in_reply_to"];
  return typeof id === "number" ? id : undefined;
}

/** The clients' unanswered requests, each with a value. Messages must be passed in send order. */
export class OpenRequests<Value> {
  readonly #values = new Map<string, Value>();
  readonly #latest = new Map<string, { readonly dest: string; readonly id: number }>();

  get size(): number {
    return this.#values.size;
  }

  /**
   * Returns false unless the message is a client's own request. A node may forward one under the
   * client's name, but the client itself writes to only one node, with increasing IDs.
   */
  open({ src, dest, content }: Packet, value: Value): boolean {
    const id = content["msg_id"];
    if (!isClient(src) || typeof id !== "number") return false;
    const latest = this.#latest.get(src);
    if (latest !== undefined && (dest !== latest.dest || id <= latest.id)) return false;
    this.#latest.set(src, { dest, id });
    this.#values.set(`${src} ${id}`, value);
    return true;
  }

  /** If the message is the first reply to a client's request, returns that request's value. */
  close(reply: Packet): Value | undefined {
    if (!isClient(reply.dest)) return undefined;
    const key = `${reply.dest} ${answeredId(reply)}`;
    const value = this.#values.get(key);
    this.#values.delete(key);
    return value;
  }
}
