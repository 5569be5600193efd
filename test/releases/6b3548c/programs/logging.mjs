#!/usr/bin/env bun
// A single-node broadcast node that logs each request to stderr.

const messages = [];
for await (const line of console) {
  if (line === "") continue;
  const { src, dest, body } = JSON.parse(line);
  console.error(`handling ${body.type}`);
  if (body.type === "broadcast") messages.push(body.message);
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id };
  if (body.type === "read") reply.messages = messages;
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }));
}
