/**
 * A counter in a single key of seq-kv.
 *
 * Bug: an add writes the new sum instead of using cas, and so overwrites other nodes' adds.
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
    if (hasBug) await store.write("sum", sum + delta);
    else if (!(await store.cas("sum", sum, sum + delta))) continue;
    return { type: "add_ok" };
  }
});

handle("read", async () => {
  // A write of a new value forces seq-kv to serve this node the latest state.
  await store.write(`barrier-${cluster.id}`, barriers++);
  return { type: "read_ok", value: await readSum() };
});

await serve();
