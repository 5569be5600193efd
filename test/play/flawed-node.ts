/**
 * A broadcast node for the playground's tests. A command-line argument selects how the node spreads
 * values: `flood`, `storm` or `timer`. With no argument, the node never forwards a value.
 */

import { type Host, Node, StdioHost } from "eddy";

const [mode] = process.argv.slice(2);

/**
 * The gossip interval in `timer` mode. It is deliberately longer than the playground's initial
 * recovery period (the wait before the final reads), so the nodes converge only in a longer run.
 */
const SYNC_INTERVAL_MS = 2000;

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const values = new Set<unknown>();
  let neighbours: readonly string[] = [];

  function gossip(message: unknown): void {
    for (const neighbour of neighbours) node.send(neighbour, { type: "gossip", message });
  }

  function learn(value: unknown): void {
    const isNew = !values.has(value);
    values.add(value);
    if (mode === "storm" || (mode === "flood" && isNew)) gossip(value);
  }

  if (mode === "timer") node.every(SYNC_INTERVAL_MS, () => values.forEach(gossip));
  node.on("topology", (request) => {
    const topology = request.body["topology"] as Record<string, string[]>;
    neighbours = topology[node.id] ?? [];
    node.reply(request, { type: "topology_ok" });
  });
  node.on("broadcast", (request) => {
    learn(request.body["message"]);
    node.reply(request, { type: "broadcast_ok" });
  });
  node.on("gossip", ({ body }) => learn(body["message"]));
  node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...values] }));
  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
