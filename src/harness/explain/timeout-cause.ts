/** Explains a timeout by a reply that the client did not accept. */

import { hasTimedOut } from "../history/calls.ts";
import { formatDuration } from "../history/text.ts";
import { isAfterTimeout } from "../journal/calls.ts";
import { withExactNumbers } from "../run/wire.ts";
import { type LinkedRun } from "./operations.ts";

/** The cause rests on a message that was recorded, so the recording need not be complete. */
export function timeoutCause(run: LinkedRun): string | undefined {
  return describeLateReply(run) ?? describeIgnoredReply(run);
}

function describeLateReply({ atFault, failed }: LinkedRun): string | undefined {
  for (const call of atFault.filter(hasTimedOut)) {
    const { request, reply } = failed.get(call) ?? {};
    if (!request || !reply) continue;
    const delay = formatDuration(reply.timeMs - request.timeMs);
    return `${reply.src} replied after ${delay}, when the client had already timed out.`;
  }
  return undefined;
}

/** A lower `in_reply_to` proves nothing, because it may be that of a late or duplicate reply. */
function describeIgnoredReply({ atFault, failed, trial }: LinkedRun): string | undefined {
  for (const call of atFault.filter(hasTimedOut)) {
    const { request } = failed.get(call) ?? {};
    if (!request) continue;
    const client = request.src;
    const { type, msg_id: id } = request.content;
    const reply = trial.recording.events.find(
      (event) =>
        event.type === "recv" &&
        event.dest === client &&
        event.timeMs >= request.timeMs &&
        !isAfterTimeout(trial, call, event) &&
        event.content["type"] === `${type}_ok` &&
        isHigher(event.content["in_reply_to"], id),
    );
    if (reply === undefined) continue;
    // A random 64-bit ID does not fit in a double.
    const replyId = JSON.stringify(withExactNumbers(reply.content, reply.body)["in_reply_to"]);
    return (
      `${reply.src} sent ${client} a reply with in_reply_to ${replyId}, ` +
      `but ${client}'s request had msg_id ${id}, so ${client} ignored it.`
    );
  }
  return undefined;
}

function isHigher(id: unknown, other: unknown): boolean {
  return typeof id === "number" && typeof other === "number" && id > other;
}
