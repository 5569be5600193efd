import { expect, test } from "bun:test";
import { type Body } from "../../src/view/run/carried-values.ts";
import { describeLostUpdate, findLostUpdate } from "../../src/view/run/lost-update.ts";
import { makeRun } from "../../src/view/run/run.ts";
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

function lostUpdateIn(calls: readonly (readonly Sent[])[]): string | undefined {
  const found = findLostUpdate(readEvents(exchange(calls.flat())).finish().messages);
  return found && describeLostUpdate(found);
}

test("names the first write that overwrote a value its node had not seen", () => {
  const calls = [read("n0", 5), read("n1", 5), write("n0", 6), write("n1", 8), write("n0", 9)];
  expect(lostUpdateIn(calls)).toStartWith(
    'First lost update, at 1.21 s: n1 read 5 from key "c" of seq-kv and wrote 8, overwriting the 6 that n0 had written.',
  );
});

test("counts a read of a missing key, and a successful cas", () => {
  expect(lostUpdateIn([read("n1"), cas("n0", 6), write("n1", 8)])).toContain("n1 read nothing");
});

test.each([
  ["the writer read the latest value", [write("n0", 6), read("n1", 6), write("n1", 8)]],
  ["the writer never read the key", [write("n0", 6), write("n1", 8)]],
  ["the writer replaces its own value", [read("n1", 5), write("n1", 6), write("n1", 8)]],
  ["the keys differ", [read("n1", 5), write("n0", 6, "d"), write("n1", 8)]],
  ["the writer uses cas", [read("n1", 5), write("n0", 6), cas("n1", 8)]],
  ["the other node's cas failed", [read("n1", 5), cas("n0", 6, "error"), write("n1", 8)]],
  ["both nodes write the same value", [read("n1"), write("n0", 0), write("n1", 0)]],
  ["seq-kv may have ignored the write", [read("n1", 5), write("n0", 6), write("n1", 5)]],
])("reports nothing if %s", (_, calls) => {
  expect(lostUpdateIn(calls)).toBeUndefined();
});

test("an operation's messages include its node's service calls until the reply", async () => {
  const { record } = await recordRun({ timeLimitSeconds: 0 }, "local");
  const events = exchange([
    ["c0", "n0", { type: "read", msg_id: 1 }],
    ...read("n1", 5),
    ...read("n0", 5),
    ["n0", "c0", { type: "read_ok", in_reply_to: 1, value: 5 }],
    ...write("n0", 6),
  ]);
  const run = makeRun({ ...record, originMs: 0 }, readEvents(events));
  const messages = messagesForOperations(run, [{ f: "read", node: "n0", startMs: 0 }]);
  expect(messages.map(({ index }) => index)).toEqual([0, 3, 4, 5]);
});
