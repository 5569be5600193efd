/**
 * A counter stored under one key in Maelstrom's `seq-kv` service, and updated by compare-and-set.
 *
 * `seq-kv` is only sequentially consistent: a read may be stale, though never older than what this
 * node has already observed. To get a fresh value, the node first writes to a scratch key. That
 * write brings the node's view of the whole store up to date.
 */

import { ErrorCode, type Host, KV, Node, RpcError, StdioHost } from "eddy";

const COUNTER_KEY = "sum";

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const store = new KV(node, "seq-kv");

  async function add(delta: number): Promise<void> {
    // This loop has no deadline. Under contention, as at --latency 100 --concurrency 4n, the reply
    // can come after the client has left, and Maelstrom then ignores this node.
    for (;;) {
      const sum = await store.readInteger(COUNTER_KEY, 0);
      try {
        await store.compareAndSet(COUNTER_KEY, sum, sum + delta, { createIfNotExists: sum === 0 });
        return;
      } catch (error) {
        // Retry if the read was stale or another node updated the counter first.
        const isConflict = error instanceof RpcError && error.code === ErrorCode.preconditionFailed;
        if (!isConflict) throw error;
      }
    }
  }

  node.on("add", async (request) => {
    const { delta } = request.body;
    if (typeof delta !== "number" || !Number.isInteger(delta)) {
      throw new RpcError(ErrorCode.malformedRequest, "delta must be an integer");
    }
    await add(delta);
    node.reply(request, { type: "add_ok" });
  });

  node.on("read", async (request) => {
    // Write a random value, so that the write changes the store. If a write changes nothing, seq-kv
    // might apply the write to an old state of the store, and this node's view would stay stale.
    await store.write(`${node.id} reads`, node.random());
    const value = await store.readInteger(COUNTER_KEY, 0);
    node.reply(request, { type: "read_ok", value });
  });

  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
