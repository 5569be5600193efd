import { describe, expect, test } from "bun:test";
import {
  excerpt,
  printable,
  shellQuote,
  formatValue,
  toSentence,
} from "../../../src/harness/history/text.ts";

describe("displaying untrusted text", () => {
  test("escapes control characters and bidi overrides", () => {
    expect(printable("a\u001B[2Jb\u009B\u0000")).toBe("a\\u001b[2Jb\\u009b\\u0000");
    expect(printable("\u202Eabc\u2066\u061C")).toBe("\\u202eabc\\u2066\\u061c");
    expect(printable("\r\u2028")).toBe("\\u000d\\u2028");
  });

  test("leaves newlines, tabs, non-Latin scripts and surrogate pairs alone", () => {
    const text = "one\n\ttwo שלום 😀 é";
    expect(printable(text)).toBe(text);
    expect(excerpt(text)).toBe(text);
  });

  test("truncates at 200 characters without splitting a surrogate pair", () => {
    expect(excerpt("a".repeat(200))).toBe("a".repeat(200));
    expect(excerpt("a".repeat(201))).toBe(`${"a".repeat(200)}…`);
    expect(excerpt(`${"a".repeat(199)}😀`)).toBe(`${"a".repeat(199)}…`);
  });
});

test("a value is formatted as one truncated line of EDN", () => {
  expect(formatValue("two\nlines \u202E")).toBe('"two\\nlines \\u202e"');
  expect(formatValue("long".repeat(1000))).toHaveLength(201);
});

test("a shell argument is quoted only if necessary", () => {
  expect(["./node.ts", "a b", "it's"].map(shellQuote)).toEqual([
    "./node.ts",
    "'a b'",
    `'it'\\''s'`,
  ]);
});

test.each([
  ["key 0 is not linearizable", "Key 0 is not linearizable."],
  ["n1 did not reply to txn", "n1 did not reply to txn."],
  ["alpha did not reply to txn", "alpha did not reply to txn."],
  ["garbage-read: 7 was never appended", "garbage-read: 7 was never appended."],
  ["Node n1 exited.", "Node n1 exited."],
  ["Node n1 wrote:\n    hello", "Node n1 wrote:\n    hello"],
])("toSentence formats %j as %j", (clause, sentence) => {
  expect(toSentence(clause, ["n1", "alpha"])).toBe(sentence);
});
