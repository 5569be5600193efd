import { expect, test } from "bun:test";
import { compareWithMaelstrom } from "./maelstrom.ts";

// This test checks every fourth recorded history; `make soak` checks all of them.
test("eddy's checkers agree with Maelstrom's on randomly generated histories", () => {
  const { count, mismatches } = compareWithMaelstrom(4);
  expect(count).toBeGreaterThan(1000);
  expect(mismatches).toEqual([]);
});
