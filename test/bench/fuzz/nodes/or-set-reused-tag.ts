/**
 * An observed-remove set. Each add gets a tag, and a remove marks the element's known tags.
 *
 * Bug: a tag consists of just the node and the element, so a node cannot add an element again once
 * its earlier add has been removed.
 */

import { cluster, handle, hasBug, send, serve } from "./runtime.ts";

const GOSSIP_INTERVAL_MS = 200;

/** Elements by tag. */
const added = new Map<string, number>();
const removed = new Set<string>();

handle<{ element: number }>("add", ({ element }) => {
  added.set(`${cluster.id}-${hasBug ? element : added.size}`, element);
  return { type: "add_ok" };
});

handle<{ element: number }>("remove", ({ element }) => {
  for (const [tag, other] of added) if (other === element) removed.add(tag);
  return { type: "remove_ok" };
});

handle("read", () => {
  const present = [...added].filter(([tag]) => !removed.has(tag)).map(([, element]) => element);
  return { type: "read_ok", value: [...new Set(present)] };
});

handle<{ added: [string, number][]; removed: string[] }>("gossip", (state) => {
  for (const [tag, element] of state.added) added.set(tag, element);
  for (const tag of state.removed) removed.add(tag);
});

setInterval(() => {
  const gossip = { type: "gossip", added: [...added], removed: [...removed] };
  for (const peer of cluster.peers) send(peer, gossip);
}, GOSSIP_INTERVAL_MS);

await serve();
