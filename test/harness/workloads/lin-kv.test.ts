import { describe, expect, test } from "bun:test";
import { writeEdn } from "../../../src/harness/history/edn.ts";
import {
  checkWorkload,
  parseShorthand,
  reasonTexts,
  workloadResults,
} from "../verdict/histories.ts";
import { readRecorded } from "../verdict/recorded.ts";

describe("lin-kv histories that Maelstrom has checked", () => {
  test.each(
    readRecorded("lin-kv").map(({ name, history, result }) => [name, history, result] as const),
  )("%s gets the same verdict from eddy as from Maelstrom", (_name, history, result) => {
    const edn = workloadResults(checkWorkload("lin-kv", history));
    expect([edn.get("valid?"), edn.get("failures")]).toEqual([
      result.get("valid?"),
      result.get("failures"),
    ]);
  });

  test("the verdict on a non-linearizable history cites the impossible reply and the preceding write", () => {
    const reasons = readRecorded("lin-kv")
      .filter(({ name }) => ["bad-cas", "goes-back", "lin-liar2", "lin-local"].includes(name))
      .map(({ history }) => reasonTexts(checkWorkload("lin-kv", history)));
    expect(reasons).toEqual([
      [
        "key 0 is not linearizable: a cas from 3 to 2 at n0 succeeded (process 0, 0.002 to 0.003 s). " +
          "At that point the value could only have been 1. " +
          "The value was set by write 1 at n0 (process 0, 0.000 to 0.001 s).",
      ],
      [
        "key 0 is not linearizable: n1 read 1 (process 1, 0.005 to 0.006 s). " +
          "At that point the value could only have been 2. " +
          "Concurrent operations: write 2 at n0 (process 0, 0.002 to 0.007 s). " +
          "The write 2 at n0 (process 0, 0.002 to 0.007 s) must already have taken effect when n1 read 2 (process 1, 0.003 to 0.004 s).",
      ],
      [
        "key 0 is not linearizable: n0 read 3 (process 0, 1.866 to 1.868 s). " +
          "At that point the value could only have been 4. " +
          "The value was set by write 4 at n1 (process 1, 1.810 to 1.812 s).",
      ],
      [
        "key 1 is not linearizable: a cas from 0 to 4 at n2 succeeded (process 5, 1.992 to 1.997 s). " +
          "At that point the value could only have been 3. " +
          "The value was set by write 3 at n1 (process 4, 1.948 to 1.953 s).",
      ],
    ]);
  });
});

function reads(value: number, count: number): string {
  return `1 invoke read [0 nil]\n1 ok read [0 ${value}]\n`.repeat(count);
}

