import { describe, expect, test } from "bun:test";
import { LIST, validateReply, RequestError } from "../../../src/harness/run/clients.ts";
import { writeEdn } from "../../../src/harness/history/edn.ts";
import { type PacketContent } from "../../../src/harness/run/network.ts";
import { withExactNumbers } from "../../../src/harness/run/wire.ts";

/** Validates `reply` as the reply to a `read` request. */
function read(reply?: PacketContent): PacketContent | RequestError {
  return validateReply(reply, "read_ok", { payload: "messages", kind: LIST });
}

function errorFor(reply: PacketContent): RequestError {
  const result = read(reply);
  if (result instanceof RequestError) return result;
  throw new Error("Expected an invalid reply");
}

describe("a reply", () => {
  test("is valid with a type, in_reply_to, the payload and an optional msg_id", () => {
    const plain = { type: "read_ok", in_reply_to: 1, messages: [1] };
    expect(read(plain)).toBe(plain);
    const numbered = { ...plain, msg_id: 7 };
    expect(read(numbered)).toBe(numbered);
  });

  test("is valid with null in place of an empty list, as in Maelstrom's schema", () => {
    const empty = { type: "read_ok", in_reply_to: 1, messages: null };
    expect(read(empty)).toBe(empty);
  });

  test("that never arrives is a timeout", () => {
    expect(read()).toMatchObject({ kind: "timeout", isDefinite: false });
  });

  const errors: readonly [number, string, boolean][] = [
    [0, ":timeout", false],
    [1, ":node-not-found", true],
    [10, ":not-supported", true],
    [11, ":temporarily-unavailable", true],
    [12, ":malformed-request", true],
    [13, ":crash", false],
    [14, ":abort", true],
    [20, ":key-does-not-exist", true],
    [21, ":key-already-exists", true],
    [22, ":precondition-failed", true],
    [30, ":txn-conflict", true],
    [1000, ":unknown", false],
  ];
  for (const [code, name, isDefinite] of errors) {
    test(`with error code ${code} is recorded as ${name}, which is ${isDefinite ? "a definite" : "an indefinite"} error`, () => {
      const error = errorFor({ type: "error", in_reply_to: 1, code, text: "no" });
      expect(writeEdn(error.historyFields.error ?? null)).toBe(`[${name} "no"]`);
      expect(error).toMatchObject({ kind: "error", isDefinite });
    });
  }
});

test("treats an error code as unknown if it is written as a float", () => {
  const text = '{"type":"error","in_reply_to":1,"code":11.0}';
  expect(read(withExactNumbers({}, text))).toMatchObject({
    kind: "error",
    isDefinite: false,
    message: "unknown: null",
  });
});

test("a malformed reply is recorded in Jepsen's exception format", () => {
  const { exception = null } = errorFor({ type: "read_ok" }).historyFields;
  expect(writeEdn(exception)).toBe(
    "{:via [{:type clojure.lang.ExceptionInfo, " +
      ':message "Malformed RPC response: missing key \\"messages\\"", ' +
      ':data {:type :malformed-rpc-response, :body {:type "read_ok"}}}], ' +
      ':cause "Malformed RPC response: missing key \\"messages\\"", ' +
      ':data {:type :malformed-rpc-response, :body {:type "read_ok"}}}',
  );
});

test("accepts a reply with a 64-bit msg_id, as Maelstrom does", () => {
  const reply = { type: "add_ok", in_reply_to: 1, msg_id: JSON.rawJSON("8150787197934788991") };
  expect(validateReply(reply, "add_ok", {})).toBe(reply);
});
