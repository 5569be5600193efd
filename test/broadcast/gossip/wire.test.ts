import { expect, test } from "bun:test";
import { encodedLength, encodeValue } from "../../../src/broadcast/gossip/wire.ts";
import { line, message, push } from "../../support/messages.ts";
import fc from "../../support/properties.ts";
import { readValues, startNode, takeMessages } from "../fixtures.ts";

interface PushResult {
  /** The code of the error reply, if there was one. */
  readonly errorCode: unknown;
  /** The values that a client reads afterwards. */
  readonly values: unknown[];
}

/**
 * Sends a `push` message with the given fields to a fresh node. `runs` is a list of log segments,
 * each of the form `[node, incarnation, first index, values]`.
 */
function sendPush({ runs, ...fields }: { readonly runs?: unknown }): PushResult {
  const { host, node } = startNode("tree");
  node.receive(push(runs, { msg_id: 1, ...fields }));
  const [reply] = takeMessages(host);
  return { errorCode: reply?.body["code"], values: readValues({ host, node }) };
}

test.each([
  [{}],
  [{ runs: {} }],
  [{ runs: [["n9", 1, 0, [1]]] }],
  [{ runs: [["n2", -1, 0, [1]]] }],
  [{ runs: [["n2", 1, 0.5, [1]]] }],
  [{ runs: [["n2", 1, 0]] }],
  [{ runs: [["n2", 1, 0, [1.5]]] }],
  [{ runs: [["n2", 1, 0, ["{"]]] }],
  [{ runs: [["n2", 1, 0, [7]], null] }],
  [{ runs: [["n2", 1, 0, [7]]], at: "now" }],
  [{ runs: [["n2", 1, 0, [7]]], total: -1 }],
  [{ runs: [["n2", 1, 0, [7]]], echo: {} }],
])("stores nothing from the invalid push %j, and replies with an error", (body) => {
  expect(sendPush(body)).toEqual({ errorCode: 12, values: [] });
});

test("rejects a push from a client", () => {
  const { host, node } = startNode("tree");
  node.receive(line("c5", { type: "push", msg_id: 1, runs: [["n2", 1, 0, [7]]] }));
  const text = "push is only accepted from other nodes";
  const body = { type: "error", code: 12, text, in_reply_to: 1 };
  expect(host.take()).toEqual([message("c5", body)]);
});

test("rejects a timestamp that overflows to infinity", () => {
  const { host, node } = startNode("tree");
  // `ask` requests a sync response. The push has no `msg_id`, so it is rejected without a reply.
  node.receive(push([], { ask: true }).replace('"at":0', '"at":1e999'));
  expect(host.take()).toEqual([]);
  // The same push with a finite timestamp does get a sync response.
  node.receive(push([], { ask: true }));
  expect(host.take()).toHaveLength(1);
});

test("ignores pushes of another protocol version, and warns once", () => {
  const { host, node } = startNode("tree");
  // A missing version number also counts as another version.
  for (const v of [undefined, 1, 3]) node.receive(push([["n2", 1, 0, [7]]], { v, ask: true }));
  expect(host.logged).toEqual([
    expect.stringMatching(/^warn Ignoring n2: it uses a different protocol version/),
  ]);
  node.receive(line("c1", { type: "read", msg_id: 2 }));
  expect(host.take()).toEqual([message("c1", { type: "read_ok", messages: [], in_reply_to: 2 })]);
});

test("ignores unknown keys in a push", () => {
  const body = { runs: [["n2", 1, 0, [7, '"text"', "1.0"]]], path: ["n9"] };
  expect(sendPush(body)).toEqual({ errorCode: undefined, values: [7, "text", 1] });
});

test("buffers a value that has a huge log index, and allocates no space for the earlier indices", () => {
  const runs = [["n2", 1, Number.MAX_SAFE_INTEGER, [7]]];
  expect(sendPush({ runs })).toEqual({ errorCode: undefined, values: [] });
});

test("computes the encoded length of any value", () => {
  const boundaries = fc.constantFrom(0, 9, 10, -1, -10, 10 ** 15 - 1, 10 ** 15);
  fc.assert(
    fc.property(fc.oneof(boundaries, fc.maxSafeInteger(), fc.json()), (value) => {
      expect(encodedLength(value)).toBe(encodeValue(value).length);
    }),
  );
});
