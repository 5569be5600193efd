import { expect, test } from "bun:test";
import { GrowingList, SharedVector, writeEdn, type Edn } from "../../../src/harness/history/edn.ts";
import { valueIds, ReadStore, readToEdn } from "../../../src/harness/history/reads.ts";

import fc from "../../support/properties.ts";

/**
 * Records each of `values` as the result of a read on n1, and formats the stored deltas as
 * `+[added] -[removed]`. The suffix `0×3` means that the value with ID 0 occurred three times.
 */
function formatDeltas(values: readonly Edn[], store: ReadStore = new ReadStore()): string[] {
  return values.map((value) => {
    const read = store.recordRead("n1", value);
    if (read === undefined) return "not a list";
    const formatIds = (ids: Int32Array): string =>
      writeEdn(Array.from(ids, (id) => store.getValue(id)));
    const added = formatIds(read.added);
    const removed = formatIds(read.removed);
    const repeats = [...read.repeats].map(([id, count]) => `${id}×${count}`).join();
    return [`+${added}`, `-${removed}`, read.isReordered ? "reordered" : "", repeats]
      .filter((part) => part !== "")
      .join(" ");
  });
}

test("stores a read as the values added and removed since the previous read", () => {
  expect(formatDeltas([[5, 6], [5, 6, 7], [5, 7], null, [7]])).toEqual([
    "+[5 6] -[]",
    "+[7] -[]",
    "+[] -[6]",
    "+[] -[5 7]",
    "+[7] -[]",
  ]);
});

test("records that a read is reordered or has duplicates, without storing the whole list", () => {
  expect(formatDeltas([["a", "b"], ["b", "a", "c"], ["a", "a", "b", "c", "a"], 7])).toEqual([
    '+["a" "b"] -[]',
    '+["c"] -[] reordered',
    "+[] -[] 0×3",
    "not a list",
  ]);
});

test("keeps a reordered read verbatim if it is the first evidence that a value was added", () => {
  const store = new ReadStore();
  store.recordAdd("invoke", 1);
  store.recordAdd("invoke", 2);
  const first = store.recordRead("n1", [1, 2]);
  const again = store.recordRead("n1", [2, 1]);
  store.recordAdd("invoke", 3);
  const confirming = store.recordRead("n1", [3, 2, 1]);
  expect([first, again, confirming].map((read) => writeEdn(read ? readToEdn(read) : null))).toEqual(
    ["[1 2]", "[1 2]", "[3 2 1]"],
  );
});

test("recovers the values of any read, and stores the same delta for a SharedVector as for an array", () => {
  // If `grows` is true, the read returns the node's previous list followed by `values`.
  const nodeRead = fc.record({ node: fc.nat(2), values: fc.array(fc.nat(9)), grows: fc.boolean() });
  fc.assert(
    fc.property(fc.array(nodeRead), (reads) => {
      const store = new ReadStore();
      const plain = new ReadStore();
      const lists = new Map<number, GrowingList>();
      for (const { node, values, grows } of reads) {
        const list = (grows ? lists.get(node) : undefined) ?? new GrowingList([]);
        lists.set(node, list);
        list.items.push(...values);
        const read = store.recordRead(node, new SharedVector(list, list.items.length));
        const same = plain.recordRead(node, [...list.items]);
        const toValues = (ids: Iterable<number> = []): Edn[] =>
          [...ids].map((id) => store.getValue(id));
        expect(toValues(read && valueIds(read)).toSorted()).toEqual(
          [...new Set(list.items)].toSorted(),
        );
        expect(read && [read.added, read.removed, read.isReordered, read.repeats]).toEqual(
          same && [same.added, same.removed, same.isReordered, same.repeats],
        );
        const isExact = read?.isReordered === false && read.repeats.size === 0;
        if (isExact) expect(readToEdn(read)).toEqual(list.items);
      }
    }),
  );
});
