import { expect, test } from "bun:test";
import { type Body } from "../../src/view/run/carried-values.ts";
import { lostUpdateMessages } from "../../src/view/run/lost-update.ts";
import { makeRunView } from "../../src/view/run/run.ts";
import { formatLabel } from "../../src/view/run/labels.ts";
import { messagesForOperations } from "../../src/view/run/selection.ts";
import { readEvents, recordRun } from "../support/view-run.ts";
import { exchange, type Sent } from "./exchange.ts";

function call(node: string, request: Body, reply: Body): readonly Sent[] {
  return [
    [node, "seq-kv", { key: "c", msg_id: 1, ...request }],
    ["seq-kv", node, { in_reply_to: 1, ...reply }],
  ];
}

function read(node: string, value?: number): readonly Sent[] {
  const reply = value === undefined ? { type: "error", code: 20 } : { type: "read_ok", value };
  return call(node, { type: "read" }, reply);
}

function write(node: string, value: number, key = "c"): readonly Sent[] {
  return call(node, { type: "write", key, value }, { type: "write_ok" });
}

function cas(node: string, to: number, type = "cas_ok"): readonly Sent[] {
  return call(node, { type: "cas", to }, { type });
}

test("a lost update is shown as three calls: the overwriting node's last read, the update and the overwrite", () => {
  const calls = [
    read("n1"),
    read("n1", 5),
    write("n0", 6),
    cas("n0", 7),
    cas("n2", 9, "error"),
    write("n0", 1, "other key"),
    read("n0", 7),
    write("n1", 8),
    write("n0", 10),
  ];
  const { messages } = readEvents(exchange(calls.flat())).finish();
  // Each call is two messages, so the request of `write("n1", 8)` has ID 14.
  expect(lostUpdateMessages(messages, 14).map(({ id }) => id)).toEqual([2, 3, 6, 7, 14, 15]);
  // If the journal of messages was truncated, the write may be missing from it.
  expect(lostUpdateMessages(messages.slice(0, 14), 14)).toEqual([]);
});

test("an operation's messages include the service calls that its node made before replying", async () => {
  const { record } = await recordRun({ timeLimitSeconds: 0 }, "local");
  const events = exchange([
    ["c0", "n0", { type: "read", msg_id: 1 }],
    ...read("n1", 5),
    ...read("n0", 5),
    ["n0", "c0", { type: "read_ok", in_reply_to: 1, value: 5 }],
    ...write("n0", 6),
  ]);
  const run = makeRunView({ ...record, originMs: 0 }, readEvents(events));
  const messages = messagesForOperations(run, [{ f: "read", node: "n0", startMs: 0 }]);
  expect(messages.map(({ index }) => index)).toEqual([0, 3, 4, 5]);
});

test("two simultaneous operations both get their messages, including those to peers", async () => {
  const { record } = await recordRun({ timeLimitSeconds: 0 }, "local");
  const events = exchange([
    ["c0", "n0", { type: "send", msg_id: 1 }],
    ["c1", "n0", { type: "send", msg_id: 1 }],
    ["n0", "n1", { type: "forward", msg_id: 1 }],
    ["n1", "n0", { type: "error", in_reply_to: 1, code: 11 }],
    ["n0", "c0", { type: "error", in_reply_to: 1, code: 1000 }],
  ]).map((event) => Object.assign(event, { timeMs: 0 }));
  const run = makeRunView({ ...record, originMs: 0 }, readEvents(events));
  const send = { f: "send", node: "n0", startMs: 0 };
  const messages = messagesForOperations(run, [send, send]);
  expect(messages.map(formatLabel)).toEqual([
    "send",
    "send",
    "forward",
    "temporarily-unavailable",
    "error 1000",
  ]);
  expect(messages.slice(-2).map(({ kind }) => kind.colour)).toEqual(["bad", "bad"]);
});
