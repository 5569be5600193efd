/**
 * A counter with one subtotal per node. A read asks every peer for its subtotal. If a peer does not
 * reply in time, the read uses the last subtotal received from that peer.
 *
 * Bug: the node crashes if a peer's reply arrives after the read has timed out.
 */

import { cluster, handle, hasBug, send, serve, withTimeout } from "./runtime.ts";

const GOSSIP_INTERVAL_MS = 500;
const READ_TIMEOUT_MS = 300;

interface PendingRead {
  readonly waitingFor: Set<string>;
  readonly finish: () => void;
}

const peerSubtotals = new Map<string, number>();
const pendingReads = new Map<number, PendingRead>();
let ownSubtotal = 0;
let nextReadId = 0;

function merge(peer: string, subtotal: number): void {
  peerSubtotals.set(peer, Math.max(subtotal, peerSubtotals.get(peer) ?? 0));
}

async function refreshSubtotals(): Promise<void> {
  const readId = nextReadId++;
  const { promise, resolve } = Promise.withResolvers<void>();
  pendingReads.set(readId, { waitingFor: new Set(cluster.peers), finish: resolve });
  for (const peer of cluster.peers) send(peer, { type: "query", readId });
  await withTimeout(promise, READ_TIMEOUT_MS);
  pendingReads.delete(readId);
}

handle<{ delta: number }>("add", ({ delta }) => {
  ownSubtotal += delta;
  return { type: "add_ok" };
});

handle("read", async () => {
  if (cluster.peers.length > 0) await refreshSubtotals();
  const value = peerSubtotals.values().reduce((sum, subtotal) => sum + subtotal, ownSubtotal);
  return { type: "read_ok", value };
});

handle<{ readId: number }>("query", ({ readId }, src) => {
  send(src, { type: "query_result", readId, subtotal: ownSubtotal });
});

handle<{ readId: number; subtotal: number }>("query_result", ({ readId, subtotal }, src) => {
  merge(src, subtotal);
  if (!hasBug && !pendingReads.has(readId)) return;
  const read = pendingReads.get(readId)!;
  read.waitingFor.delete(src);
  if (read.waitingFor.size === 0) read.finish();
});

handle<{ subtotal: number }>("gossip", ({ subtotal }, src) => merge(src, subtotal));

setInterval(() => {
  for (const peer of cluster.peers) send(peer, { type: "gossip", subtotal: ownSubtotal });
}, GOSSIP_INTERVAL_MS);

await serve();
