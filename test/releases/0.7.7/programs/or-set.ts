/**
 * An observed-remove set, for or-set-workload.ts. Each add gets a unique tag, and a remove marks the
 * element's known tags as removed. Nodes periodically send each other their whole state, which is
 * kept only in memory.
 */

import { type Host, Node, StdioHost } from "eddy";

const GOSSIP_INTERVAL_MS = 200;

export function makeNode(host: Host): Node {
  const node = new Node(host);
  /** Keeps tags unique across restarts, which empty `added`. */
  const incarnation = node.random();
  /** Elements by tag. */
  const added = new Map<string, unknown>();
  const removed = new Set<string>();

  node.on("add", (request) => {
    added.set(`${node.id}-${incarnation}-${added.size}`, request.body["element"]);
    node.reply(request, { type: "add_ok" });
  });

  node.on("remove", (request) => {
    for (const [tag, element] of added) if (element === request.body["element"]) removed.add(tag);
    node.reply(request, { type: "remove_ok" });
  });

  node.on("read", (request) => {
    const present = [...added].filter(([tag]) => !removed.has(tag)).map(([, element]) => element);
    node.reply(request, { type: "read_ok", value: [...new Set(present)] });
  });

  node.on("gossip", ({ body }) => {
    for (const [tag, element] of Object.entries(body["added"] ?? {})) added.set(tag, element);
    for (const tag of Object.values(body["removed"] ?? [])) removed.add(tag);
  });

  node.onUp(() => {
    node.every(GOSSIP_INTERVAL_MS, () => {
      const state = { added: Object.fromEntries(added), removed: [...removed] };
      for (const peer of node.nodeIds) {
        if (peer !== node.id) node.send(peer, { type: "gossip", ...state });
      }
    });
  });

  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
