/**
 * Replays the input that a node with the `relay` strategy received in real Maelstrom runs, and
 * expects the output that the node wrote in those runs. The comparison ignores the order of
 * messages to different destinations, the order of values in a read, and the optional `msg_id` on
 * replies.
 */

import { expect, test } from "bun:test";
import { join } from "node:path";
import { Glob } from "bun";
import { isRecord } from "../support/json.ts";
import { parseMessages, runEddy } from "../support/process.ts";

const RECORDED = join(import.meta.dir, "../recorded");
const INPUTS = [...new Glob("*/*.stdin.jsonl").scanSync(RECORDED)].toSorted();

test.each(INPUTS)("%s produces the recorded output", async (path) => {
  const input = await Bun.file(join(RECORDED, path)).text();
  const recorded = await Bun.file(join(RECORDED, path.replace("stdin", "stdout"))).text();
  const result = await runEddy(input, ["--strategy", "relay"]);
  expect([result.exitCode, result.stderr]).toEqual([0, ""]);
  expect(byDestination(parseMessages(result))).toEqual(
    byDestination(
      recorded
        .trim()
        .split("\n")
        .map((line): unknown => JSON.parse(line)),
    ),
  );
});

/** Groups message bodies by destination. Within each group, the bodies keep their order. */
function byDestination(messages: readonly unknown[]): Map<string, unknown[]> {
  const sent = new Map<string, unknown[]>();
  for (const message of messages) {
    const { dest, body } = normalize(message);
    sent.set(dest, [...(sent.get(dest) ?? []), body]);
  }
  return sent;
}

function normalize(message: unknown): { dest: string; body: unknown } {
  if (!isRecord(message) || typeof message["dest"] !== "string" || !isRecord(message["body"])) {
    throw new Error(`Not a message: ${JSON.stringify(message)}`);
  }
  const { msg_id: msgId, messages, ...body } = message["body"];
  if (!("in_reply_to" in body) && msgId !== undefined) body["msg_id"] = msgId;
  if (Array.isArray(messages)) body["messages"] = messages.toSorted();
  return { dest: message["dest"], body };
}
