import { expect, test } from "bun:test";
import { Node } from "eddy";
import { describeExchanges } from "../../../src/harness/explain/describe.ts";
import { findExchanges } from "../../../src/harness/journal/exchanges.ts";
import { TXN_RW_REGISTER } from "../../../src/harness/workloads/txn.ts";
import { runTrial } from "../../support/runs.ts";
import { scriptedSpec } from "../../support/spec.ts";

test.each([
  ['[["w",0,1],["r",2,5]]', "txn [w 0 = 1, r 2 → 5]"],
  ['[["r",0,null],["r",2,5]]', "txn [w 0 = 1, r 2] → [r 0 → null, r 2 → 5]"],
  ['[["w",0,3],["r",2,5]]', "txn [w 0 = 1, r 2] → [w 0 = 3, r 2 → 5]"],
  ["[]", "txn [w 0 = 1, r 2] → []"],
])("a transaction with the reply %s is shown as %s", (reply, text) => {
  const request = { type: "txn", txn: JSON.parse('[["w",0,1],["r",2,null]]') };
  expect(TXN_RW_REGISTER.requests.describe?.(request, JSON.parse(reply))).toBe(text);
});

test("a row says that a message has no type", async () => {
  const spec = scriptedSpec("-w echo --node-count 2", '0s ask n0 {"type":"echo","echo":1}');
  const trial = await runTrial(spec, (host) => {
    const node = new Node(host);
    node.on("echo", () => node.send("n1", '{"value":0,"origin":"n0"}'));
    return node;
  });
  const sent = findExchanges(trial.recording.events).filter(({ request }) => request.src === "n0");
  expect(describeExchanges(trial, sent)).toStartWith("message (no type) value=0 origin=n0");
});
