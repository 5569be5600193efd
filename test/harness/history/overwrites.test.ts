import { expect, test } from "bun:test";
import { OverwriteDetector, type Overwrite } from "../../../src/harness/history/overwrites.ts";
import { summarizeVerdict } from "../../../src/harness/verdict/summary.ts";
import { checkBroadcast, reasonTexts } from "../verdict/histories.ts";

/**
 * Replays steps such as "n0 read 1; n1 write 2; n0 cas 3" on one key, and returns the lost updates.
 * "read nil" means that the key did not exist.
 */
function detect(steps: string): readonly Overwrite[] {
  const detector = new OverwriteDetector();
  for (const [messageId, step] of steps.split("; ").entries()) {
    const [node = "", type, text] = step.split(" ");
    const value = Number(text);
    const request = { type, key: "k", [type === "cas" ? "to" : "value"]: value };
    const reply = text === "nil" ? { type: "error", code: 20 } : { type: `${type}_ok`, value };
    detector.record({ service: "seq-kv", node, messageId, request, reply });
  }
  return detector.overwrites;
}

const RACE = "n0 read nil; n1 read nil; n1 write 3; n0 write 2; n1 write 4";

test("reports the first write that replaces a value its node has not seen, and counts all such writes", () => {
  expect(detect(RACE)).toEqual([
    {
      service: "seq-kv",
      key: '"k"',
      write: { node: "n0", value: "2" },
      messageId: 3,
      overwritten: { node: "n1", value: "3" },
      count: 2,
    },
  ]);
});

test("reports two nodes that increment a key to the same value", () => {
  expect(detect("n0 read 1; n1 read 1; n1 write 2; n0 write 2")).toMatchObject([{ messageId: 3 }]);
});

test.each([
  [
    "a write by a node that has read the latest value",
    "n0 read nil; n1 write 1; n0 read 1; n0 write 2",
  ],
  ["a node that overwrites its own write", "n0 read nil; n0 write 1; n0 write 2"],
  ["writes by nodes that never read the key", "n0 write 1; n1 write 2; n0 write 3"],
  ["nodes that set the same initial value", "n0 read nil; n1 read nil; n1 write 0; n0 write 0"],
  [
    "a node that writes back the value it read, because seq-kv may treat that write as a no-op",
    "n0 read 1; n1 write 2; n0 write 1",
  ],
  ["a cas", "n0 read nil; n1 write 1; n0 cas 2"],
])("ignores %s", (_, steps) => {
  expect(detect(steps)).toEqual([]);
});

function reasonsForFinalRead(total: number): string[] {
  const lines = `0 does add 5\n0 invoke read nil |:final? true\n0 ok read ${total} |:final? true`;
  const options = { workload: "g-counter", overwrites: detect(RACE) } as const;
  return reasonTexts(summarizeVerdict(checkBroadcast(lines, options)));
}

test("the summary mentions a lost update only if the run is invalid", () => {
  expect(reasonsForFinalRead(2)[0]).toStartWith(
    'n0 wrote 2 to key "k" in seq-kv, overwriting the 3 from n1',
  );
  expect(reasonsForFinalRead(5)).toEqual([]);
});
