/**
 * Totally available transactions. A node keeps an outbox of writes for each peer, and resends those
 * writes until the peer acknowledges them.
 *
 * Bug: the node replies to a transaction only after every peer has acknowledged the writes, so the
 * node is unavailable during a long partition.
 */

import { type MicroOperation, Registers, type Write } from "./registers.ts";
import { cluster, handle, hasBug, rpcWithRetry, serve } from "./runtime.ts";

const RETRY_INTERVAL_MS = 500;

const registers = new Registers();
const outboxes = new Map<string, Write[]>();
const lastFlushes = new Map<string, Promise<void>>();

/** Resolves once the peer has the writes. At most one batch per peer is in flight. */
function replicate(peer: string, writes: Write[]): Promise<void> {
  const outbox = outboxes.getOrInsert(peer, []);
  outbox.push(...writes);
  const previous = lastFlushes.get(peer) ?? Promise.resolve();
  const flushed = previous.then(() => flush(peer, outbox));
  lastFlushes.set(peer, flushed);
  return flushed;
}

async function flush(peer: string, outbox: Write[]): Promise<void> {
  if (outbox.length === 0) return;
  await rpcWithRetry(peer, { type: "replicate", writes: outbox.splice(0) }, RETRY_INTERVAL_MS);
}

handle<{ txn: MicroOperation[] }>("txn", async (request) => {
  const { txn, writes } = registers.execute(request.txn);
  if (writes.length > 0) {
    const replicated = Promise.all(cluster.peers.map((peer) => replicate(peer, writes)));
    if (hasBug) await replicated;
  }
  return { type: "txn_ok", txn };
});

handle<{ writes: Write[] }>("replicate", ({ writes }) => {
  registers.merge(writes);
  return { type: "replicate_ok" };
});

await serve();
