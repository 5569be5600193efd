import { expect, test } from "bun:test";
import { StormDiagnosis } from "../../../src/tester/run/storm.ts";

/** Returns the diagnosis of a message storm in which n0 sends these batches of messages. */
function diagnose(...batches: [count: number, dest: string, type: string][]): string {
  const diagnosis = new StormDiagnosis();
  for (const [count, dest, type] of batches) {
    for (let i = 0; i < count; i++) diagnosis.record("n0", dest, type);
  }
  return diagnosis.describe(100);
}

test("the diagnosis of a retry loop names the node, the request type and the service", () => {
  expect(diagnose([1, "c1", "init_ok"], [100, "seq-kv", "cas"])).toStartWith(
    "Message storm: n0 sent 100 cas requests to seq-kv without replying to any client. Wait for",
  );
});

test("if a node replies to clients, the diagnosis does not claim that the node is stuck", () => {
  expect(diagnose([99, "lin-kv", "read"], [1, "c1", "read_ok"], [1, "lin-kv", "read"])).toStartWith(
    "Message storm: n0 sent 100 requests to lin-kv. Wait for",
  );
});

test("the diagnosis blames gossip if most messages went to nodes, even if the last message went to a service", () => {
  expect(diagnose([99, "n1", "gossip"], [1, "seq-kv", "cas"])).toContain("Forward a value only");
});
