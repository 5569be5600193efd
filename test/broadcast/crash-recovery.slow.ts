import { describe, test } from "bun:test";
import { DURABLE_STRATEGIES, expectRecovery } from "./all-faults.ts";

const SEEDS = Array.from({ length: 300 }, (_, index) => index + 1);

describe.each(DURABLE_STRATEGIES)("%s", (strategy) => {
  test.each(SEEDS)("recovers from all faults in the default period, with seed %d", (seed) =>
    expectRecovery(strategy, seed),
  );
});
