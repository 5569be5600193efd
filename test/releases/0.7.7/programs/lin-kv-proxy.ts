/**
 * A linearizable key-value store that delegates every request to Maelstrom's `lin-kv` service.
 * Errors from the service, such as a missing key, are passed through to the client.
 */

import { ErrorCode, type Host, KV, type Message, Node, RpcError, StdioHost } from "eddy";

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const store = new KV(node, "lin-kv");

  node.on("read", async (request) => {
    const value = await store.read(requireField(request, "key"));
    node.reply(request, { type: "read_ok", value });
  });

  node.on("write", async (request) => {
    await store.write(requireField(request, "key"), requireField(request, "value"));
    node.reply(request, { type: "write_ok" });
  });

  node.on("cas", async (request) => {
    const key = requireField(request, "key");
    await store.compareAndSet(key, requireField(request, "from"), requireField(request, "to"));
    node.reply(request, { type: "cas_ok" });
  });

  return node;
}

function requireField(request: Message, field: string): unknown {
  const value = request.body[field];
  if (value === undefined) throw new RpcError(ErrorCode.malformedRequest, `${field} is required`);
  return value;
}

if (import.meta.main) await new StdioHost().run(makeNode);
