import { expect, test } from "bun:test";
import { parseTestArgs } from "../../../src/cli/spec/parse.ts";
import { Node } from "../../../src/node/node.ts";
import { extractFaults } from "../../../src/harness/run/faults/fault-records.ts";
import { runVirtual } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import {
  findPartitioningSeed,
  partitionsNetwork,
  nthSeed,
} from "../../../src/harness/workloads/seeds.ts";
import { type TestOptions } from "../../../src/harness/workloads/test-options.ts";

/** Runs the nemesis without any load, and returns the total duration of the partitions. */
async function measurePartitionsMs(options: TestOptions): Promise<number> {
  const { history } = await runVirtual({ ...options, rate: 0 }, (host) => new Node(host));
  const limitMs = options.timeLimitSeconds * 1000;
  return extractFaults(history).reduce(
    (sum, { startMs, endMs }) => sum + (endMs ?? limitMs) - startMs,
    0,
  );
}

test("predicts which seeds of challenge 6b partition the network", async () => {
  const seedsWithoutPartition: number[] = [];
  for (let seed = 1; seed <= 40; seed++) {
    const spec = parseSpec(`--challenge 6b --seed ${seed}`);
    const isPartitioned = (await measurePartitionsMs(spec)) > 0;
    expect([seed, partitionsNetwork(spec)]).toEqual([seed, isPartitioned]);
    if (!isPartitioned) seedsWithoutPartition.push(seed);
    const chosen = { ...spec, seed: findPartitioningSeed(spec) ?? NaN };
    // The chosen seed must partition the network for at least a tenth of the 20 s test.
    expect(await measurePartitionsMs(chosen)).toBeGreaterThan(1990);
  }
  expect(seedsWithoutPartition).toHaveLength(8);
});

test("without --seed, each run of a challenge gets a different seed that partitions the network", () => {
  const first = parseTestArgs(["--challenge", "6b", "--test-count", "30"])!;
  const specs = Array.from({ length: 30 }, (_, index) => ({
    ...first.spec,
    seed: nthSeed(first.spec, index + 1, first.choosesSeeds),
  }));
  expect(specs.filter((spec) => !partitionsNetwork(spec))).toEqual([]);
  expect(new Set(specs.map(({ seed }) => seed)).size).toBe(30);
});

test("an explicit --seed is kept, but the user is told if that seed causes no partition", () => {
  const command = parseTestArgs(["--challenge", "6b", "--seed", "2"])!;
  expect([1, 2].map((index) => nthSeed(command.spec, index, command.choosesSeeds))).toEqual([2, 3]);
  const better = findPartitioningSeed(command.spec);
  expect(command.notes).toEqual([`seed 2 does not partition the network; --seed ${better} does`]);
  expect(parseTestArgs(["--challenge", "6b", "--seed", `${better}`])!.notes).toEqual([]);
});

test("the search for a seed gives up if the test can never partition the network", () => {
  expect(findPartitioningSeed(parseSpec("--challenge 6b --node-count 1"))).toBeUndefined();
  expect(findPartitioningSeed(parseSpec("--challenge 3b"))).toBeUndefined();
});
