import { expect, test } from "bun:test";
import { Random } from "../../../src/harness/run/random.ts";
import { makeMicroOpGenerator } from "../../../src/harness/workloads/micro-operations.ts";

test("writes 1, 2, 3, … to each key, and replaces a key that reaches maxWritesPerKey", () => {
  const next = makeMicroOpGenerator(new Random(1, "keys"), { keyCount: 3, maxWritesPerKey: 4 });
  const written = new Map<number, number[]>();
  for (let count = 0; count < 1000; count++) {
    const { key, value } = next();
    if (value !== undefined) written.set(key, [...(written.get(key) ?? []), value]);
  }
  const full = [...written.values()].filter((values) => values.length === 4);
  expect(full.length).toBeGreaterThanOrEqual(written.size - 3);
  expect(
    [...written.values()].every((values) => values.every((value, index) => value === index + 1)),
  ).toBe(true);
  expect([...written.keys()].toSorted((a, b) => a - b)).toEqual(
    Array.from({ length: written.size }, (_, key) => key),
  );
});

test("generates writes half of the time, and picks key k + 1 twice as often as key k", () => {
  const options = { keyCount: 4, maxWritesPerKey: Infinity };
  const next = makeMicroOpGenerator(new Random(1, "keys"), options);
  const counts = [0, 0, 0, 0];
  let writes = 0;
  for (let count = 0; count < 15_000; count++) {
    const { key, value } = next();
    counts[key] = (counts[key] ?? 0) + 1;
    if (value !== undefined) writes++;
  }
  expect(Math.abs(writes - 7500)).toBeLessThan(200);
  for (const [key, expected] of [1000, 2000, 4000, 8000].entries()) {
    expect(Math.abs((counts[key] ?? 0) - expected)).toBeLessThan(200);
  }
});
