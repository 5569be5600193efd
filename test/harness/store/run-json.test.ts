import { describe, expect, test } from "bun:test";
import { type StoredRun } from "../../../src/harness/verdict/checked-run.ts";
import { formatRun, parseRun } from "../../../src/harness/store/run-json.ts";

const RUN: StoredRun = {
  end: "violation",
  exitCode: 3,
  reason: "Node n1 exited.",
  judgedWith: { workload: "broadcast", nodes: ["n3", "n1"], concurrency: 4 },
  settings: [["seed", "7"]],
  remarks: ["Node n1 exited."],
  repeat: "eddy test --seed 7",
};

describe("run.json", () => {
  test("round-trips", () => {
    expect(parseRun(formatRun(RUN))).toMatchObject(RUN);
    const complete = { ...RUN, end: "complete", exitCode: 0 } as const;
    expect(parseRun(formatRun(complete))).toMatchObject(complete);
  });

  test("is rejected if truncated at any point", () => {
    const text = formatRun(RUN).trimEnd();
    for (let length = 0; length < text.length; length++) {
      expect(() => parseRun(text.slice(0, length))).toThrow("run.json is corrupt");
    }
  });

  test("is rejected if a newer eddy wrote it, whatever its other fields are", () => {
    for (const run of [
      { form: 3, ...RUN },
      { form: 99, end: null },
    ]) {
      expect(() => parseRun(JSON.stringify(run))).toThrow(/^a newer eddy recorded this run/u);
    }
  });

  test("is rejected if `end` has an unknown value or a field is null", () => {
    const unknownEnd = formatRun(RUN).replace('"violation"', '"never"');
    expect(() => parseRun(unknownEnd)).toThrow('run.json is corrupt (unknown end "never")');
    const nullField = formatRun(RUN).replace('"concurrency": 4', '"concurrency": null');
    expect(() => parseRun(nullField)).toThrow("run.json is corrupt (concurrency is null)");
  });
});
