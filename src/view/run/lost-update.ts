/** Finds the messages that show how a lost update happened. */

import { type Body } from "./carried-values.ts";
import { type Message } from "./messages.ts";

/**
 * `writeId` is the ID of a write request that a node sent to a key-value service. The write
 * replaced a value that the node had not read. Returns the following three requests and their
 * replies, in the order in which they were sent:
 *
 * - the node's last read of the key before the write;
 * - the write or cas that stored the replaced value;
 * - the write that `writeId` identifies.
 */
export function lostUpdateMessages(
  messages: readonly Message[],
  writeId: number,
): readonly Message[] {
  const write = messages.find(({ id }) => id === writeId);
  if (write === undefined) return [];
  const key = requestKey(write);
  /**
   * Finds the last reply that the service sent before it received the write. A reply counts only if
   * its request has the same key as the write, and the request and reply satisfy `predicate`.
   */
  const lastReply = (
    predicate: (request: Message, reply: Message) => boolean,
  ): Message | undefined =>
    messages.findLast((reply) => {
      const request = messages[reply.request];
      if (reply.src !== write.dest || reply.sendIndex > write.endIndex) return false;
      return request !== undefined && predicate(request, reply) && requestKey(request) === key;
    });
  const read = lastReply(({ src, type }) => src === write.src && type === "read");
  const replaced = lastReply((_, { type }) => type === "write_ok" || type === "cas_ok");
  const requests = new Set([read?.request, replaced?.request, write.index]);
  return messages.filter(({ index, request }) => requests.has(index) || requests.has(request));
}

/** The `key` field of a request, as JSON text. Undefined if the request's body was not recorded. */
function requestKey({ body }: Message): string | undefined {
  if (body === undefined) return undefined;
  const { key = null }: Body = JSON.parse(body);
  return JSON.stringify(key);
}
