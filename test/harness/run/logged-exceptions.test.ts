/** Errors without a stack trace. stack-traces.test.ts covers the exceptions that have one. */

import { describe, expect, test } from "bun:test";
import { excerptLog } from "../../../src/harness/clusters/log-excerpt.ts";
import {
  describeException,
  ExceptionCollector,
} from "../../../src/harness/run/logged-exceptions.ts";
import { type PacketContent } from "../../../src/harness/run/network.ts";
import { goFailure, goLine } from "../../support/go-log.ts";

/** Text for a node's log, or the body of its message to a peer. */
type Output = string | PacketContent;

/** Each output comes a millisecond after the previous one. */
function quote(outputs: Record<string, readonly Output[]>, crashed: string[] = []): string[] {
  let nowMs = 0;
  const collector = new ExceptionCollector({ now: () => nowMs });
  for (const [node, list] of Object.entries(outputs)) {
    for (const output of list) {
      nowMs++;
      if (typeof output !== "string") collector.onPeerMessage(node, output);
      else for (const line of output.split("\n")) collector.push(node, line);
    }
  }
  return collector.list(crashed).map((exception) => describeException(exception, null));
}

function error(text: unknown, code: unknown = 13): PacketContent {
  return { type: "error", in_reply_to: 1, code, text };
}

const REPLIED = "n0 replied to a peer with error 13 (crash)";
const TRACEBACK = 'Traceback (most recent call last):\n  File "a.py", line 3\nKeyError: 7';
const RUST_PREFIX = "[2026-03-04T05:06:07.000008Z ERROR maelstrom::runtime]";

describe("an error reply", () => {
  test.each([
    [10, "not-supported"],
    [12, "malformed-request"],
    [13, "crash"],
  ])("with code %d is quoted", (code, name) => {
    expect(quote({ n0: [error("bad", code)] })).toEqual([
      `n0 replied to a peer with error ${code} (${name}): bad`,
    ]);
  });

  test.each([0, 1, 11, 14, 20, 21, 22, 30, 1000, "13", null])("with code %j is not", (code) => {
    expect(quote({ n0: [error("bad", code)] })).toEqual([]);
  });

  test("must have the type `error`", () => {
    expect(quote({ n0: [{ ...error("bad"), type: "gossip" }] })).toEqual([]);
  });

  test.each<[string, unknown, string]>([
    ["missing", undefined, ""],
    ["blank", " \n", ""],
    ["a number", 7, ""],
    ["an object", { toString: 1 }, ""],
    ["huge", "x".repeat(1_000_000), `: ${"x".repeat(200)}…`],
    ["coloured", "\u001B[31mbad\u001B[0m\u001B[2J", String.raw`: bad\u001b[2J`],
    ["several lines", "\nbad\r\nworse", ": bad"],
    ["a traceback", TRACEBACK, ": KeyError: 7"],
  ])("is quoted on one short line if its text is %s", (_, text, suffix) => {
    expect(quote({ n0: [error(text)] })).toEqual([REPLIED + suffix]);
  });

  test("is grouped with those that have its code, and differ only in their numbers", () => {
    const replies = { n0: [error("key 1")], n1: [error("key 22")], n2: [error("key 1", 12)] };
    expect(quote(replies)).toEqual([
      "n0 and n1 replied to a peer with error 13 (crash): key 1",
      "n2 replied to a peer with error 12 (malformed-request): key 1",
    ]);
  });

  test("is quoted even if the node crashed, unlike an error in that node's log", () => {
    expect(quote({ n0: [error("bad")], n1: [goFailure("worse")] }, ["n0", "n1"])).toEqual([
      `${REPLIED}: bad`,
    ]);
  });
});

