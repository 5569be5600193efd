/**
 * A counter that is stored under a single key in seq-kv.
 *
 * Bug: the `add` handler stores the new sum with a plain write instead of a cas, so it can
 * overwrite another node's update.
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
  // seq-kv can serve stale reads. Writing a new value first forces it to serve the latest state.
  await store.write(`barrier-${cluster.id}`, barriers++);
  return { type: "read_ok", value: await readSum() };
});

await serve();
