import { describe, expect, test } from "bun:test";
import fc from "../../support/properties.ts";
import { Random } from "../../../src/harness/run/random.ts";

function wrap(value: bigint): bigint {
  return value & 0xffff_ffffn;
}

/** A straightforward BigInt implementation of sfc32, following PractRand's sfc.h. */
function* reference(a: bigint, b: bigint, c: bigint): Generator<number> {
  for (let counter = 1n; ; counter++) {
    const result = wrap(a + b + counter);
    a = b ^ (b >> 9n);
    b = wrap(c + (c << 3n));
    c = wrap(wrap((c << 21n) | (c >> 11n)) + result);
    yield Number(result);
  }
}

/**
 * The FNV-1a hash of the empty string. `Random` seeds its state with the hash of the stream name,
 * and the test that compares `Random` with `reference` uses an empty stream name.
 */
const EMPTY_STRING_HASH = 0x811c9dc5n;

const seeds = fc.maxSafeNat();

function firstNumbers(seed: number, stream: string): number[] {
  const random = new Random(seed, stream);
  return Array.from({ length: 4 }, () => random.next());
}

describe("Random", () => {
  test("matches the sfc32 reference", () => {
    fc.assert(
      fc.property(seeds, (seed) => {
        const high = BigInt(seed) >> 32n;
        const expected = reference(EMPTY_STRING_HASH, BigInt(seed) & 0xffff_ffffn, high);
        for (let round = 0; round < 12; round++) expected.next();
        const random = new Random(seed, "");
        for (let i = 0; i < 20; i++) expect(random.next()).toBe(expected.next().value);
      }),
    );
  });

  test("gives the same sequence only for the same seed and the same stream name", () => {
    expect(firstNumbers(7, "faults")).toEqual(firstNumbers(7, "faults"));
    expect(firstNumbers(7, "faults")).not.toEqual(firstNumbers(8, "faults"));
    expect(firstNumbers(7, "faults")).not.toEqual(firstNumbers(7, "workers"));
    expect(firstNumbers(7, "node n1")).not.toEqual(firstNumbers(7, "node n2"));
    expect(firstNumbers(1, "faults")).not.toEqual(firstNumbers(1 + 2 ** 32, "faults"));
  });

  test("below() covers exactly the range [0, limit)", () => {
    const random = new Random(1, "below");
    const seen = new Set(Array.from({ length: 1000 }, () => random.below(7)));
    expect([...seen].toSorted()).toEqual([0, 1, 2, 3, 4, 5, 6]);
  });

  test("shuffle() returns a permutation", () => {
    fc.assert(
      fc.property(seeds, fc.array(fc.nat()), (seed, items) => {
        const shuffled = new Random(seed, "shuffle").shuffle(items);
        expect(shuffled.toSorted()).toEqual(items.toSorted());
      }),
    );
  });

  test("shuffle() puts an item in each position about equally often", () => {
    const random = new Random(1, "shuffle");
    const counts = [0, 0, 0, 0];
    for (let round = 0; round < 4000; round++) {
      const position = random.shuffle(["a", "b", "c", "d"]).indexOf("a");
      counts[position] = (counts[position] ?? 0) + 1;
    }
    for (const count of counts) expect(Math.abs(count - 1000)).toBeLessThan(150);
  });

  test("exponential() has the given mean", () => {
    const random = new Random(1, "exponential");
    let sum = 0;
    for (let i = 0; i < 20_000; i++) sum += random.exponential(50);
    expect(Math.abs(sum / 20_000 - 50)).toBeLessThan(2);
  });

  test("pick() throws on an empty list", () => {
    expect(() => new Random(1, "pick").pick([])).toThrow("Cannot pick from an empty list");
  });
});
