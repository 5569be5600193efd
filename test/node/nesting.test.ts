import { expect, test } from "bun:test";
import fc from "../support/properties.ts";
import { truncateNesting } from "../../src/node/nesting.ts";
import { ANY_CHARACTER } from "../support/any-character.ts";

test("substitutes null for values that are nested too deeply", () => {
  const cases: readonly (readonly [string, string])[] = [
    ['{"a":[[1],[2,[3]]],"b":{"c":{}}}', '{"a":[null],"b":{"c":null}}'],
    ['{"a":[1,2],"b":{"c":3}}', '{"a":[1,2],"b":{"c":3}}'],
    ['{"a":"[[[[","b":["\\"[[[","\\\\"]}', '{"a":"[[[[","b":["\\"[[[","\\\\"]}'],
    ["[[[[[[", "[[null"],
    ["]]]][[[[", "]]]][[[["],
    ['{"a":"[[[', '{"a":"[[['],
    ['{"a":"\\', '{"a":"\\'],
  ];
  for (const [text, expected] of cases) expect(truncateNesting(2, text)).toBe(expected);
});

test("leaves shallow JSON unchanged, and never throws on arbitrary text", () => {
  fc.assert(
    fc.property(fc.json({ maxDepth: 3 }), fc.string({ unit: ANY_CHARACTER }), (json, text) => {
      expect(truncateNesting(9, json)).toBe(json);
      truncateNesting(2, text);
    }),
  );
});
