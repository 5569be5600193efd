import { expect, test } from "bun:test";
import { findDecisive } from "../../../src/harness/checkers/decisive.ts";

const CANDIDATES = ["a", "b", "c", "d", "e"];

function needsBAndD(kept: ReadonlySet<string>): boolean {
  return kept.has("b") && kept.has("d");
}

test("returns nothing if all the candidates together do not suffice", () => {
  expect(findDecisive(["a", "b", "c"], 1, needsBAndD)).toEqual([]);
});

test("returns either the whole subset or nothing, whenever the checks give out", () => {
  const results = Array.from({ length: 20 }, (_, limit) => {
    let checkCount = 0;
    const isInvalid = (kept: ReadonlySet<string>): boolean | undefined =>
      checkCount++ < limit ? needsBAndD(kept) : undefined;
    return findDecisive(CANDIDATES, 1, isInvalid).join();
  });
  expect(new Set(results)).toEqual(new Set(["", "d,b"]));
});
