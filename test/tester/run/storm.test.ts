import { expect, test } from "bun:test";
import { StormDiagnosis } from "../../../src/tester/run/storm.ts";

function diagnose(...batches: [count: number, dest: string, type: string][]): string {
  const diagnosis = new StormDiagnosis();
  for (const [count, dest, type] of batches) {
    for (let i = 0; i < count; i++) diagnosis.record("n0", dest, type);
  }
  return diagnosis.describe(100);
}

test("names the node, the request and the service of a retry loop", () => {
  expect(diagnose([1, "c1", "init_ok"], [100, "seq-kv", "cas"])).toStartWith(
    "Message storm: n0 sent 100 cas requests to seq-kv without replying to any client. Wait for",
  );
});

test("does not claim that a node is stuck if it replies to clients", () => {
  expect(diagnose([99, "lin-kv", "read"], [1, "c1", "read_ok"], [1, "lin-kv", "read"])).toStartWith(
    "Message storm: n0 sent 100 requests to lin-kv. Wait for",
  );
});

test("blames gossip if most messages go to other nodes, even if the last went to a service", () => {
  expect(diagnose([99, "n1", "gossip"], [1, "seq-kv", "cas"])).toContain("Forward a value only");
});
