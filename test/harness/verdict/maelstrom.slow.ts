import { expect, setDefaultTimeout, test } from "bun:test";
import { compareWithMaelstrom } from "./maelstrom.ts";

setDefaultTimeout(600_000);

test("eddy's checkers agree with Maelstrom's on every recorded history", () => {
  const { count, mismatches } = compareWithMaelstrom();
  expect(count).toBeGreaterThan(4000);
  expect(mismatches).toEqual([]);
});
