/**
 * The runtime's floor for `relay`: a bare loop that parses each line, adds the value to a `Set`, and
 * writes the same messages as eddy, in one batch per chunk. It trusts its input, handles only
 * integer values, and has no timers.
 */

import { writeSync } from "node:fs";

interface Request {
  readonly src: string;
  readonly dest: string;
  readonly body: {
    readonly type: string;
    readonly msg_id?: number;
    readonly message: number;
    readonly topology: Readonly<Record<string, readonly string[]>>;
  };
}

const values = new Set<number>();
let neighbours: readonly string[] = [];

/** Returns the lines to write. */
function handle({ src, dest: id, body }: Request): string {
  const payload = body.type === "read" ? `,"messages":${JSON.stringify([...values])}` : "";
  let lines = "";
  if (body.msg_id !== undefined) {
    lines = `{"src":"${id}","dest":"${src}","body":{"type":"${body.type}_ok"${payload},"in_reply_to":${body.msg_id}}}\n`;
  }
  if (body.type === "topology") neighbours = body.topology[id] ?? [];
  if (body.type !== "broadcast" || values.has(body.message)) return lines;
  values.add(body.message);
  const end = `","body":{"type":"broadcast","message":${body.message}}}\n`;
  for (const neighbour of neighbours) {
    if (neighbour !== src) lines += `{"src":"${id}","dest":"${neighbour}${end}`;
  }
  return lines;
}

const decoder = new TextDecoder();
let partial = "";
for await (const chunk of Bun.stdin.stream()) {
  const lines = (partial + decoder.decode(chunk, { stream: true })).split("\n");
  partial = lines.pop() ?? "";
  let batch = "";
  for (const line of lines) batch += handle(JSON.parse(line));
  const bytes = Buffer.from(batch);
  for (let offset = 0; offset < bytes.length;) offset += writeSync(1, bytes, offset);
}
