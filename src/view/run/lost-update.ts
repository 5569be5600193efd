/** Finds the messages that show how a lost update happened. */

import { type Body } from "./carried-values.ts";
import { type Message } from "./messages.ts";

/**
 * `writeId` identifies a write request to a key-value service. That write overwrote a value that
 * the writing node had not read. Returns these three requests and their replies, in send order:
 *
 * - the writing node's last read of the key;
 * - the write or cas whose value was overwritten;
 * - the write itself.
 */
export function lostUpdateMessages(
  messages: readonly Message[],
  writeId: number,
): readonly Message[] {
  const write = messages.find(({ id }) => id === writeId);
  if (write === undefined) return [];
  const key = requestKey(write);
  /**
   * Finds the last reply that the service sent before it received the write. Only exchanges that
   * concern the same key and satisfy `predicate` count.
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

/** The key of a request to a service, as JSON text; undefined if the body was not recorded. */
function requestKey({ body }: Message): string | undefined {
  if (body === undefined) return undefined;
  const { key = null }: Body = JSON.parse(body);
  return JSON.stringify(key);
}
