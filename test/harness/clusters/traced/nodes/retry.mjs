// A broadcast node that sends each neighbour its unacknowledged values about every 250 ms.

import { randomInt } from "node:crypto";
import { createInterface } from "node:readline";

let nodeId;
const seen = new Set();
const unacked = new Map();

function send(dest, body) {
  console.log(JSON.stringify({ src: nodeId, dest, body }));
}

function add(src, values) {
  for (const value of values) {
    if (seen.has(value)) continue;
    seen.add(value);
    for (const [neighbour, pending] of unacked) if (neighbour !== src) pending.add(value);
  }
}

function handle({ src, body }) {
  let reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id };
  switch (body.type) {
    case "init":
      nodeId = body.node_id;
      break;
    case "topology":
      for (const neighbour of body.topology[nodeId]) unacked.set(neighbour, new Set());
      break;
    case "broadcast":
      add(src, [body.message]);
      break;
    case "read":
      reply.messages = [...seen];
      break;
    case "gossip":
      add(src, body.messages);
      reply = { type: "ack", messages: body.messages };
      break;
    case "ack":
      for (const value of body.messages) unacked.get(src).delete(value);
      return;
  }
  send(src, reply);
}

function gossip() {
  for (const [neighbour, pending] of unacked) {
    if (pending.size > 0) send(neighbour, { type: "gossip", messages: [...pending] });
  }
  // Math.random and randomInt are seeded separately. The node uses both, so that its runs are
  // deterministic only if the tracer controls both seeds.
  setTimeout(gossip, 240 + 10 * Math.random() + randomInt(10));
}

gossip();
createInterface({ input: process.stdin })
  .on("line", (line) => handle(JSON.parse(line)))
  .on("close", () => process.exit());
