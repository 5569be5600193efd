import { describe, expect, test } from "bun:test";
import { checkWorkload, parseShorthand, reasonTexts } from "../../verdict/histories.ts";
import { type TransactionWorkload } from "./recorded.ts";

function explain(workload: TransactionWorkload, lines: string): string {
  const reasons = reasonTexts(checkWorkload(workload, parseShorthand(lines)));
  return reasons.filter((reason) => !reason.startsWith("these anomalies violate")).join("\n");
}

describe("explanations of list-append anomalies", () => {
  test("give the reason for every edge of a cycle", () => {
    const lines = `
      0 invoke txn [[:append 1 1] [:append 2 1]]
      1 invoke txn [[:r 1 nil] [:r 2 nil]]
      0 ok txn [[:append 1 1] [:append 2 1]]
      1 ok txn [[:r 1 [1]] [:r 2 nil]]`;
    expect(explain("txn-list-append", lines)).toBe(
      `G-single-item: dependency cycle between 2 transactions
  T1 = append 1 to key 1, append 1 to key 2 (process 0, 0.000 to 0.002 s)
  T2 = read key 1 = [1], read key 2 = nil (process 1, 0.001 to 0.003 s)
  T1 precedes T2, because T1 appended 1 to key 1, and T2 read it.
  But T2 precedes T1, because T2 read key 2 = nil, which lacks T1's append of 1.`,
    );
  });

  test("give the time gap of a real-time edge", () => {
    const lines = `
      0 does txn [[:append 1 1]]
      1 does txn [[:r 1 nil]]`;
    expect(explain("txn-list-append", lines)).toBe(
      `G-single-item-realtime: dependency cycle between 2 transactions
  T1 = read key 1 = nil (process 1, 0.002 to 0.003 s)
  T2 = append 1 to key 1 (process 0, 0.000 to 0.001 s)
  T1 precedes T2, because T1 read key 1 = nil, which lacks T2's append of 1.
  But T2 precedes T1, because T2 completed 1.0 ms before T1 was invoked.`,
    );
  });

  test.each([
    ["[3 2]", "T2 appended 2 after that"],
    ["[3]", "a read that has 3 lacks T2's append of 2, so that append was lost or ordered later"],
  ])("say what a read of %s shows about the order of two appends", (list, evidence) => {
    const lines = `
      0 does txn [[:append 0 2]]
      1 does txn [[:append 0 3]]
      2 invoke txn [[:r 0 nil]]
      2 ok txn [[:r 0 ${list}]]`;
    expect(explain("txn-list-append", lines)).toStartWith(
      `G0-realtime: dependency cycle between 2 transactions
  T1 = append 3 to key 0 (process 1, 0.002 to 0.003 s)
  T2 = append 2 to key 0 (process 0, 0.000 to 0.001 s)
  T1 precedes T2, because T1 appended 3 to key 0, and ${evidence}.
  But T2 precedes T1, because T2 completed 1.0 ms before T1 was invoked.
  The order of the appends is inferred from: read key 0 = ${list} (process 2, 0.004 to 0.005 s)`,
    );
  });

  test("do not say that a read lacks an element that it has out of order", () => {
    const lines = `
      0 does txn [[:append 0 1]]
      0 does txn [[:append 0 2]]
      1 invoke txn [[:r 0 nil]]
      1 ok txn [[:r 0 [2 1]]]
      2 invoke txn [[:r 0 nil]]
      2 ok txn [[:r 0 [1 2]]]`;
    expect(explain("txn-list-append", lines)).toMatch(/= \[2 1\], and T\d appended 2 after that/u);
  });

  test("name the offending read and the write it observed", () => {
    const lines = `
      0 invoke txn [[:append 1 1] [:append 1 2]]
      0 fail txn [[:append 1 1] [:append 1 2]]
      1 invoke txn [[:r 1 nil] [:append 2 1] [:r 2 nil]]
      1 ok txn [[:r 1 [1]] [:append 2 1] [:r 2 [3 3]]]
      2 invoke txn [[:r 2 nil] [:append 2 4] [:append 1 5]]
      2 ok txn [[:r 2 [4]] [:append 2 4] [:append 1 5]]
      3 invoke txn [[:r 1 nil]]
      3 ok txn [[:r 1 [1 2 5]]]`;
    expect(explain("txn-list-append", lines)).toBe(
      `duplicate-elements: a transaction read duplicate elements in key 2: 3 (2 times)
  read key 1 = [1], append 1 to key 2, read key 2 = [3 3] (process 1, 0.002 to 0.003 s)
internal: a transaction read [3 3] in key 2, but its own earlier operations imply [... 1]
  read key 1 = [1], append 1 to key 2, read key 2 = [3 3] (process 1, 0.002 to 0.003 s)
future-read: a transaction read 4 in key 2 before its own write of that value
  read key 2 = [4], append 4 to key 2, append 5 to key 1 (process 2, 0.004 to 0.005 s)
dirty-update: in key 1, 5 was committed on top of 1, which a failed transaction appended
  append 1 to key 1, append 2 to key 1 (process 0, 0.000 to 0.001 s, failed)
  read key 2 = [4], append 4 to key 2, append 5 to key 1 (process 2, 0.004 to 0.005 s)
G1a: a transaction read 1 in key 1, which a failed transaction wrote
  reader: read key 1 = [1], append 1 to key 2, read key 2 = [3 3] (process 1, 0.002 to 0.003 s)
  writer: append 1 to key 1, append 2 to key 1 (process 0, 0.000 to 0.001 s, failed)
G1a: a transaction read 1 in key 1, which a failed transaction wrote
  reader: read key 1 = [1 2 5] (process 3, 0.006 to 0.007 s)
  writer: append 1 to key 1, append 2 to key 1 (process 0, 0.000 to 0.001 s, failed)
G1b: a transaction read 1 in key 1, an intermediate write of another transaction
  reader: read key 1 = [1], append 1 to key 2, read key 2 = [3 3] (process 1, 0.002 to 0.003 s)
  writer: append 1 to key 1, append 2 to key 1 (process 0, 0.000 to 0.001 s, failed)
incompatible-order: key 2 was read as [4] and as [3 3]: neither is a prefix of the other
garbage-read: a transaction read 3 in key 2, which was never written
  read key 1 = [1], append 1 to key 2, read key 2 = [3 3] (process 1, 0.002 to 0.003 s)`,
    );
  });
});

