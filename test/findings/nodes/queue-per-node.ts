/**
 * A queue that the first node keeps for all.
 *
 * Bug: each node uses a queue of its own.
 */

import { cluster, handle, hasBug, rpc, serve, type Body } from "../../bench/fuzz/nodes/runtime.ts";

const queue: unknown[] = [];

for (const type of ["enqueue", "dequeue"]) {
  handle<Body>(type, (request) => {
    const [owner = cluster.id] = hasBug ? [] : cluster.nodeIds;
    if (owner !== cluster.id) return rpc(owner, request);
    if (type === "dequeue") return { type: "dequeue_ok", value: queue.shift() ?? null };
    queue.push(request["value"]);
    return { type: "enqueue_ok" };
  });
}

await serve();