describe("the lin-kv checker", () => {
  test("includes the failing key, operation and possible values in its EDN result", () => {
    const history = parseShorthand(`
      0 invoke write ["k" 1]
      0 ok write ["k" 1]
      1 invoke cas ["k" [2 3]]
      1 ok cas ["k" [2 3]]
      2 invoke read [0 nil]
      2 ok read [0 nil]`);
    expect(writeEdn(workloadResults(checkWorkload("lin-kv", history)))).toBe(
      "{:valid? false, :results {0 {:linearizable {:valid? true}, :valid? true}, " +
        '"k" {:linearizable {:valid? false, :op #jepsen.history.Op{:index 3, :time 3000000, ' +
        ':type :ok, :process 1, :f :cas, :value ["k" [2 3]]}, :possible (1)}, :valid? false}}, ' +
        ':failures ["k"]}',
    );
  });

  test("explains a cas that is inconsistent with the other replies", () => {
    const history = parseShorthand(`
      0 does write [0 1]
      1 invoke cas [0 [1 2]]
      2 invoke cas [0 [1 3]]
      3 invoke write [0 4]
      1 ok cas [0 [1 2]]
      2 ok cas [0 [1 3]]`);
    expect(reasonTexts(checkWorkload("lin-kv", history))).toEqual([
      "key 0 is not linearizable: a cas from 1 to 3 at n2 succeeded (process 2, 0.003 to 0.006 s). " +
        "The value could have been 1, 2 or 4 at that point, but no ordering is consistent with both " +
        "this cas and the other replies. Concurrent operations: write 4 at n0 (process 3, invoked at " +
        "0.004 s, indeterminate) and cas from 1 to 2 at n1 (process 1, 0.002 to 0.005 s). " +
        "Other orders are ruled out because a cas from 1 to 2 at n1 succeeded " +
        "(process 1, 0.002 to 0.005 s).",
    ]);
  });

  test("cites the operation that set the value, not the one that completed last", () => {
    const history = parseShorthand(`
      0 does write [0 2]
      1 invoke cas [0 [2 1]]
      2 invoke cas [0 [2 2]]
      1 ok cas [0 [2 1]]
      2 ok cas [0 [2 2]]
      0 invoke read [0 nil]
      0 ok read [0 2]`);
    expect(reasonTexts(checkWorkload("lin-kv", history))).toEqual([
      "key 0 is not linearizable: n0 read 2 (process 0, 0.006 to 0.007 s). " +
        "At that point the value could only have been 1. " +
        "The value was set by cas from 2 to 1 at n1 (process 1, 0.002 to 0.004 s). " +
        "Other orders are ruled out because a cas from 2 to 2 at n2 succeeded (process 2, 0.003 to 0.005 s).",
    ]);
  });

  test.each([
    ["the write is indeterminate", "0 invoke write [0 1]"],
    ["an indeterminate write of it came later", "0 does write [0 1]\n2 invoke write [0 1]"],
    ["an indeterminate write of it came earlier", "2 invoke write [0 1]\n0 does write [0 1]"],
    ["there are several possible values", "0 does write [0 1]\n2 invoke write [0 3]"],
  ])("does not say what set the value if %s", (_, writes) => {
    const [text] = reasonTexts(
      checkWorkload("lin-kv", parseShorthand(`${writes}\n${reads(2, 1)}`)),
    );
    expect(text).toMatch(/could only have been [^.]+\. Concurrent operations: .*indeterminate/u);
  });

  test.each([0, 1000])(
    "cites the read that used up an indeterminate write, %d reads earlier",
    (gap) => {
      const history = parseShorthand(
        `0 invoke write [0 4]\n${reads(4, 3)}2 does write [0 2]\n${reads(2, gap)}${reads(4, 1)}`,
      );
      const cited = (isQuick: boolean) => {
        const [reason] = checkWorkload("lin-kv", history, { isQuick }).reasons;
        return new Set(reason?.calls?.map(({ invocation }) => invocation.index));
      };
      expect(cited(true)).toEqual(new Set([0, 7, history.length - 2]));
      expect(cited(false).difference(cited(true))).toEqual(new Set([5]));
    },
  );

  test("cites a failed write if no other operation explains the value that was read", () => {
    const history = parseShorthand(`
      1 invoke write [2 3]
      1 fail write [2 3] | :error [:temporarily-unavailable "not a leader"]
      0 invoke read [2 nil]
      0 ok read [2 3]`);
    expect(reasonTexts(checkWorkload("lin-kv", history))).toEqual([
      "key 2 is not linearizable: n0 read 3 (process 0, 0.002 to 0.003 s). " +
        "At that point the value could only have been nil. " +
        "Only the write 3 at n1 (process 1, 0.000 to 0.001 s) could explain that reply, but that operation failed with " +
        '[:temporarily-unavailable "not a leader"] and must not take effect.',
    ]);
  });

  test("cites and links every failed write that could explain the value", () => {
    const history = parseShorthand(`
      1 invoke write [2 3]
      1 fail write [2 3] | :error [:abort "no"]
      2 invoke write [2 3]
      2 fail write [2 3] | :error [:abort "no"]
      0 invoke read [2 nil]
      0 ok read [2 3]`);
    const [reason] = checkWorkload("lin-kv", history).reasons;
    expect(reason?.text).toContain("0.001 s) or write 3 at");
    expect(reason?.calls?.map(({ process }) => process)).toEqual([1, 2, 0]);
  });

  test("adds a caveat if the history is linearizable but no cas found its expected value", () => {
    const [unmatched, refused] = [":precondition-failed", ":not-supported"].map((error) => {
      const history = parseShorthand(`
        0 does write [0 1]
        1 invoke cas [0 [2 3]]
        1 fail cas [0 [2 3]] |:error [${error} "no"]`);
      return checkWorkload("lin-kv", history).caveats;
    });
    expect(unmatched).toEqual([
      "the history is linearizable, but every cas was rejected as a mismatch, which can happen by " +
        "chance in a short test",
    ]);
    expect(refused).toEqual([]);
  });

  test("rejects a history with malformed values", () => {
    const history = parseShorthand("0 invoke cas [1 2]");
    expect(() => checkWorkload("lin-kv", history)).toThrow(
      "Expected [key value] for a read or write, or [key [from to]] for a cas: " +
        "{:index 0, :time 0, :type :invoke, :process 0, :f :cas, :value [1 2]}",
    );
  });
});
