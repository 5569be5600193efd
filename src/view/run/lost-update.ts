/** Finds the messages behind a lost update that the verdict reports. */

import { type Body } from "./carried-values.ts";
import { type Message } from "./messages.ts";

/**
 * Given the ID of a write to a service that replaced a value its node had not seen, returns that node's last read of
 * the key, the write or cas that was replaced, and the write itself, each with its reply. They are in send order.
 */
export function lostUpdateMessages(
  messages: readonly Message[],
  writeId: number,
): readonly Message[] {
  const write = messages.find(({ id }) => id === writeId);
  if (write === undefined) return [];
  const key = requestKey(write);
  /** The service's last reply before the write, to a request for the same key that passes `predicate`. */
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
