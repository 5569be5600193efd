/**
 * A single-node register that rejects requests for its first three seconds, as a Raft node does
 * until a leader is elected.
 */

import { type Host, Node, StdioHost } from "eddy";

const ELECTION_MS = 3000;
const TEMPORARILY_UNAVAILABLE = { type: "error", code: 11 };

export function makeNode(host: Host): Node {
  const node = new Node(host);
  let isLeader = false;
  let value: unknown;
  node.after(ELECTION_MS, () => (isLeader = true));
  node.on("write", (request) => {
    if (isLeader) value = request.body["value"];
    node.reply(request, isLeader ? { type: "write_ok" } : TEMPORARILY_UNAVAILABLE);
  });
  node.on("read", (request) => {
    node.reply(request, isLeader ? { type: "read_ok", value } : TEMPORARILY_UNAVAILABLE);
  });
  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
