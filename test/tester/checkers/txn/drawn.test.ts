import { expect, test } from "bun:test";
import { levelFailures, orderFailures, plantFailures } from "./drawn.ts";

test.each([
  ["accept every history that an isolation level allows", levelFailures],
  ["agree with a brute-force search of serial orders", orderFailures],
  ["detect every injected anomaly", plantFailures],
] as const)("the transaction checkers %s", (_, failuresOf) => {
  const failures = Array.from({ length: 120 }, (_, seed) =>
    failuresOf(seed).map((failure) => `seed ${seed}: ${failure}`),
  );
  expect(failures.flat()).toEqual([]);
});
