/**
 * Tests how the viewer infers which fields of a message carry broadcast values. A digest is a field
 * that only announces which values the sender has, without delivering them.
 */

import { expect, test } from "bun:test";
import { nodeNames } from "../../src/harness/workloads/test-options.ts";
import { type Body } from "../../src/view/run/carried-values.ts";
import { describeNode, describeTrace } from "../../src/view/run/descriptions.ts";
import { makeRunView, type RunView } from "../../src/view/run/run.ts";
import { readEvents, recordRun } from "../support/view-run.ts";
import { exchange, type Sent } from "./exchange.ts";

const { record: base } = await recordRun({ nodes: nodeNames(2), timeLimitSeconds: 0 }, "local");

/**
 * Builds a run in which clients broadcast the values 1 and 2 at n0, and the value 0 at n1. Next, n0
 * sends n1 a `sync` message containing `payload`, and the messages in `later` are sent. Finally, a
 * client reads from n1 and gets the values in `read`.
 */
function runWith(
  payload: Body,
  read: readonly number[] = [0, 1, 2],
  later: readonly Sent[] = [],
): RunView {
  const sent: readonly Sent[] = [
    ["c0", "n0", { type: "broadcast", message: 1 }],
    ["c0", "n0", { type: "broadcast", message: 2 }],
    ["c1", "n1", { type: "broadcast", message: 0 }],
    ["n0", "n1", { type: "sync", ...payload }],
    ...later,
    ["c1", "n1", { type: "read", msg_id: 1 }],
    ["n1", "c1", { type: "read_ok", in_reply_to: 1, messages: read }],
  ];
  const values = { ...base.values, texts: ["1", "2", "0"], broadcastMs: [0, 200, 400] };
  return makeRunView({ ...base, values, originMs: 0 }, readEvents(exchange(sent)));
}

/** Returns the values that the viewer finds in the `sync` message. */
function carried({ messages }: RunView): unknown {
  return messages.find(({ type }) => type === "sync")?.values;
}

test.each<Body>([
  { seen: [1, 2] },
  { message: [1, 2] },
  { state: { n0: [1], n1: [2] } },
  { seen: [1, 2], clock: [2, 0] },
  { batch: [1, 2].map((value) => ({ id: value - 1, value })) },
  { pairs: [1, 2].map((value) => [value - 1, value]) },
])("finds the values in %j", (payload) => {
  const run = runWith(payload);
  expect(carried(run)).toEqual([1, 2]);
  expect(describeNode(run, "n1", 700).slice(1, 3)).toEqual(["has 1–2, 0", "missing nothing"]);
  expect(describeTrace(run, 1)).toBe("Value 1 reached both nodes in 610 ms.");
});

test.each([
  ["IDs that were never broadcast", { acks: [2, 3] }, [0, 1, 2]],
  ["clock entries that the sender never received as values", { clock: [2, 0] }, [0, 1, 2]],
  ["a digest whose items are missing from the receiver's next read", { have: [1, 2] }, [0]],
])("does not mistake %s for values", (_, payload, read) => {
  expect(carried(runWith(payload, read))).toEqual([]);
});

test("finds no values in a field that lists items which the sender has seen only in a digest", () => {
  const { messages } = runWith({ have: [1, 2] }, [0], [["n1", "n0", { type: "pull", want: [1] }]]);
  expect(messages.find(({ type }) => type === "pull")?.values).toEqual([]);
});

test("reports a node's values as uncertain if the viewer cannot decode the messages", () => {
  const run = runWith({ bitmap: "Bg==" });
  const caveat = expect.stringContaining("cannot decode the values in sync messages");
  expect(describeNode(run, "n1", 700).slice(1, 4)).toEqual([
    "known to have 0",
    "may also have 1–2",
    caveat,
  ]);
  expect(describeTrace(run, 1)).toStartWith("Value 1 was seen on both nodes within 1 s.");
  expect(describeTrace(run, 0)).toStartWith("Value 0 was not seen on n0 at the end.");
  expect(describeTrace(run, 0)).toEqual(caveat);
});

test("messages without a payload do not make a node's values uncertain", () => {
  const run = runWith({ msg_id: 1, seen: [] }, [0]);
  expect(describeTrace(run, 1)).toBe(
    "n1 never received value 1: it was not sent to n1 during the run.",
  );
});
