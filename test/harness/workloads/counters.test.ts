import { describe, expect, test } from "bun:test";
import fc from "../../support/properties.ts";
import { getItems, toMapKey, readEdn, writeEdn } from "../../../src/harness/history/edn.ts";
import {
  checkWorkload,
  parseShorthand,
  reasonTexts,
  workloadResults,
} from "../verdict/histories.ts";
import { readRecorded } from "../verdict/recorded.ts";

describe("recorded counter histories", () => {
  test.each(
    readRecorded("counter").map(({ name, history, result }) => [name, history, result] as const),
  )("%s matches the recorded verdict", (_name, history, result) => {
    // Ignore the EDN tag on operations, because the small synthetic histories have no such tags.
    const text = writeEdn(workloadResults(checkWorkload("pn-counter", history)));
    expect(toMapKey(readEdn(untagged(text)))).toBe(toMapKey(readEdn(untagged(writeEdn(result)))));
  });

  test("the verdict on an invalid history gives the expected and actual totals", () => {
    const reasons = readRecorded("counter")
      .filter(({ name }) => ["gc-stale", "pn-double"].includes(name))
      .map(({ history }) => reasonTexts(checkWorkload("pn-counter", history)));
    expect(reasons).toEqual([
      ["expected a final value of 141", "n1 read 137 (4 too low)"],
      ["expected a final value of -72", "n0, n1, n2 read -87 (15 too low)"],
    ]);
  });
});

describe("the counter checker", () => {
  test("accepts a total that includes any subset of the indeterminate adds", () => {
    const delta = fc.integer({ min: -5, max: 4 });
    const input = fc.record({
      acknowledged: fc.array(delta, { maxLength: 5 }),
      failed: fc.array(delta, { maxLength: 2 }),
      indeterminate: fc.array(delta, { maxLength: 8 }),
    });
    fc.assert(
      fc.property(input, ({ acknowledged, failed, indeterminate }) => {
        const lines = [
          ...acknowledged.flatMap((value) => [`0 invoke add ${value}`, `0 ok add ${value}`]),
          ...failed.flatMap((value) => [`0 invoke add ${value}`, `0 fail add ${value}`]),
          ...indeterminate.flatMap((value, index) => [
            `${index + 1} invoke add ${value}`,
            `${index + 1} info add ${value}`,
          ]),
          "99 invoke read 0 | :final? true",
        ];
        let sums = new Set([acknowledged.reduce((total, value) => total + value, 0)]);
        for (const value of indeterminate) {
          sums = new Set([...sums, ...[...sums].map((sum) => sum + value)]);
        }
        const result = workloadResults(
          checkWorkload("pn-counter", parseShorthand(lines.join("\n"))),
        );
        const acceptable = (getItems(result.get("acceptable") ?? null) ?? []).map(
          (range) => getItems(range)?.map(Number) ?? [],
        );
        const totals = acceptable.flatMap(([low = 0, high = 0]) =>
          Array.from({ length: high - low + 1 }, (_, offset) => low + offset),
        );
        expect(totals).toEqual([...sums].toSorted((a, b) => a - b));
        // Adjacent ranges must have been merged.
        const gaps = acceptable.slice(1).map(([low = 0], i) => low - (acceptable[i]?.[1] ?? 0));
        expect(gaps.every((gap) => gap > 1)).toBe(true);
      }),
    );
  });

  test("points out that a node has counted only its own adds", () => {
    const history = parseShorthand(`
      0 does add 2
      1 does add 1
      1 does add 1
      0 invoke read nil | :final? true
      0 ok read 2 | :final? true`);
    expect(reasonTexts(checkWorkload("pn-counter", history))).toEqual([
      "expected a final value of 4",
      "n0 read 2 (2 too low), as if the adds at other nodes were missing",
    ]);
  });

  test("reports a node's stale read from seq-kv, and a final value that is not an integer", () => {
    const history = parseShorthand(`
      0 does add 3
      1 does add 4
      0 invoke read nil | :final? true
      1 invoke read nil | :final? true
      2 invoke read nil | :final? true
      0 ok read 3 | :final? true
      1 ok read 11 | :final? true
      2 ok read 2.5 | :final? true`);
    const stale = [{ service: "seq-kv", node: "n0", key: '"value"', writesBehind: 3 }];
    expect(reasonTexts(checkWorkload("pn-counter", history, { staleReads: stale }))).toEqual([
      "expected a final value of 7",
      "n0 read 3 (4 too low), as if the adds at other nodes were missing",
      `n0's last read of key "value" was stale by 3 writes, which seq-kv allows`,
      "n1 read 11 (4 too high)",
      "n2 read 2.5, which is not an integer",
    ]);
  });
});

function untagged(edn: string): string {
  return edn.replaceAll("#jepsen.history.Op", "");
}
