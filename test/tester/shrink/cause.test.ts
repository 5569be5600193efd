import { expect, test } from "bun:test";
import { causeOf, type NetworkEvent } from "../../../src/tester/shrink/cause.ts";

function received(src: string, type: string, message?: number): NetworkEvent {
  const content = { type, message };
  return { type: "recv", id: 0, src, dest: "n1", body: "", content, timeMs: 0 };
}

test("a value that came after the last read was not lost", () => {
  const events = [
    received("n0", "hello"),
    received("c1", "read"),
    received("n0", "broadcast", 7001),
  ];
  expect(causeOf(events, { kind: "missing", node: "n1", value: 7001, text: "" })).toBe("");
});

test("who has told a value before it was killed has not told nobody", () => {
  const client = { ...received("c1", "broadcast", 7001), dest: "n0" };
  const toNode = { ...received("n0", "broadcast", 7001) };
  const events: readonly NetworkEvent[] = [
    { ...received("c0", "init"), dest: "n0" },
    client,
    { ...toNode, type: "send" },
    { ...toNode, type: "drop" },
    { ...received("c2", "init"), dest: "n0" },
    received("c3", "read"),
    { ...received("n1", "read_ok"), type: "send", src: "n1", dest: "c3" },
  ];
  expect(causeOf(events, { kind: "missing", node: "n1", value: 7001, text: "" })).toBe(
    "n0 sent 7001 to n1 once. That message was dropped, with no further retry.",
  );
});
