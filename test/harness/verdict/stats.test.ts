import { describe, expect, test } from "bun:test";
import { writeEdn } from "../../../src/harness/history/edn.ts";
import { verdictToEdn } from "../../../src/harness/store/results.ts";
import { type AvailabilityGoal } from "../../../src/harness/verdict/stats.ts";
import { type WorkloadName } from "../../../src/harness/workloads/index.ts";
import { checkBroadcast } from "./histories.ts";

function statsEdn(lines: string, workload: WorkloadName = "broadcast"): string {
  return writeEdn(verdictToEdn(checkBroadcast(lines, { workload })).get("stats") ?? null);
}

describe("the :stats section", () => {
  test("groups completed client operations by :f, in alphabetical order", () => {
    const lines = `
      0 invoke read nil
      n info start-partition nil
      0 ok read []
      1 invoke broadcast 1
      2 invoke broadcast 2
      1 fail broadcast 1
      2 info broadcast 2
      3 invoke read nil`;
    expect(statsEdn(lines)).toBe(
      "{:valid? false, :count 3, :ok-count 1, :fail-count 1, :info-count 1, :by-f " +
        "{:broadcast {:valid? false, :count 2, :ok-count 0, :fail-count 1, :info-count 1}, " +
        ":read {:valid? true, :count 1, :ok-count 1, :fail-count 0, :info-count 0}}}",
    );
  });

  test("reports :valid? true for a history without client operations", () => {
    expect(statsEdn("n info start-partition nil")).toBe(
      "{:valid? true, :count 0, :ok-count 0, :fail-count 0, :info-count 0, :by-f {}}",
    );
  });

  test("reports :valid? true overall even though a deliberate client crash never succeeds", () => {
    expect(statsEdn("0 invoke crash nil\n0 info crash nil", "kafka")).toBe(
      "{:valid? true, :count 1, :ok-count 0, :fail-count 0, :info-count 1, :by-f " +
        "{:crash {:valid? false, :count 1, :ok-count 0, :fail-count 0, :info-count 1}}}",
    );
  });
});

function availabilityEdn(lines: string, availability: AvailabilityGoal | undefined): string {
  const results = verdictToEdn(checkBroadcast(lines, { availability }));
  return writeEdn(results.get("availability") ?? null);
}

describe("availability", () => {
  const lines = `
    0 does read []
    0 invoke read nil
    0 fail read nil
    0 does read []
    0 invoke read nil
    0 info read nil
    1 invoke read nil`;
  test.each([
    [undefined, true],
    [0, true],
    [0.5, true],
    [0.51, false],
    ["total", false],
  ] as const)("with a goal of %p, a 50%% success rate gives :valid? %p", (goal, isValid) => {
    expect(availabilityEdn(lines, goal)).toBe(`{:valid? ${isValid}, :ok-fraction 0.5}`);
  });

  test(":ok-fraction is the integer 1 for an empty history, and 1.0 if every operation succeeded", () => {
    expect(availabilityEdn("", "total")).toBe("{:valid? true, :ok-fraction 1}");
    expect(availabilityEdn("0 does read []", "total")).toBe("{:valid? true, :ok-fraction 1.0}");
  });

  test("9 successes out of 10 meet a goal of 0.9", () => {
    const reads = `${"0 does read []\n".repeat(9)} 0 invoke read nil\n 0 fail read nil`;
    expect(availabilityEdn(reads, 0.9)).toBe("{:valid? true, :ok-fraction 0.9}");
  });

  test("a missed goal makes the whole run invalid", () => {
    expect(checkBroadcast(lines, { availability: "total" }).validity).toBe(false);
  });
});

test("errors are grouped by operation and by text, ignoring numbers, and the largest group comes first", () => {
  const lines = `
    0 invoke read nil
    0 fail read nil |:error [:crash "boom"]
    1 invoke broadcast 0
    1 fail broadcast 0 |:error [:txn-conflict "expected 3, had 12"]
    0 invoke broadcast 1
    0 fail broadcast 1 |:error [:txn-conflict "expected 4, had 5"]
    2 invoke broadcast 2
    2 info broadcast 2 |:error :net-timeout
    5 invoke broadcast 3
    5 info broadcast 3 |:error "indeterminate: Malformed RPC response: it lacks a key"
    1000000000 invoke broadcast 4
    1000000000 info broadcast 4 |:error :net-timeout
    0 does read []`;
  const errors = (nodes?: readonly string[]): unknown[] =>
    checkBroadcast(lines, { nodes, concurrency: 3 }).errors.map(
      ({ f, text, isTimeout, count, nodes }) => [f, text, isTimeout, count, nodes],
    );
  expect(errors(["n1", "n2", "n3"])).toEqual([
    ["broadcast", 'txn-conflict "expected 3, had 12"', false, 2, ["n1", "n2"]],
    ["broadcast", "timeout", true, 2, ["n1", "n3"]],
    ["read", 'crash "boom"', false, 1, ["n1"]],
    ["broadcast", "malformed reply: it lacks a key", false, 1, ["n3"]],
  ]);
  // Without node names, errors are attributed to workers.
  expect(errors()[0]).toEqual(["broadcast", 'txn-conflict "expected 3, had 12"', false, 2, [0, 1]]);
});

test("Maelstrom's malformed-response error is reduced to its cause", () => {
  const error =
    "indeterminate: Malformed RPC response. Maelstrom sent node n0 the following request:\\n\\n{:msg_id 3}\\n\\nThis is malformed because:\\n\\n{:txn (not (sequential? 7))}\\n\\nSee doc/protocol.md";
  const [malformed] = checkBroadcast(
    `0 invoke broadcast 1\n0 info broadcast 1 |:error "${error}"`,
  ).errors;
  expect(malformed?.text).toBe("malformed reply: {:txn (not (sequential? 7))}");
});
