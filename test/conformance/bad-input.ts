/** One test case for each row of the "Bad input" table in src/docs/node.md. */

import { init, INIT_OK, line, message, topology, TOPOLOGY_OK } from "../support/messages.ts";
import { broadcast, broadcastOk, read, readOk, forwarded } from "./cases.ts";

export interface Row {
  /** The table's first column, verbatim. */
  readonly input: string;
  /** The table's second column, verbatim. */
  readonly reply: string;
  /** The node's complete input. */
  readonly lines: readonly string[];
  /** The node's complete expected output. */
  readonly output: readonly unknown[];
}

/** A placeholder for error text, which these tests do not compare. */
export const ANY_TEXT = "(any text)";

function error(code: number, msgId = 7, dest = "c5"): unknown {
  return message(dest, { type: "error", code, text: ANY_TEXT, in_reply_to: msgId });
}

function request(body: object): string {
  return line("c5", { msg_id: 7, ...body });
}

function raw(src: string, dest: string, body: string): string {
  return `{"src":${src},"dest":${dest},"body":${body}}`;
}

const INIT_LINE = init(["n1", "n2", "n3"]);
const READ_BODY = '{"type":"read","msg_id":7}';

/** Cases for a node that has already received `init`. */
const AFTER_INIT: readonly Row[] = [
  row("invalid JSON, or a NUL byte", "none", [
    "hello",
    '{"src":',
    "{}{}",
    "\0",
    `\0${request({ type: "read" })}`,
  ]),
  row("`null`, an array or a number instead of an object", "none", [
    "null",
    "[]",
    "[{}]",
    "7",
    '"x"',
    "true",
  ]),
  row("`src` missing, empty or not a string", "none", [
    `{"dest":"n1","body":${READ_BODY}}`,
    raw('""', '"n1"', READ_BODY),
    raw("5", '"n1"', READ_BODY),
    raw("null", '"n1"', READ_BODY),
  ]),
  row(
    "`dest` missing, not a string, or another node's name",
    "error 12",
    [
      `{"src":"c5","body":${READ_BODY}}`,
      raw('"c5"', "{}", READ_BODY),
      raw('"c5"', '"n2"', READ_BODY),
    ],
    [error(12), error(12), error(12)],
  ),
  row("`body` missing or not an object", "none", [
    `{"src":"c5","dest":"n1"}`,
    raw('"c5"', '"n1"', "null"),
    raw('"c5"', '"n1"', "[1]"),
    raw('"c5"', '"n1"', '"read"'),
  ]),
  row(
    "`type` missing or not a string",
    "error 12",
    [request({}), request({ type: 5 }), request({ type: null }), line("c5", {})],
    [error(12), error(12), error(12)],
  ),
  row('`msg_id` not a safe integer, such as 1.5, "1" or 2^53 + 1', "none", [
    raw('"c5"', '"n1"', '{"type":"read","msg_id":1.5}'),
    raw('"c5"', '"n1"', '{"type":"read","msg_id":"1"}'),
    raw('"c5"', '"n1"', '{"type":"read","msg_id":9007199254740993}'),
    raw('"c5"', '"n1"', '{"type":"read","msg_id":-1e300}'),
    raw('"c5"', '"n1"', '{"type":"read","msg_id":true}'),
  ]),
  row(
    "an unknown type",
    "error 10",
    [
      request({ type: "x" }),
      request({ type: "" }),
      request({ type: "__proto__" }),
      line("n2", { type: "x" }),
    ],
    [error(10), error(10), error(10)],
  ),
  row(
    "`broadcast` without `message`",
    "error 12",
    [request({ type: "broadcast" }), line("n2", { type: "broadcast" })],
    [error(12)],
  ),
  row(
    "`broadcast` of a value nested a million levels deep",
    "error 12",
    [
      raw(
        '"c5"',
        '"n1"',
        `{"type":"broadcast","msg_id":7,"message":${"[".repeat(1e6)}${"]".repeat(1e6)}}`,
      ),
    ],
    [error(12)],
  ),
  row(
    "`broadcast` of a value of more than 524,288 characters",
    "error 12",
    [request({ type: "broadcast", message: "x".repeat(2 ** 19 - 1) })],
    [error(12)],
  ),
  row(
    "any other message nested more than 1,000 levels deep",
    "error 12",
    [raw('"c5"', '"n1"', `{"type":"x","msg_id":7,"x":${"[".repeat(999)}${"]".repeat(999)}}`)],
    [error(12)],
  ),
  row(
    "`topology` that is not a map from names to lists of names",
    "error 12",
    [
      request({ type: "topology" }),
      request({ type: "topology", topology: ["n2"] }),
      request({ type: "topology", topology: null }),
      request({ type: "topology", topology: { n1: "n2" } }),
      request({ type: "topology", topology: { n1: [2] } }),
      request({ type: "topology", topology: { n2: null } }),
    ],
    Array.from({ length: 6 }, () => error(12)),
  ),
  row(
    "a second `init` with the same names",
    "`init_ok`; state is kept",
    [init(["n3", "n2", "n1"])],
    [INIT_OK],
  ),
  row(
    "a second `init` with different names",
    "error 12; state is kept",
    [
      request({ type: "init", node_id: "n1", node_ids: ["n1", "n2"] }),
      request({ type: "init", node_id: "n1", node_ids: ["n1", "n2", "n4"] }),
      request({ type: "init", node_id: "n2", node_ids: ["n1", "n2", "n3"] }),
    ],
    [error(12), error(12), error(12)],
  ),
  row("an unsolicited reply", "none", [
    line("n2", { type: "broadcast_ok", in_reply_to: 1 }),
    line("c9", { type: "x", in_reply_to: 0, msg_id: 1 }),
    line("n2", { type: "error", in_reply_to: 5, code: 13, text: "x" }),
  ]),
];

