/**
 * Broadcast by periodic full-state gossip.
 *
 * Bug: to save messages, the node stops gossiping soon after its state stops changing. If a
 * partition heals long after the last broadcast, values never reach the other side.
 */

import { cluster, handle, hasBug, send, serve } from "./runtime.ts";

const GOSSIP_INTERVAL_MS = 300;
const MAX_IDLE_ROUNDS = 10;

const values = new Set<unknown>();
let idleRounds = 0;

function add(value: unknown): void {
  if (!values.has(value)) idleRounds = 0;
  values.add(value);
}

handle("topology", () => ({ type: "topology_ok" }));
handle("read", () => ({ type: "read_ok", messages: [...values] }));
handle<{ message: unknown }>("broadcast", ({ message }) => {
  add(message);
  return { type: "broadcast_ok" };
});
handle<{ messages: unknown[] }>("gossip", ({ messages }) => messages.forEach(add));

setInterval(() => {
  if (hasBug && ++idleRounds > MAX_IDLE_ROUNDS) return;
  for (const peer of cluster.peers) send(peer, { type: "gossip", messages: [...values] });
}, GOSSIP_INTERVAL_MS);

await serve();
