import { expect, test } from "bun:test";
import { compareWithMaelstrom } from "./maelstrom.ts";

// This checks every fourth history; `make soak` checks all of them.
test("agrees with Maelstrom's checkers on randomly generated histories", () => {
  const { count, mismatches } = compareWithMaelstrom(4);
  expect(count).toBeGreaterThan(1000);
  expect(mismatches).toEqual([]);
});
