/**
 * A counter node for the tests of `eddy fuzz`. It is built on eddy's library, so that it can run
 * inside eddy's process. The node's command-line argument selects a bug to inject: "slow" gossips
 * only once a minute, and "lost-update" lets concurrent adds overwrite each other.
 */

import { type Host, KV, Node } from "eddy";

const BUG = process.argv[2];
const GOSSIP_INTERVAL_MS = BUG === "slow" ? 60_000 : 1000;

export function makeNode(host: Host): Node {
  return BUG === "lost-update" ? makeOverwritingNode(host) : makeGossipingNode(host);
}

function makeOverwritingNode(host: Host): Node {
  const node = new Node(host);
  const store = new KV(node, "lin-kv");
  node.on("add", async (request) => {
    await store.write("sum", (await store.readInteger("sum", 0)) + Number(request.body["delta"]));
    node.reply(request, { type: "add_ok" });
  });
  node.on("read", async (request) => {
    node.reply(request, { type: "read_ok", value: await store.readInteger("sum", 0) });
  });
  return node;
}

function makeGossipingNode(host: Host): Node {
  const node = new Node(host);
  const peerSubtotals = new Map<string, number>();
  let subtotal = 0;
  node.on("add", (request) => {
    subtotal += Number(request.body["delta"]);
    node.reply(request, { type: "add_ok" });
  });
  node.on("read", (request) => {
    const value = peerSubtotals.values().reduce((sum, part) => sum + part, subtotal);
    node.reply(request, { type: "read_ok", value });
  });
  node.on("gossip", ({ src, body }) => {
    peerSubtotals.set(src, Math.max(Number(body["subtotal"]), peerSubtotals.get(src) ?? 0));
  });
  setInterval(() => {
    for (const peer of node.nodeIds) {
      if (peer !== node.id) node.send(peer, { type: "gossip", subtotal });
    }
  }, GOSSIP_INTERVAL_MS);
  return node;
}
