import { expect, test } from "bun:test";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { parseFinding } from "../../../src/cli/saved/format.ts";
import { describeTest, excludingOption, type GivenTest } from "../../../src/cli/saved/select.ts";

function given(args: string): GivenTest {
  return parseFuzzArgs(`--challenge 6c ${args}`.trim().split(" "))!.test;
}

test.each([
  ["", "", undefined],
  ["", "--seed 5 --virtual --recovery 30 --test-count 2 --bin ./node", undefined],
  ["", "--latency 50", undefined],
  ["", "--latency 0", "latency"],
  ["", "--no-faults", "no-faults"],
  ["", "--node-count 2", "node-count"],
  ["", "--nodes a,b", "nodes"],
  ["", "--rate 1000", "rate"],
  ["--node-count 2 --latency 0", "--node-count 2 --latency 0", undefined],
  ["--node-count 2", "--node-count 4", "node-count"],
  ["", "--consistency-models read-uncommitted", "consistency-models"],
  ["--durable", "", "durable"],
])("a finding of a search with %j is excluded from one with %j by %j", (first, second, name) => {
  const finding = parseFinding(`eddy finding 1
    failure: G1b
    kind: safety G1b
    found with: ${describeTest(given(first)).join(" ")}
    runs: 1
    -w txn-rw-register --node-count 3 --latency 50 --rate 0 --seed 1
    0s isolate n0
    end`);
  expect(excludingOption(finding, given(second))).toBe(name);
});
