import { describe, expect, test } from "bun:test";
import {
  ModelError,
  modelBoundary,
  forbiddenBy,
  parseModels,
} from "../../../../src/harness/checkers/txn/models.ts";

describe("parseModels", () => {
  test("accepts commas, spaces and aliases", () => {
    const models = ["read-committed", "snapshot-isolation", "strong-serializable"];
    expect(parseModels("read-committed,snapshot-isolation , strict-serializable")).toEqual(models);
    expect(parseModels(":PL-2 PL-SI,PL-SS")).toEqual(models);
    expect(parseModels("conflict-serializable, PRAM")).toEqual(["serializable", "PRAM"]);
  });

  test("rejects an unknown name and suggests the closest matches", () => {
    expect(() => parseModels("serializable, snapshot-isolaton")).toThrow(
      new ModelError(
        "Unknown consistency model snapshot-isolaton; the closest matches are snapshot-isolation, " +
          "strong-snapshot-isolation, parallel-snapshot-isolation",
      ),
    );
    expect(() => parseModels(" , ")).toThrow(
      new ModelError("Expected at least one consistency model"),
    );
  });
});

describe("the weakest models that forbid an anomaly", () => {
  // Each row gives an anomaly and the weakest models that forbid it. The rows are taken from
  // Maelstrom's verdicts on histories that each contain one anomaly.
  const WEAKEST = [
    ["G0", "read-uncommitted"],
    ["duplicate-elements", "read-uncommitted"],
    ["cyclic-versions", "read-uncommitted"],
    ["garbage-read", "read-uncommitted"],
    ["G1a", "read-committed"],
    ["G1b", "read-committed"],
    ["G1c", "read-committed"],
    ["dirty-update", "read-committed"],
    ["incompatible-order", "read-committed"],
    ["future-read", "read-committed"],
    ["internal", "read-atomic"],
    ["lost-update", "cursor-stability update-atomic"],
    ["G-single-item", "consistent-view repeatable-read"],
    ["G-nonadjacent-item", "repeatable-read snapshot-isolation"],
    ["G2-item", "repeatable-read"],
    ["G0-process", "strong-session-read-uncommitted"],
    ["G0-realtime", "strong-read-uncommitted"],
    ["G1c-process", "strong-session-read-committed"],
    ["G1c-realtime", "strong-read-committed"],
    ["G-single-item-process", "strong-session-snapshot-isolation"],
    ["G-nonadjacent-item-realtime", "strong-snapshot-isolation"],
    ["G2-item-process", "strong-session-serializable"],
    ["G2-item-realtime", "strong-serializable"],
  ] as const;

  test.each(WEAKEST)("for %s: %s", (type, models) => {
    expect(modelBoundary([type]).not.join(" ")).toBe(models);
    for (const model of models.split(" ")) expect(forbiddenBy([model])).toContain(type);
  });

  test("are listed under :not, with the stronger models under :also-not", () => {
    expect(modelBoundary(["G2-item"])).toEqual({
      not: ["repeatable-read"],
      alsoNot: ["serializable", "strong-serializable", "strong-session-serializable"],
    });
    expect(modelBoundary([])).toEqual({ not: [], alsoNot: [] });
  });

  test("snapshot isolation allows write skew (G2-item) and forbids read skew (G-single-item)", () => {
    const forbidden = forbiddenBy(["snapshot-isolation"]);
    expect([forbidden.has("G2-item"), forbidden.has("G-single-item")]).toEqual([false, true]);
  });
});
