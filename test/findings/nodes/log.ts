/** A Kafka log on one node, except for how it polls. */

import { handle, serve } from "../../bench/fuzz/nodes/runtime.ts";

type Offsets = Record<string, number>;

/** Returns the `[offset, message]` pairs of one key, from offset `start`. */
type PollKey = (log: readonly unknown[], start: number) => Promise<readonly unknown[]>;

export function serveLog(pollKey: PollKey): Promise<never> {
  const logs = new Map<string, unknown[]>();
  const committed: Offsets = {};
  handle<{ key: string; msg: unknown }>("send", ({ key, msg }) => ({
    type: "send_ok",
    offset: logs.getOrInsert(key, []).push(msg) - 1,
  }));
  handle<{ offsets: Offsets }>("poll", async ({ offsets }) => {
    const msgs: Record<string, unknown> = {};
    for (const [key, start] of Object.entries(offsets))
      msgs[key] = await pollKey(logs.get(key) ?? [], start);
    return { type: "poll_ok", msgs };
  });
  handle<{ offsets: Offsets }>("commit_offsets", ({ offsets }) => {
    Object.assign(committed, offsets);
    return { type: "commit_offsets_ok" };
  });
  handle("list_committed_offsets", () => ({
    type: "list_committed_offsets_ok",
    offsets: committed,
  }));
  return serve();
}