describe("explanations of register anomalies", () => {
  test("describe a lost update, and name the versions in the dependency cycle that it causes", () => {
    const lines = `
      0 invoke txn [[:r 1 nil] [:w 1 1]]
      1 invoke txn [[:r 1 nil] [:w 1 2]]
      0 ok txn [[:r 1 nil] [:w 1 1]]
      1 ok txn [[:r 1 nil] [:w 1 2]]`;
    expect(explain("txn-rw-register", lines)).toBe(
      `lost-update: 2 transactions read key 1 = nil, and each then updated it
  read key 1 = nil, write key 1 = 1 (process 0, 0.000 to 0.002 s)
  read key 1 = nil, write key 1 = 2 (process 1, 0.001 to 0.003 s)
G2-item: dependency cycle between 2 transactions
  T1 = read key 1 = nil, write key 1 = 1 (process 0, 0.000 to 0.002 s)
  T2 = read key 1 = nil, write key 1 = 2 (process 1, 0.001 to 0.003 s)
  T1 precedes T2, because T1 read key 1 = nil, and T2 wrote the later version 2.
  But T2 precedes T1, because T2 read key 1 = nil, and T1 wrote the later version 1.`,
    );
  });

  test("report a cyclic version order, and then stop relying on that order", () => {
    const lines = `
      0 invoke txn [[:r 1 nil] [:w 1 2]]
      1 invoke txn [[:r 1 nil] [:w 1 1]]
      0 ok txn [[:r 1 1] [:w 1 2]]
      1 ok txn [[:r 1 2] [:w 1 1]]`;
    expect(explain("txn-rw-register", lines)).toBe(
      `cyclic-versions: the version order of key 1 has a cycle through 2, 1, so writes are not assumed to follow reads
G1c: dependency cycle between 2 transactions
  T1 = read key 1 = 1, write key 1 = 2 (process 0, 0.000 to 0.002 s)
  T2 = read key 1 = 2, write key 1 = 1 (process 1, 0.001 to 0.003 s)
  T1 precedes T2, because T1 wrote key 1 = 2, and T2 read it.
  But T2 precedes T1, because T2 wrote key 1 = 1, and T1 read it.`,
    );
  });

  test("report an empty dependency graph", () => {
    expect(explain("txn-rw-register", "0 invoke txn [[:w 1 1]]\n 0 ok txn [[:w 1 1]]")).toBe(
      "empty-transaction-graph: no operation depends on another, so there is nothing to check",
    );
  });

  test("describe a self-loop as a read of the transaction's own later write", () => {
    const lines = `
      0 invoke txn [[:r 1 nil] [:w 1 5] [:r 2 nil]]
      1 invoke txn [[:r 1 nil] [:w 2 7]]
      0 ok txn [[:r 1 5] [:w 1 5] [:r 2 7]]
      1 ok txn [[:r 1 5] [:w 2 7]]`;
    expect(explain("txn-rw-register", lines)).toBe(
      `G1c: a transaction read 5 in key 1 before its own write of that value
  read key 1 = 5, write key 1 = 5, read key 2 = 7 (process 0, 0.000 to 0.002 s)`,
    );
  });

  test("report a repeated anomaly only once", () => {
    const lines = `
      0 does txn [[:w 1 10] [:w 1 11]]
      1 invoke txn [[:r 1 nil] [:r 1 nil]]
      1 ok txn [[:r 1 10] [:r 1 10]]`;
    expect(explain("txn-rw-register", lines)).toBe(
      `G1b: a transaction read 10 in key 1, an intermediate write of another transaction
  reader: read key 1 = 10, read key 1 = 10 (process 1, 0.002 to 0.003 s)
  writer: write key 1 = 10, write key 1 = 11 (process 0, 0.000 to 0.001 s)`,
    );
  });
});
