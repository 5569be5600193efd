/**
 * Named locks, for lock-workload.ts. Maelstrom's `lin-kv` service stores each lock's holder, and
 * its refusal of a compare-and-set is passed through to the client.
 */

import { ErrorCode, type Host, KV, Node, RpcError, StdioHost } from "eddy";

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const holders = new KV(node, "lin-kv");

  node.on("acquire", async (request) => {
    const { lock, owner } = request.body;
    await holders.compareAndSet(lock, null, owner, { createIfNotExists: true });
    node.reply(request, { type: "acquire_ok" });
  });

  node.on("release", async (request) => {
    const { lock, owner } = request.body;
    await holders.compareAndSet(lock, owner, null).catch((error: unknown) => {
      const isMissing = error instanceof RpcError && error.code === ErrorCode.keyDoesNotExist;
      throw isMissing ? new RpcError(ErrorCode.preconditionFailed, "the lock is free") : error;
    });
    node.reply(request, { type: "release_ok" });
  });

  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
