/**
 * A grow-only set, replicated by gossip. Each node forwards new elements to a few random peers.
 * Once a second, each node also sends its whole set to one peer (anti-entropy). This repairs the
 * effects of lost messages and partitions.
 */

import { ErrorCode, type Host, Node, RpcError, StdioHost } from "eddy";

const GOSSIP_INTERVAL_MS = 50;
const GOSSIP_FANOUT = 3;
const ANTI_ENTROPY_INTERVAL_MS = 1000;

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const elements = new Set<unknown>();
  /** Elements added since the last round of gossip. */
  let recent: unknown[] = [];

  function add(element: unknown): void {
    if (elements.has(element)) return;
    elements.add(element);
    recent.push(element);
  }

  function sendToRandomPeer(values: readonly unknown[]): void {
    const peers = node.nodeIds.filter((id) => id !== node.id);
    const peer = peers[node.random() % peers.length];
    if (peer !== undefined && values.length > 0) node.send(peer, { type: "gossip", values });
  }

  node.on("add", (request) => {
    const { element } = request.body;
    if (element === undefined) throw malformed("element is required");
    add(element);
    node.reply(request, { type: "add_ok" });
  });

  node.on("read", (request) => {
    node.reply(request, { type: "read_ok", value: [...elements] });
  });

  node.on("gossip", (message) => {
    const { values } = message.body;
    if (!Array.isArray(values)) throw malformed("values must be an array");
    for (const value of values) add(value);
  });

  node.onUp(() => {
    node.every(GOSSIP_INTERVAL_MS, () => {
      for (let i = 0; i < GOSSIP_FANOUT; i++) sendToRandomPeer(recent);
      recent = [];
    });
    node.every(ANTI_ENTROPY_INTERVAL_MS, () => sendToRandomPeer([...elements]));
  });

  return node;
}

function malformed(text: string): RpcError {
  return new RpcError(ErrorCode.malformedRequest, text);
}

if (import.meta.main) await new StdioHost().run(makeNode);
