/**
 * A Kafka-style log service. It stores each key's log as a list in lin-kv, and appends with cas.
 *
 * Bug: a missing log is created with a plain write. If two `send` requests for a new key run
 * concurrently, one can overwrite the other's message.
 */

import { handle, hasBug, KeyValueStore, serve } from "./runtime.ts";

type Offsets = Record<string, number>;

const store = new KeyValueStore("lin-kv");

/** Returns the message's offset. */
async function append(key: string, message: number): Promise<number> {
  for (;;) {
    const log = (await store.read<number[]>(`log/${key}`)) ?? [];
    if (hasBug && log.length === 0) {
      await store.write(`log/${key}`, [message]);
      return 0;
    }
    if (await store.cas(`log/${key}`, log, [...log, message])) return log.length;
  }
}

async function commit(key: string, offset: number): Promise<void> {
  for (;;) {
    const committed = (await store.read<number>(`committed/${key}`)) ?? -1;
    if (committed >= offset || (await store.cas(`committed/${key}`, committed, offset))) return;
  }
}

handle<{ key: string; msg: number }>("send", async ({ key, msg }) => {
  return { type: "send_ok", offset: await append(key, msg) };
});

handle<{ offsets: Offsets }>("poll", async ({ offsets }) => {
  const msgs: Record<string, number[][]> = {};
  const reads = Object.entries(offsets).map(async ([key, start]) => {
    const messages = (await store.read<number[]>(`log/${key}`))?.slice(start) ?? [];
    if (messages.length > 0) msgs[key] = messages.map((message, index) => [start + index, message]);
  });
  await Promise.all(reads);
  return { type: "poll_ok", msgs };
});

handle<{ offsets: Offsets }>("commit_offsets", async ({ offsets }) => {
  await Promise.all(Object.entries(offsets).map(([key, offset]) => commit(key, offset)));
  return { type: "commit_offsets_ok" };
});

handle<{ keys: string[] }>("list_committed_offsets", async ({ keys }) => {
  const offsets: Offsets = {};
  const reads = keys.map(async (key) => {
    const offset = await store.read<number>(`committed/${key}`);
    if (offset !== undefined) offsets[key] = offset;
  });
  await Promise.all(reads);
  return { type: "list_committed_offsets_ok", offsets };
});

await serve();
