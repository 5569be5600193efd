import { describe, expect, test } from "bun:test";
import { writeEdn } from "../../../../src/harness/history/edn.ts";
import { HistoryError } from "../../../../src/harness/history/history.ts";
import { parseModels } from "../../../../src/harness/checkers/txn/models.ts";
import { checkWorkload, parseShorthand, workloadResults } from "../../verdict/histories.ts";
import { type TransactionWorkload } from "./recorded.ts";

function resultEdn(workload: TransactionWorkload, models: string, lines: string): string {
  const verdict = checkWorkload(workload, parseShorthand(lines), {
    consistencyModels: parseModels(models),
  });
  return writeEdn(workloadResults(verdict));
}

/**
 * Returns the reason why Maelstrom's checker would crash on a history of two transactions, if it
 * would. `first` is both the request and the reply of the first transaction. `second` is the reply
 * of the second transaction.
 */
function predictedCrash(
  workload: TransactionWorkload,
  first: string,
  second: string,
): string | undefined {
  const lines = `0 invoke txn ${first}\n0 ok txn ${first}\n0 invoke txn []\n0 ok txn ${second}`;
  return checkWorkload(workload, parseShorthand(lines), { consistencyModels: ["serializable"] })
    .maelstromCrash;
}

const STALE_READ = `
  0 does txn [[:append 1 1]]
  1 does txn [[:r 1 nil]]`;

describe("txn-list-append", () => {
  test("the result for a valid history contains only :valid?, even if there are anomalies that the model permits", () => {
    expect(resultEdn("txn-list-append", "serializable", STALE_READ)).toBe("{:valid? true}");
  });

  test("a history is invalid if it violates any one of the requested models", () => {
    const result = resultEdn(
      "txn-list-append",
      "serializable,strong-snapshot-isolation",
      STALE_READ,
    );
    expect(result).toStartWith("{:valid? false, :anomaly-types (:G-single-item-realtime), ");
    expect(result).toEndWith(
      ":not #{:strong-snapshot-isolation}, :also-not #{:strong-serializable}}",
    );
  });

  test("the verdict is unknown if an element is appended twice", () => {
    const lines = `
      0 does txn [[:append 1 1]]
      0 does txn [[:append 1 1]]`;
    expect(resultEdn("txn-list-append", "serializable", lines)).toBe(
      '{:valid? :unknown, :error "1 was written to key 1 more than once, so a read of it cannot be traced to one writer"}',
    );
  });

  test.each([
    ["[[:w 1 1]]", "a write to a register"],
    ["[[:r 1 5]]", "a read that is not a list"],
    ["[[:append]]", "an append without a key"],
    ["[1]", "a micro-operation that is not a vector"],
    ["nil", "a missing transaction"],
  ])("rejects %s, which is %s", (value) => {
    const lines = `0 invoke txn []\n 0 ok txn ${value}`;
    expect(() => resultEdn("txn-list-append", "serializable", lines)).toThrow(
      new HistoryError(`Operation 1 is not a transaction: ${value}`),
    );
  });
});

test("predicts when Maelstrom's checker would crash", () => {
  expect(predictedCrash("txn-list-append", "[[:r 1 nil]]", "[[:r 1 [2]]]")).toBe(
    "its checker crashes when a read returns an element that was never appended",
  );
  expect(predictedCrash("txn-rw-register", "[[:r 1 nil]]", '[[:r "1" 2]]')).toBe(
    'its checker crashes when keys have mixed types, such as 1 and "1"',
  );
  expect(predictedCrash("txn-list-append", "[[:append 1 2]]", '[[:r "1" nil]]')).toBeUndefined();
  expect(predictedCrash("txn-rw-register", "[[:r 1 nil]]", "[[:r 3 2]]")).toBeUndefined();
});

describe("txn-rw-register", () => {
  test("the result for a valid history includes empty anomaly fields", () => {
    const lines =
      "0 invoke txn [[:w 1 1]]\n 0 ok txn [[:w 1 1]]\n 1 invoke txn [[:r 1 nil]]\n 1 ok txn [[:r 1 1]]";
    expect(resultEdn("txn-rw-register", "serializable", lines)).toBe(
      "{:valid? true, :anomaly-types (), :anomalies nil}",
    );
  });

  test("the verdict is unknown if a value that was read has several writers", () => {
    const lines = `
      0 does txn [[:w 1 1]]
      0 does txn [[:w 1 1]]
      0 invoke txn [[:r 1 nil]]
      0 ok txn [[:r 1 1]]`;
    expect(resultEdn("txn-rw-register", "serializable", lines)).toBe(
      '{:valid? :unknown, :error "1 was written to key 1 more than once, ' +
        'so a read of it cannot be traced to one writer"}',
    );
  });

  test("a history with an empty dependency graph is invalid, as in Maelstrom", () => {
    expect(resultEdn("txn-rw-register", "serializable", "0 invoke txn [[:w 1 1]]")).toBe(
      "{:valid? false, :anomaly-types (:empty-transaction-graph), " +
        ":anomalies {:empty-transaction-graph true}, :not #{}, :also-not #{}}",
    );
  });
});
