import { describe, expect, test } from "bun:test";
import { findExchanges } from "../../../src/harness/journal/exchanges.ts";
import { deliver, type Sent } from "../explain/journal.ts";

/** For each exchange, the positions of its messages among those sent. */
function pair(...messages: readonly Sent[]): readonly (readonly number[])[] {
  return findExchanges(deliver(messages)).map(({ request, reply }) =>
    reply === undefined ? [request.id] : [request.id, reply.id],
  );
}

const REQUEST: Sent = ["n0", "n1", { msg_id: 1 }];
const REPLY: Sent = ["n1", "n0", { in_reply_to: 1 }];

test("tells apart the requests of two clients that use the same msg_id", () => {
  expect(
    pair(
      ["c1", "n0", { msg_id: 1 }],
      ["c2", "n0", { msg_id: 1 }],
      ["n0", "c2", { in_reply_to: 1 }],
      ["n0", "c1", { in_reply_to: 1 }],
    ),
  ).toEqual([
    [0, 3],
    [1, 2],
  ]);
});

test("pairs the replies to a reused msg_id if the requests do not overlap", () => {
  expect(pair(REQUEST, REPLY, REQUEST, REPLY)).toEqual([
    [0, 1],
    [2, 3],
  ]);
});

test("does not guess which of two open requests a reply answers", () => {
  expect(pair(REQUEST, REQUEST, REPLY, REPLY)).toEqual([[0], [1], [2], [3]]);
});

test("lists a second reply apart", () => {
  expect(pair(REQUEST, REPLY, REPLY)).toEqual([[0, 1], [2]]);
});

test("pairs a client's request with a reply from another node, as the client does", () => {
  expect(pair(["c1", "n0", { msg_id: 1 }], ["n1", "c1", { in_reply_to: 1 }])).toEqual([[0, 1]]);
});

test.each<[string, Sent[2], number[][]]>([
  ["is not a reply if its msg_id is 0 too", { type: "gossip", msg_id: 0 }, [[0], [1]]],
  ["is a reply if its type says so", { type: "gossip_ok", msg_id: 0 }, [[0, 1]]],
  ["is a reply if it has no msg_id", { type: "ack" }, [[0, 1]]],
  ["is a reply if it has an ID of its own", { type: "ack", msg_id: 1 }, [[0, 1]]],
])("a message with an in_reply_to of 0 %s", (_, content, expected) => {
  const first: Sent = ["n0", "n1", { type: "gossip", msg_id: 0 }];
  expect(pair(first, ["n1", "n0", { ...content, in_reply_to: 0 }])).toEqual(expected);
});

describe("a client's request", () => {
  const ASKED: Sent = ["c1", "n0", { msg_id: 1 }];
  const FORWARDED: Sent = ["c1", "n1", { msg_id: 1 }];
  const ANSWER: Sent = ["n1", "c1", { in_reply_to: 1 }];

  test.each<[string, Sent[], number[][]]>([
    ["to another node", [ASKED, FORWARDED, ANSWER], [[0, 2], [1]]],
    ["to the same node", [ASKED, ASKED, ANSWER], [[0, 2], [1]]],
    ["after the reply", [ASKED, ANSWER, FORWARDED, ANSWER], [[0, 1], [2], [3]]],
  ])("gets the reply, although it was forwarded %s", (_, messages, expected) => {
    expect(pair(...messages)).toEqual(expected);
  });

  test("is not taken for a copy because a node has used its msg_id", () => {
    expect(
      pair(
        ASKED,
        ["c1", "n1", { msg_id: 2 }],
        ["c1", "n0", { msg_id: 2 }],
        ["n0", "c1", { in_reply_to: 2 }],
      ),
    ).toEqual([[0], [1], [2, 3]]);
  });
});
