/** A fast-check generator (an "arbitrary") for Unicode characters. */

import fc from "./properties.ts";

/**
 * Any code point, biased towards ASCII. Use it as `fc.string({ unit: ANY_CHARACTER })`.
 * fast-check's "binary" unit covers the same characters, but it spends 1.3 s per test file building
 * a table of them.
 */
export const ANY_CHARACTER: fc.Arbitrary<string> = fc
  .oneof(fc.nat({ max: 0x7f }), fc.nat({ max: 0xd7ff }), fc.integer({ min: 0xe000, max: 0x10ffff }))
  .map((point) => String.fromCodePoint(point));
