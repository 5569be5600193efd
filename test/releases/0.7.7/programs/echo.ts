/** The smallest possible node: it echoes each request back to the client. */

import { ErrorCode, type Host, Node, RpcError, StdioHost } from "eddy";

export function makeNode(host: Host): Node {
  const node = new Node(host);
  node.on("echo", (request) => {
    const { echo } = request.body;
    // An RpcError thrown by a handler becomes an error reply.
    if (echo === undefined) throw new RpcError(ErrorCode.malformedRequest, "echo is required");
    node.reply(request, { type: "echo_ok", echo });
  });
  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
