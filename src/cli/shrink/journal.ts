/** Reads the messages to and from clients out of a stored run, for triage. */

import { dirname } from "node:path";
import { type JournaledRun } from "../../harness/journal/calls.ts";
import { type NetworkEvent, type Recording } from "../../harness/run/recording.ts";
import { type CheckedFile } from "../../harness/store/check.ts";
import { isClient } from "../../node/message.ts";
import { loadReportData, toRunView } from "../../view/report-files.ts";
import { type Message } from "../../view/run/messages.ts";

/** Stored times are rounded, and a request must not seem to precede its invocation. */
const ROUNDING_MS = 1;

/** The file can be large, so it is read only if `recording` is used. */
export function storedJournal(check: CheckedFile): JournaledRun | undefined {
  const { history, verdict } = check;
  const { workload, nodes, concurrency } = verdict ?? {};
  if (!workload || !nodes || !concurrency) return undefined;
  let recording: Recording | undefined;
  return {
    spec: { workload, nodes, concurrency },
    history,
    outcome: { originMs: -ROUNDING_MS },
    get recording() {
      return (recording ??= readRecording(check));
    },
  };
}

function readRecording(check: CheckedFile): Recording {
  const data = loadReportData(dirname(check.path), "", check, () => {});
  const { messages, missingEvents } = toRunView(data);
  const omittedEvents = data.journal === undefined ? Infinity : missingEvents;
  return {
    events: toEvents(messages.filter(({ kind }) => kind.isClient)),
    logs: [],
    omittedEvents,
  };
}

/**
 * A stored journal omits a client's long bodies. Such a request gets the client's next `msg_id`, and
 * such a reply is taken to answer the client's request if only the latest is unanswered.
 */
function toEvents(messages: readonly Message[]): NetworkEvent[] {
  const clients = new Map<string, { readonly node: string; lastId: number; replyCount: number }>();
  return messages.map(({ id, src, dest, type, sendMs, body: stored }) => {
    const client = isClient(dest)
      ? clients.get(dest)
      : clients.getOrInsert(src, { node: dest, lastId: 0, replyCount: 0 });
    const ids: { msg_id?: number; in_reply_to?: number } = {};
    if (client?.node === dest) ids.msg_id = ++client.lastId;
    else if (client && isClient(dest) && ++client.replyCount === client.lastId)
      ids.in_reply_to = client.lastId;
    const body = stored ?? JSON.stringify({ type, ...ids });
    return { type: "send", id, src, dest, body, content: JSON.parse(body), timeMs: sendMs };
  });
}
