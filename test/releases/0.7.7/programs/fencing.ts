/**
 * A lock with fencing tokens, for fencing-workload.ts. Maelstrom's `lin-kv` service stores a
 * revision, which every acquire and release increments. It is odd while the lock is held, and is
 * then the holder's token. The tokens are therefore 1, 3, 5 and so on.
 */

import { ErrorCode, type Host, KV, Node, RpcError, StdioHost } from "eddy";

const KEY = "revision";

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const store = new KV(node, "lin-kv");

  async function readLock(): Promise<{ revision: number; token: number | null }> {
    const revision = await store.readInteger(KEY, 0);
    return { revision, token: revision % 2 === 1 ? revision : null };
  }

  // If another node got there first, the refusal of the compare-and-set goes to the client.
  async function increment(revision: number): Promise<number> {
    await store.compareAndSet(KEY, revision, revision + 1, { createIfNotExists: true });
    return revision + 1;
  }

  node.on("acquire", async (request) => {
    const { revision, token } = await readLock();
    if (token !== null) throw new RpcError(ErrorCode.preconditionFailed, "the lock is held");
    node.reply(request, { type: "acquire_ok", token: await increment(revision) });
  });

  node.on("release", async (request) => {
    const { revision, token } = await readLock();
    if (token === null || token !== request.body["token"]) {
      throw new RpcError(ErrorCode.preconditionFailed, "that token does not hold the lock");
    }
    await increment(revision);
    node.reply(request, { type: "release_ok" });
  });

  node.on("read", async (request) => {
    const { token } = await readLock();
    node.reply(request, { type: "read_ok", token });
  });

  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
