import { expect, test } from "bun:test";
import { StormDiagnosis } from "../../../src/harness/run/storm.ts";

type Batch = [count: number, dest: string, type: unknown];

/** Diagnoses a storm in which n0 gets two client requests and sends these batches of messages. */
function diagnose(...batches: Batch[]): string {
  const diagnosis = new StormDiagnosis();
  for (const type of ["init", "topology", "add", "read"]) diagnosis.recordRequest({ type });
  for (const [count, dest, type] of batches) {
    for (let i = 0; i < count; i++) diagnosis.record("n0", dest, { type });
  }
  return diagnosis.describe();
}

test("gives no advice from the counts alone, and mentions --faithful", () => {
  expect(diagnose([2, "n1", "add"], [99, "n1", "error"])).toBe(
    "Message storm: the nodes sent each other 99 error and 2 add messages for 2 client requests. " +
      "Maelstrom would keep running. To continue to a verdict, use eddy test --faithful.",
  );
});

test("states what an echo's node sent, and suggests both forwarding and retries as causes", () => {
  const diagnosis = new StormDiagnosis();
  diagnosis.record("n0", "n1", { type: "add" });
  const echo = { src: "n0", dest: "n1", body: '{"type":"add"}', timeMs: 0 };
  expect(diagnosis.describe({ echo })).toContain(
    "n0 sent the same message to n1 many times in quick succession. " +
      "Look for forwarded duplicates or rapid retries.",
  );
});

test("counts the messages between nodes first, even if a service got more", () => {
  expect(diagnose([60, "seq-kv", "cas"], [70, "seq-kv", "read"], [50, "n1", "add"])).toStartWith(
    "Message storm: the nodes sent each other 50 add messages for 2 client requests. " +
      "They also sent 70 read and 60 cas requests to seq-kv. ",
  );
});

test("lists the three commonest types, and counts the rest together with untyped messages", () => {
  const batches = ["a", "b", "c", "d", null].map((type, index): Batch => [index + 1, "n1", type]);
  expect(diagnose(...batches)).toContain(" 4 d, 3 c, 2 b and 6 other messages ");
});

test("names a node that is stuck in a retry loop, but not one that replies to clients", () => {
  expect(diagnose([1, "c1", "init_ok"], [100, "seq-kv", "cas"])).toContain(
    "n0 sent its last 100 requests without replying to any client.",
  );
  const replying = diagnose([99, "lin-kv", "read"], [1, "c1", "read_ok"], [1, "lin-kv", "read"]);
  expect(replying).not.toContain("without replying");
});
