#!/usr/bin/env node
// A broadcast node: forwards each new value to every neighbour except its sender.

import { createInterface } from "node:readline";

let name;
let neighbours = [];
const values = [];

function send(dest, body) {
  console.log(JSON.stringify({ src: name, dest, body }));
}

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line);
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id };
  if (body.type === "init") name = body.node_id;
  if (body.type === "topology") neighbours = body.topology[name] ?? [];
  if (body.type === "read") reply.messages = values;
  if (body.type === "echo") reply.echo = body.echo;
  if (body.type === "broadcast" && !values.includes(body.message)) {
    values.push(body.message);
    for (const neighbour of neighbours) {
      if (neighbour !== src) send(neighbour, { type: "broadcast", message: body.message });
    }
  }
  if (body.msg_id !== undefined) send(src, reply);
});
