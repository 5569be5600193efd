/**
 * Takes IDs from a counter in lin-kv.
 *
 * Bug: a request whose cas fails is neither retried nor answered.
 */

import { handle, hasBug, KeyValueStore, serve } from "../../bench/fuzz/nodes/runtime.ts";

const store = new KeyValueStore("lin-kv");

handle("generate", async () => {
  for (;;) {
    const id = (await store.read<number>("next")) ?? 0;
    if (await store.cas("next", id, id + 1)) return { type: "generate_ok", id };
    if (hasBug) return undefined;
  }
});

await serve();