/**
 * Builds a case that sends a broadcast before the bad input and a read after it, to check that the
 * node still works.
 */
function row(
  input: string,
  reply: string,
  lines: readonly string[],
  output: readonly unknown[] = [],
): Row {
  return {
    input,
    reply,
    lines: [INIT_LINE, topology([]), broadcast(5, 1), ...lines, read(2)],
    output: [INIT_OK, TOPOLOGY_OK, broadcastOk(1), ...output, readOk([5], 2)],
  };
}

const INIT_BODY = { type: "init", node_id: "n1", node_ids: ["n1"] };

export const BAD_INPUT: readonly Row[] = [
  ...AFTER_INIT,
  {
    input: "a client request before `init`",
    reply: "error 11, from the name in `dest`",
    lines: [
      request({ type: "read" }),
      line("c6", { type: "read", msg_id: 8 }, "n9"),
      line("c6", { msg_id: 9 }, "n9"),
      init(["n1"]),
    ],
    output: [
      error(11),
      message("c6", { type: "error", code: 11, text: ANY_TEXT, in_reply_to: 8 }, "n9"),
      message("c6", { type: "error", code: 12, text: ANY_TEXT, in_reply_to: 9 }, "n9"),
      INIT_OK,
    ],
  },
  {
    input: "a peer message before `init`",
    reply: "none; the message is dropped",
    lines: [
      broadcast(5, 1, "n2"),
      broadcast(6, undefined, "n2"),
      line("n2", { msg_id: 3 }),
      INIT_LINE,
      read(2),
    ],
    output: [INIT_OK, readOk([], 2)],
  },
  {
    input: "`init` without `node_id`, or with one that is not in `node_ids`",
    reply: "error 12",
    lines: [
      request({ ...INIT_BODY, node_id: undefined }),
      request({ ...INIT_BODY, node_id: "n2" }),
      request({ ...INIT_BODY, node_id: 1 }),
      init(["n1"]),
    ],
    output: [error(12), error(12), error(12), INIT_OK],
  },
  {
    input: "`init` with `node_ids` missing, empty, with duplicates, or not a list of names",
    reply: "error 12",
    lines: [
      ...[undefined, [], ["n1", "n1"], "n1", { n1: true }, ["n1", ""], ["n1", null]].map((ids) =>
        request({ ...INIT_BODY, node_ids: ids }),
      ),
      init(["n1"]),
    ],
    output: [...Array.from({ length: 7 }, () => error(12)), INIT_OK],
  },
  {
    input: "a topology that omits this node",
    reply: "`topology_ok`; the node has no neighbours",
    lines: [
      INIT_LINE,
      line("c1", { type: "topology", topology: { n2: ["n1"] }, msg_id: 1 }),
      broadcast(5, 1),
    ],
    output: [INIT_OK, TOPOLOGY_OK, broadcastOk(1)],
  },
  {
    input: "a topology that lists this node, unknown nodes or duplicates as neighbours",
    reply: "`topology_ok`; those entries are ignored",
    lines: [INIT_LINE, topology(["n1", "n9", "c5", "", "n2", "n2", "__proto__"]), broadcast(5, 1)],
    output: [INIT_OK, TOPOLOGY_OK, broadcastOk(1), forwarded("n2", 5)],
  },
  {
    input: "`broadcast` with a `g_id` from a client or an unknown node",
    reply: "no `gossip_ok`; the value is stored",
    lines: [
      INIT_LINE,
      topology([]),
      line("c5", { type: "broadcast", message: 5, g_id: 1 }),
      line("n9", { type: "broadcast", message: 6, g_id: 1 }),
      read(2),
    ],
    output: [INIT_OK, TOPOLOGY_OK, readOk([5, 6], 2)],
  },
];
