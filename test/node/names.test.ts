import { expect, test } from "bun:test";
import { parseNames } from "../../src/node/names.ts";

test("parses a list of distinct names and preserves its order", () => {
  const names = parseNames(["n2", "n10", "n1"]);
  expect(names?.list).toEqual(["n2", "n10", "n1"]);
  expect(names?.set).toEqual(new Set(["n1", "n2", "n10"]));
});

test("rejects anything but a non-empty list of distinct names", () => {
  const invalid = [undefined, "n1", {}, [], ["n1", 2], ["n1", ""], ["n1", "n2", "n1"]];
  for (const list of invalid) expect(parseNames(list)).toBeUndefined();
});

test("nodes in the same process share one copy of the names", () => {
  const names = parseNames(["n1", "n2"]);
  expect(parseNames(["n1", "n2"])).toBe(names);
  expect(parseNames(["n2", "n1"])?.list).toEqual(["n2", "n1"]);
  expect(names?.list).toEqual(["n1", "n2"]);
});
