import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { EdnError, Keyword } from "../../../src/harness/history/edn.ts";
import { HistoryError, toEdnLine, toTextLine } from "../../../src/harness/history/history.ts";
import { readHistory } from "../verdict/histories.ts";

function recordedHistory(run: string): string {
  return readFileSync(`${import.meta.dir}/../../recorded/${run}/history.edn`, "utf8");
}

describe("history.edn", () => {
  test.each(["grid-5", "tree4-25-partition", "tree2-7-faulty"])(
    "round-trips the recorded history of %s byte for byte",
    (run) => {
      const recorded = recordedHistory(run);
      const lines = readHistory(recorded).map((operation) => `${toEdnLine(operation)}\n`);
      expect(lines.join("")).toBe(recorded);
    },
  );

  test("parses :final? and :error as well as the standard keys", () => {
    const line =
      "{:index 7, :time 105, :type :fail, :process 2, :f :read, :value nil, :final? true, " +
      ':error [:crash "no"]}';
    expect(readHistory(line)).toEqual([
      {
        index: 7,
        timeNs: 105,
        type: "fail",
        process: 2,
        f: "read",
        value: null,
        isFinal: true,
        error: [Keyword.of("crash"), "no"],
      },
    ]);
  });

  test("preserves unknown keys", () => {
    const line = "{:index 0, :time 1, :type :info, :process 3, :f :read, :value nil, :b 1, :a [2]}";
    expect(readHistory(line).map(toEdnLine)).toEqual([line]);
  });

  test("accepts operations that are in a vector, are tagged, or lack :time and :index", () => {
    const source =
      "[#jepsen.history.Op{:process 0 :type :invoke :f :echo :value 1} {:process :nemesis :type :info :f :x}]";
    expect(readHistory(source)).toEqual([
      { index: 0, timeNs: -1, type: "invoke", process: 0, f: "echo", value: 1 },
      { index: 1, timeNs: -1, type: "info", process: "nemesis", f: "x", value: null },
    ]);
  });

  test("rejects a truncated file and reports the line number", () => {
    const recorded = recordedHistory("grid-5");
    const cut = recorded.slice(0, recorded.length - 20);
    expect(() => readHistory(cut)).toThrow(EdnError);
    expect(() => readHistory(cut)).toThrow("line 104");
  });

  test.each([
    ["[1 2]", "Not an operation: 1"],
    ["{:type :invoke, :process 1}", "missing :process, :type or :f"],
    ["{:type :lost, :process 1, :f :read}", ":type :lost"],
    ["{:type :ok, :process nil, :f :read}", ":process nil"],
    ['{:type :ok, :process 1, :f :read, :time "now"}', '"now"'],
  ])("rejects the malformed operation %s", (source, problem) => {
    expect(() => readHistory(source)).toThrow(HistoryError);
    expect(() => readHistory(source)).toThrow(problem);
  });
});

describe("history.txt", () => {
  test("has Jepsen's columns, and does not quote the strings in the error column", () => {
    const lines = [
      '{:index 0, :time 1, :type :invoke, :process 0, :f :broadcast, :value "a"}',
      '{:index 1, :time 2, :type :fail, :process 0, :f :broadcast, :value "a", :error [:crash "no"]}',
      "{:index 2, :time 3, :type :info, :process :nemesis, :f :stop-partition, :value :network-healed}",
      "{:index 3, :time 4, :type :ok, :process 1, :f :read, :value [0 1]}",
    ];
    expect(readHistory(lines.join("\n")).map(toTextLine)).toEqual([
      '0\t:invoke\t:broadcast\t"a"',
      '0\t:fail\t:broadcast\t"a"\t[:crash no]',
      ":nemesis\t:info\t:stop-partition\t:network-healed",
      "1\t:ok\t:read\t[0 1]",
    ]);
  });
});
