/**
 * A counter in a single key of seq-kv, updated with cas.
 *
 * Bug: a cas that times out is treated as failed, and is retried. If the cas in fact succeeded, the
 * retry adds the delta a second time.
 */

import { cluster, handle, hasBug, KeyValueStore, serve, withTimeout } from "./runtime.ts";

const CAS_TIMEOUT_MS = 250;

const store = new KeyValueStore("seq-kv");
let barriers = 0;

async function readSum(): Promise<number> {
  return (await store.read<number>("sum")) ?? 0;
}

handle<{ delta: number }>("add", async ({ delta }) => {
  for (;;) {
    const sum = await readSum();
    const cas = store.cas("sum", sum, sum + delta);
    if (await (hasBug ? withTimeout(cas, CAS_TIMEOUT_MS) : cas)) return { type: "add_ok" };
  }
});

handle("read", async () => {
  // seq-kv may answer a read from a stale state. To prevent that, first write a new value to
  // another key. seq-kv must then answer this node's next read from a state that is at least as
  // recent as that write.
  await store.write(`barrier-${cluster.id}`, barriers++);
  return { type: "read_ok", value: await readSum() };
});

await serve();
