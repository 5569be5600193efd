/** Runs the simulator's first seeds. `bun test/simulator.ts --seed N` repeats one of them. */

import { expect, setDefaultTimeout, test } from "bun:test";
import { generateTrial } from "./generate.ts";
import { runTrial } from "./trial.ts";

const SEEDS = Array.from({ length: 1000 }, (_, index) => index + 1);

setDefaultTimeout(3_600_000);

test.each(SEEDS)("the cluster of seed %d meets its guarantees", async (seed) => {
  expect((await runTrial(generateTrial(seed).trial)).failures).toEqual([]);
});

test("direct may repair late after 90 of 200 nodes resume at once", async () => {
  const { trial } = generateTrial(100_009, { strategy: "direct", nodes: "200", outage: "pause" });
  expect(trial.outage?.names).toHaveLength(90);
  expect((await runTrial(trial)).failures).toEqual([]);
});