describe("a log", () => {
  test.each([
    ["a Go handler", goFailure("bad"), "bad"],
    ["a Go callback", goLine("callback error: bad"), "callback error: bad"],
    ["a Go callback, with log.Lshortfile", "node.go:9: callback error: bad", "callback error: bad"],
    ["a Rust handler", `${RUST_PREFIX} process_request error: bad`, "process_request error: bad"],
    [
      "a Rust handler, in colour",
      "[\u001B[31mERROR\u001B[0m maelstrom::runtime\u001B[90m]\u001B[0m process_request error: bad",
      "process_request error: bad",
    ],
  ])("is quoted for the failure of %s", (_, log, reason) => {
    expect(quote({ n0: ["before", log, "after"] })).toEqual([`n0 logged an error: ${reason}`]);
  });

  test("is quoted if Go's dump of a batch of values takes over 1,000 characters", () => {
    const values = Array.from({ length: 100 }, (_, index) => index);
    const log = goFailure("bad", { type: "gossip", values });
    expect(log.indexOf("\n")).toBeGreaterThan(1000);
    expect(quote({ n0: [log] })).toEqual(["n0 logged an error: bad"]);
  });

  test.each([
    goLine('Received {n1 n0 {"note":"callback error: bad"}}'),
    goLine('Sent {"note":"maelstrom::runtime] process_request error: bad"}'),
    goLine('Sent {"note":"Exception handling maelstrom.Message{}:'),
    goLine("Exception handling for {n1 n2}:"),
    "totals: 5 sent, callback error: 0",
    "[ERROR my_node] process_request error: bad",
    // A structured logger escapes the newline, so the next line is not the error.
    `level=INFO ${goFailure("bad").replace("\n", String.raw`\n`)}`,
  ])("is not quoted for %s", (line) => {
    expect(quote({ n0: [line, "after"] })).toEqual([]);
  });

  test("does not have its next entry quoted if a Go handler's error is empty", () => {
    const log = goFailure("") + goLine("Sent {}");
    expect(quote({ n0: [log, error(undefined)] })).toEqual([REPLIED]);
  });

  test("keeps the excerpt of a later crash, which starts at the panic or shows the last lines", () => {
    const rest = Array.from({ length: 100 }, (_, index) => goLine(`Sent ${index}`));
    const errors = [...goFailure("bad").split("\n"), goLine("callback error: bad")];
    const panic = ["panic: worse", "goroutine 1 [running]:", "main.main()", "\tmain.go:9 +0x1"];
    expect(excerptLog([...errors, ...panic], "n0.log")).toBe(
      `Error in stderr (n0.log):\n  ${panic.join("\n  ")}`,
    );
    const neutral = errors.map(() => goLine("Sent"));
    expect(excerptLog([...errors, ...rest], "n0.log")).toBe(
      excerptLog([...neutral, ...rest], "n0.log"),
    );
  });
});

test.each<[string, Output]>([
  ["a handler's timeout", goFailure("forward: context deadline exceeded")],
  ["a timeout with text after it", goFailure("context deadline exceeded (peer n1)")],
  ["a reply about a timeout", error("context deadline exceeded")],
  ["a callback's nil error", goLine("callback error: <nil>")],
])("in Go, %s is not quoted, and does not hide a later error", (_, routine) => {
  expect(quote({ n0: [routine] })).toEqual([]);
  expect(quote({ n0: [routine, error("bad")] })).toEqual([`${REPLIED}: bad`]);
});

describe("precedence", () => {
  test("a node's first error is quoted, and its log is preferred to its replies", () => {
    expect(quote({ n0: [error("first"), error("second")] })).toEqual([`${REPLIED}: first`]);
    const outputs = [error("reply"), goFailure("first"), goFailure("second"), error("reply")];
    expect(quote({ n0: outputs })).toEqual(["n0 logged an error: first"]);
  });

  test("a node's stack trace displaces earlier errors, and outlasts later ones", () => {
    const errors = [error(TRACEBACK.replace("Key", "Value")), goFailure("bad")];
    expect(quote({ n0: [...errors, TRACEBACK, ...errors] })).toEqual([
      "n0 logged an exception: KeyError: 7",
    ]);
  });

  test("a stack trace is quoted even if it is about a timeout", () => {
    expect(quote({ n0: ["panic: context deadline exceeded"] })).toHaveLength(1);
  });

  test("a stack trace comes first, however many other nodes had an error before it", () => {
    const outputs = { n0: [error("a")], n1: [error("b")], n2: [goFailure("c")], n3: [TRACEBACK] };
    expect(quote(outputs)).toEqual([
      "n3 logged an exception: KeyError: 7",
      "n2 logged an error: c",
      `${REPLIED}: a`,
    ]);
  });
});
