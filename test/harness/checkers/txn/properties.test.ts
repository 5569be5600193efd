import { expect, test } from "bun:test";
import {
  checkIsolationLevels,
  checkAgainstBruteForce,
  checkInjectedAnomaly,
} from "./properties.ts";

// `make soak` checks many more seeds.
test.each([
  ["accept every history that the chosen isolation level allows", checkIsolationLevels],
  ["agree with a brute-force search of serial orders", checkAgainstBruteForce],
  ["detect every injected anomaly", checkInjectedAnomaly],
] as const)("the transaction checkers %s", (_, checkProperty) => {
  const failures = Array.from({ length: 50 }, (_, seed) =>
    checkProperty(seed).map((failure) => `seed ${seed}: ${failure}`),
  );
  expect(failures.flat()).toEqual([]);
});
