import { describe, expect, test } from "bun:test";
import { BroadcastServer } from "../../src/broadcast/server.ts";
import { STRATEGIES } from "../../src/broadcast/strategies/index.ts";
import { Node } from "../../src/node/node.ts";
import { MemoryHost } from "../../src/testing/memory-host.ts";
import { init, INIT_OK, line, message } from "../support/messages.ts";

/** Sends requests to a g-set node, with `msg_id` counting from 1, and returns its replies. */
function repliesTo(...bodies: readonly Record<string, unknown>[]): readonly unknown[] {
  const host = new MemoryHost();
  const node = new Node(host);
  new BroadcastServer(node, STRATEGIES.local.make, "g-set");
  node.receive(init(["n1"]));
  for (const [index, body] of bodies.entries()) {
    node.receive(line("c5", { ...body, msg_id: index + 1 }));
  }
  const [first, ...replies] = host.take();
  expect(first).toEqual(INIT_OK);
  return replies;
}

function reply(body: Record<string, unknown>, msgId: number): unknown {
  return message("c5", { ...body, in_reply_to: msgId });
}

describe("g-set workload", () => {
  test("reads back the added elements without duplicates", () => {
    const added = [7, 7, "a", { b: [1, 2] }].map((element) => ({ type: "add", element }));
    expect(repliesTo(...added, { type: "read" })).toEqual([
      ...added.map((_, index) => reply({ type: "add_ok" }, index + 1)),
      reply({ type: "read_ok", value: [7, "a", { b: [1, 2] }] }, 5),
    ]);
  });

  test("rejects an element that is too long or too deeply nested", () => {
    const long = "x".repeat(524_288);
    const deep: unknown = JSON.parse("[".repeat(901) + "]".repeat(901));
    const replies = repliesTo({ type: "add", element: long }, { type: "add", element: deep });
    expect(replies).toEqual([
      reply({ type: "error", code: 12, text: "value is longer than 524288 characters" }, 1),
      reply({ type: "error", code: 12, text: "value is nested more than 900 levels deep" }, 2),
    ]);
  });

  test("rejects an add without an element", () => {
    const text = 'add requires an "element" field';
    expect(repliesTo({ type: "add" })).toEqual([reply({ type: "error", code: 12, text }, 1)]);
  });

  test("accepts null as an element", () => {
    expect(repliesTo({ type: "add", element: null }, { type: "read" })).toEqual([
      reply({ type: "add_ok" }, 1),
      reply({ type: "read_ok", value: [null] }, 2),
    ]);
  });
});
