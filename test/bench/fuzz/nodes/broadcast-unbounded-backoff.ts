/**
 * A broadcast node that floods each value, and retries with exponential backoff until each peer
 * acknowledges the value.
 *
 * Bug: the backoff has no cap, so after a long partition the next retry comes far too late.
 */

import { cluster, handle, hasBug, rpc, serve, withTimeout } from "./runtime.ts";

const INITIAL_TIMEOUT_MS = 100;
const MAX_TIMEOUT_MS = 1000;

const values = new Set<unknown>();

async function deliver(peer: string, message: unknown): Promise<void> {
  const { promise: acknowledged, resolve } = Promise.withResolvers<unknown>();
  let timeoutMs = INITIAL_TIMEOUT_MS;
  for (;;) {
    void rpc(peer, { type: "broadcast", message }).then(resolve);
    if ((await withTimeout(acknowledged, timeoutMs)) !== undefined) return;
    timeoutMs = hasBug ? timeoutMs * 2 : Math.min(timeoutMs * 2, MAX_TIMEOUT_MS);
  }
}

handle("topology", () => ({ type: "topology_ok" }));
handle("read", () => ({ type: "read_ok", messages: [...values] }));
handle<{ message: unknown }>("broadcast", ({ message }, src) => {
  if (!values.has(message)) {
    values.add(message);
    for (const peer of cluster.peers) {
      if (peer !== src) void deliver(peer, message);
    }
  }
  return { type: "broadcast_ok" };
});

await serve();
