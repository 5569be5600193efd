import { verdictToEdn } from "../../../../src/harness/store/results.ts";
import { describe, expect, test } from "bun:test";
import { writeEdn } from "../../../../src/harness/history/edn.ts";
import { resultField, checkBroadcast } from "../../verdict/histories.ts";

function checkOutcomes(lines: string): Record<string, string> {
  const verdict = checkBroadcast(lines);
  const keys = ["valid?", "stable-count", "lost", "never-read", "stale"];
  return Object.fromEntries(keys.map((key) => [key, resultField(verdict, "workload", key)]));
}

/**
 * Returns `:stale` for a history in which a value is acknowledged at 10 ms, omitted by a read
 * invoked at `missedMs`, and returned by a later read.
 */
function staleAfter(missedMs: number): string | undefined {
  return checkOutcomes(`
    @0 0 invoke broadcast 5
    @10 0 ok broadcast 5
    @${missedMs} 0 invoke read nil
    @99 0 ok read []
    @100 0 invoke read nil
    @101 0 ok read [5]`)["stale"];
}

describe("set-full", () => {
  test("an empty history has unknown validity and no latencies", () => {
    expect(writeEdn(verdictToEdn(checkBroadcast("")).get("workload") ?? null)).toBe(
      "{:worst-stale (), :duplicated-count 0, :valid? :unknown, :lost-count 0, :lost (), " +
        ":stable-count 0, :stale-count 0, :stale (), :never-read-count 0, :attempt-count 0, " +
        ":never-read (), :duplicated {}}",
    );
  });

  test("a value is stable if a read returns it after the last read that omits it", () => {
    const verdict = checkBroadcast(`
      @0 0 invoke broadcast 5
      @10 0 ok broadcast 5
      @21 0 invoke read nil
      @22 0 ok read []
      @30 0 invoke read nil
      @31 0 ok read [5]`);
    expect(writeEdn(verdictToEdn(verdict).get("workload") ?? null)).toBe(
      "{:worst-stale ({:element 5, :outcome :stable, :stable-latency 11, :lost-latency nil, " +
        ":known #jepsen.history.Op{:index 1, :time 10000000, :type :ok, :process 0, :f :add, :value 5}, " +
        ":last-absent #jepsen.history.Op{:index 2, :time 21000000, :type :invoke, :process 0, :f :read, " +
        ":value nil}}), " +
        ":duplicated-count 0, :valid? true, :lost-count 0, :lost (), :stable-count 1, " +
        ":stale-count 1, :stale (5), :never-read-count 0, " +
        ":stable-latencies {0 11, 0.5 11, 0.95 11, 0.99 11, 1 11}, :attempt-count 1, " +
        ":never-read (), :duplicated {}}",
    );
  });

  test("reads are ordered by invocation, not by completion", () => {
    const outcome = checkOutcomes(`
      0 does broadcast 5
      1 invoke read nil
      2 does read [5]
      1 ok read []`);
    expect(outcome).toMatchObject({ "valid?": "true", "stable-count": "1" });
  });

  test("an acknowledged value is lost if the last read omits it, and gets a lost latency", () => {
    const verdict = checkBroadcast(`
      @0 0 invoke broadcast 5
      @10 0 ok broadcast 5
      @20 0 invoke read nil
      @21 0 ok read [5]
      @40 0 invoke read nil
      @41 0 ok read []`);
    expect(verdict.validity).toBe(false);
    expect(resultField(verdict, "workload", "lost")).toBe("(5)");
    expect(resultField(verdict, "workload", "lost-latencies")).toBe(
      "{0 10, 0.5 10, 0.95 10, 0.99 10, 1 10}",
    );
    expect(resultField(verdict, "workload", "stable-latencies")).toBe("nil");
  });

  test("a value is not lost if the read that omits it began before the acknowledgement", () => {
    const outcome = checkOutcomes(`
      0 invoke broadcast 5
      1 invoke read nil
      0 ok broadcast 5
      1 ok read []`);
    expect(outcome).toMatchObject({ "valid?": ":unknown", lost: "()", "never-read": "(5)" });
  });

  test("a read result of nil, which is how `messages: null` is recorded, counts as empty", () => {
    const [empty, none] = ["[]", "nil"].map((value) =>
      checkOutcomes(`
        0 does broadcast 5
        0 does read ${value}`),
    );
    expect(none).toEqual({ ...empty, lost: "(5)" });
  });

  test("failed and indeterminate reads are ignored", () => {
    const outcome = checkOutcomes(`
      0 does broadcast 5
      0 does read [5]
      0 invoke read nil
      0 fail read []
      0 invoke read nil
      0 info read []`);
    expect(outcome).toMatchObject({ "valid?": "true", "stable-count": "1", lost: "()" });
  });

  test("a broadcast that never completes counts as attempted", () => {
    const verdict = checkBroadcast("0 invoke broadcast 5");
    expect(resultField(verdict, "workload", "attempt-count")).toBe("1");
    expect(resultField(verdict, "workload", "never-read")).toBe("(5)");
    expect(resultField(verdict, "stats", "count")).toBe("0");
    expect(resultField(verdict, "availability", "ok-fraction")).toBe("1");
  });

  test("values of different types are treated as distinct, and are reported in sorted order", () => {
    const values = ['"b"', '"a"', "10", "9", "1.0", "1", "nil", '{:a [1 "x"]}', "[2]", "true"];
    const lines = values.map(
      (value, index) => `${index} invoke broadcast ${value}\n ${index} ok broadcast ${value}`,
    );
    const outcome = checkOutcomes(
      `${lines.join("\n")}\n 0 invoke read nil\n 0 ok read [1.0 {:a [1 "x"]}]`,
    );
    expect(outcome["lost"]).toBe('(nil true 1 9 10 "a" "b" [2])');
  });

  test("a value is stale only if its stable latency reaches 1 ms", () => {
    // The value becomes stable 1 ns after the invocation of the read that omits it.
    expect(staleAfter(10.999_998)).toBe("()");
    expect(staleAfter(10.999_999)).toBe("(5)");
  });

  test(":worst-stale lists the 8 highest stable latencies, with the larger value first in a tie", () => {
    const lines = [
      ...Array.from(
        { length: 12 },
        (_, value) => `@${value % 3} ${value} invoke broadcast ${value}`,
      ),
      ...Array.from(
        { length: 12 },
        (_, value) => `@${10 + (value % 3)} ${value} ok broadcast ${value}`,
      ),
      "@100 0 invoke read nil",
      "@101 0 ok read []",
      "@102 0 invoke read nil",
      "@103 0 ok read [0 1 2 3 4 5 6 7 8 9 10 11]",
    ];
    const worst = resultField(checkBroadcast(lines.join("\n")), "workload", "worst-stale");
    const elements = [...worst.matchAll(/:element (\d+)/gu)].map(([, element]) => Number(element));
    expect(elements).toEqual([9, 6, 3, 0, 10, 7, 4, 1]);
    const quantiles = resultField(checkBroadcast(lines.join("\n")), "workload", "stable-latencies");
    expect(quantiles).toBe("{0 88, 0.5 89, 0.95 90, 0.99 90, 1 90}");
  });

  test("nemesis operations are ignored, even if they are named like client operations", () => {
    const outcome = checkOutcomes(`
      n info broadcast 7
      0 does broadcast 5
      n info read []
      0 does read [5]`);
    expect(outcome).toMatchObject({ "valid?": "true", "stable-count": "1", "never-read": "()" });
  });

  test("an :ok read whose value is not a list is rejected", () => {
    expect(() => checkBroadcast("0 invoke read nil\n 0 ok read 5")).toThrow(
      "its value is not a list: 5",
    );
  });
});
