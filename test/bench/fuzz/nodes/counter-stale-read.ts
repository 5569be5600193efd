/**
 * A counter in a single key of seq-kv, updated with cas.
 *
 * Bug: the node reads the sum from seq-kv without first writing to seq-kv. The service may serve an
 * old state to a node that has not written recently, so the sum can be stale.
 */

import { cluster, handle, hasBug, KeyValueStore, serve } from "./runtime.ts";

const store = new KeyValueStore("seq-kv");
let barriers = 0;

async function readSum(): Promise<number> {
  return (await store.read<number>("sum")) ?? 0;
}

handle<{ delta: number }>("add", async ({ delta }) => {
  for (;;) {
    const sum = await readSum();
    if (await store.cas("sum", sum, sum + delta)) return { type: "add_ok" };
  }
});

handle("read", async () => {
  // A write of a new value forces seq-kv to serve this node the latest state.
  if (!hasBug) await store.write(`barrier-${cluster.id}`, barriers++);
  return { type: "read_ok", value: await readSum() };
});

await serve();
