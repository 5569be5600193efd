/**
 * A Kafka-style log service. One node is always the leader, and keeps the logs in memory. Followers
 * forward each request to the leader, and retry until the leader replies.
 *
 * Bug: the leader does not deduplicate requests. If the leader's reply to a `send` is slow, the
 * follower retries, and the leader appends the same record twice.
 */

import { type Body, cluster, handle, hasBug, rpcWithRetry, serve } from "./runtime.ts";

const RETRY_INTERVAL_MS = 250;

type Offsets = Record<string, number>;

const logs = new Map<string, number[]>();
const committed = new Map<string, number>();
const offsetsByRequest = new Map<string, number>();
let nextRequest = 0;

function handleOnLeader<Request>(
  type: string,
  apply: (request: Request, requestId: string) => Body,
): void {
  handle<Request & { requestId?: string }>(type, (request) => {
    const leader = cluster.nodeIds[0]!;
    const requestId = request.requestId ?? `${cluster.id}-${nextRequest++}`;
    if (cluster.id === leader) return apply(request, requestId);
    return rpcWithRetry(leader, { ...request, type, requestId }, RETRY_INTERVAL_MS);
  });
}

handleOnLeader<{ key: string; msg: number }>("send", ({ key, msg }, requestId) => {
  const append = (): number => logs.getOrInsert(key, []).push(msg) - 1;
  const offset = hasBug ? append() : offsetsByRequest.getOrInsertComputed(requestId, append);
  return { type: "send_ok", offset };
});

handleOnLeader<{ offsets: Offsets }>("poll", ({ offsets }) => {
  const msgs: Record<string, number[][]> = {};
  for (const [key, start] of Object.entries(offsets)) {
    const messages = logs.get(key)?.slice(start) ?? [];
    if (messages.length > 0) msgs[key] = messages.map((message, index) => [start + index, message]);
  }
  return { type: "poll_ok", msgs };
});

handleOnLeader<{ offsets: Offsets }>("commit_offsets", ({ offsets }) => {
  for (const [key, offset] of Object.entries(offsets)) {
    committed.set(key, Math.max(offset, committed.get(key) ?? 0));
  }
  return { type: "commit_offsets_ok" };
});

handleOnLeader<{ keys: string[] }>("list_committed_offsets", ({ keys }) => {
  const entries = keys.filter((key) => committed.has(key)).map((key) => [key, committed.get(key)]);
  return { type: "list_committed_offsets_ok", offsets: Object.fromEntries(entries) };
});

await serve();
