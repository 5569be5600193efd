/** Bug: a poll makes three round trips to lin-kv for each key, one after another. */

import { hasBug, KeyValueStore } from "../../bench/fuzz/nodes/runtime.ts";
import { serveLog } from "./log.ts";

const store = new KeyValueStore("lin-kv");

await serveLog(async (log, start) => {
  for (const key of hasBug ? ["first", "last", "messages"] : []) await store.read(key);
  return [...log.entries()].slice(start);
});
