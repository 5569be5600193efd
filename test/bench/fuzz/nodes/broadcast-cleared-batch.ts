/**
 * Broadcast in batches, with one outbox per peer. A node keeps resending an outbox's values until
 * the peer acknowledges them.
 *
 * Bug: an acknowledgement clears the whole outbox, including the values that were queued while the
 * batch was in flight.
 */

import { cluster, handle, hasBug, rpc, serve } from "./runtime.ts";

const FLUSH_INTERVAL_MS = 200;

const values = new Set<unknown>();
const outboxes = new Map<string, Set<unknown>>();

function add(value: unknown, src: string): void {
  if (values.has(value)) return;
  values.add(value);
  for (const peer of cluster.peers) {
    if (peer !== src) outboxes.getOrInsert(peer, new Set()).add(value);
  }
}

async function flush(peer: string, outbox: Set<unknown>): Promise<void> {
  const batch = [...outbox];
  await rpc(peer, { type: "gossip", messages: batch });
  if (hasBug) outbox.clear();
  else for (const value of batch) outbox.delete(value);
}

handle("topology", () => ({ type: "topology_ok" }));
handle("read", () => ({ type: "read_ok", messages: [...values] }));
handle<{ message: unknown }>("broadcast", ({ message }, src) => {
  add(message, src);
  return { type: "broadcast_ok" };
});
handle<{ messages: unknown[] }>("gossip", ({ messages }, src) => {
  for (const message of messages) add(message, src);
  return { type: "gossip_ok" };
});

setInterval(() => {
  for (const [peer, outbox] of outboxes) {
    if (outbox.size > 0) void flush(peer, outbox);
  }
}, FLUSH_INTERVAL_MS);

await serve();
