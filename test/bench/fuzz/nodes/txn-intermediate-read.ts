/**
 * Totally available, read-committed transactions with asynchronous replication.
 *
 * Bug: each write is replicated in a message of its own. If a transaction writes a key twice, a
 * read on a peer can therefore see the intermediate value (G1b).
 */

import { type MicroOperation, Registers, type Write } from "./registers.ts";
import { cluster, handle, hasBug, send, serve } from "./runtime.ts";

const ANTI_ENTROPY_INTERVAL_MS = 1000;

const registers = new Registers();

function replicate(writes: Write[]): void {
  for (const peer of cluster.peers) send(peer, { type: "replicate", writes });
}

handle<{ txn: MicroOperation[] }>("txn", (request) => {
  const { txn, writes } = registers.execute(request.txn);
  if (hasBug) for (const write of writes) replicate([write]);
  else if (writes.length > 0) replicate(writes);
  return { type: "txn_ok", txn };
});

handle<{ writes: Write[] }>("replicate", ({ writes }) => registers.merge(writes));

setInterval(() => replicate(registers.snapshot()), ANTI_ENTROPY_INTERVAL_MS);

await serve();
