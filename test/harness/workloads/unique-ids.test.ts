import { describe, expect, test } from "bun:test";
import {
  areComparable,
  ednMap,
  toMapKey,
  readEdn,
  writeEdn,
} from "../../../src/harness/history/edn.ts";
import {
  checkWorkload,
  parseShorthand,
  reasonTexts,
  workloadResults,
} from "../verdict/histories.ts";
import { readRecorded } from "../verdict/recorded.ts";

describe("recorded unique-ids histories", () => {
  // Each history is recorded with the result of Maelstrom's checker. If that checker crashed, the
  // result holds an error instead of a verdict.
  const recorded = readRecorded("unique-ids");
  const withVerdict = recorded.filter(({ result }) => result.get("error") === undefined);

  test.each(withVerdict.map(({ name, history, result }) => [name, history, result] as const))(
    "%s matches the recorded verdict",
    (_name, history, result) => {
      const verdict = checkWorkload("unique-ids", history);
      const edn = workloadResults(verdict);
      expect(toMapKey(edn)).toBe(toMapKey(result));
      // `:duplicated` is a sorted map, so the order of its entries must match too.
      expect(writeEdn(edn.get("duplicated") ?? null)).toBe(
        writeEdn(result.get("duplicated") ?? null),
      );
      expect(verdict.maelstromCrash).toBeUndefined();
    },
  );

  test("a history that crashes Maelstrom's checker still gets a verdict, with a note about the crash", () => {
    const crashing = recorded.filter((run) => !withVerdict.includes(run));
    const results = crashing.map(({ name, history }) => {
      const verdict = checkWorkload("unique-ids", history);
      return [name, verdict.validity, verdict.maelstromCrash];
    });
    expect(results).toEqual([
      ["maps-dup", false, crashNote('{"a" 1}', '{"a" 1}')],
      ["mixed", true, crashNote("1", '"1"')],
      ["uid-mixeddup", false, crashNote("[3 [3]]", "11.5")],
    ]);
  });
});

describe("the unique-ids checker", () => {
  test("reports each duplicate with the nodes and requests involved", () => {
    const history = parseShorthand(`
      0 invoke generate nil
      1 invoke generate nil
      @500 0 ok generate "a"
      @501.5 1 ok generate "a"
      2 does generate 1
      2 does generate 1
      2 does generate 1
      2 does generate 1`);
    expect(reasonTexts(checkWorkload("unique-ids", history))).toEqual([
      'ID "a" was returned twice: by n0 (process 0, 0.000 to 0.500 s) and ' +
        "by n1 (process 1, 0.001 to 0.501 s)",
      "ID 1 was returned 4 times: by n2 (process 2, 0.004 to 0.005 s), by n2 (process 2, 0.006 to " +
        "0.007 s), by n2 (process 2, 0.008 to 0.009 s) and by n2 (process 2, 0.010 to 0.011 s)",
    ]);
  });

  test("distinguishes 1 from 1.0, and counts nil as an ID but excludes nil from the reported range of IDs", () => {
    const history = parseShorthand(`
      0 does generate nil
      0 does generate 1
      0 does generate 1.0
      0 invoke generate nil
      0 info generate nil`);
    const verdict = checkWorkload("unique-ids", history);
    expect(writeEdn(workloadResults(verdict))).toBe(
      writeEdn(
        ednMap({
          "valid?": true,
          "attempted-count": 4,
          "acknowledged-count": 3,
          "duplicated-count": 0,
          duplicated: ednMap({}),
          range: [1, 1],
        }),
      ),
    );
  });
});

describe("areComparable says whether Clojure can compare two values:", () => {
  test.each([
    ["1", "2.5", true],
    ["nil", "{}", true],
    ['"a"', "1", false],
    ["{}", "{}", false],
    ["[1 2]", '["a"]', true],
    ['["a"]', "[2]", false],
    ['[1 "a"]', "[2 3]", true],
  ])("%s and %s: %p", (a, b, expected) => {
    expect(areComparable(readEdn(a), readEdn(b))).toBe(expected);
  });
});

function crashNote(a: string, b: string): string {
  return (
    `its checker crashes because it cannot compare IDs ${a} and ${b}. ` +
    "Use only numbers or only strings as IDs"
  );
}

test("the explanation of a duplicated ID refers to at most 8 operations", () => {
  const history = parseShorthand("0 does generate 7\n".repeat(100).trim());
  const [reason] = checkWorkload("unique-ids", history).reasons;
  expect(reason?.text).toStartWith("ID 7 was returned 100 times");
  expect(reason?.calls?.map(({ invocation }) => invocation.index)).toEqual([
    0, 2, 4, 6, 8, 10, 12, 14,
  ]);
});
