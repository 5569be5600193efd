import { describe, expect, test } from "bun:test";
import { parseShorthand } from "../../verdict/histories.ts";
import { writeEdn } from "../../../../src/harness/history/edn.ts";
import {
  extractFaults,
  computeFaultTotals,
  faultTotalsToEdn,
  type FaultTotal,
} from "../../../../src/harness/run/faults/fault-records.ts";

/**
 * Extracts the faults from a history written in shorthand, and formats each as a string.
 * `kill n1 1-3` means that n1 was down from 1 to 3 ms. `partition n1<n2 1-3` means that n1 could
 * not receive from n2 during that time. The end time is omitted if the fault never ended.
 */
function faults(lines: string): readonly string[] {
  return extractFaults(parseShorthand(lines)).map(({ kind, nodes, cuts, startMs, endMs }) => {
    const receivers = cuts.map(([receiver, sources]) => `${receiver}<${sources.join("+")}`);
    return `${kind} ${[...nodes, ...receivers].join(" ")} ${startMs}-${endMs ?? ""}`;
  });
}

test("a kill ends when the node's restart is requested", () => {
  expect(
    faults(`
      @1 n info kill :one
      @2 n info kill {"n1" :killed}
      @5 n info start :all
      @7 n info start {"n1" :started, "n2" :already-running}
      @8 n info kill :one
      @9 n info kill {"n2" :killed}
    `),
  ).toEqual(["kill n1 2-5", "kill n2 9-"]);
});

test("nodes that were killed together can restart separately", () => {
  expect(
    faults(`
      @1 n info kill ["n1" "n2" "n3"]
      @1 n info kill {"n1" :killed, "n2" :killed, "n3" :already-down}
      @4 n info start ["n2"]
      @4 n info kill ["n4"]
      @4 n info kill {"n4" :killed}
      @5 n info start ["n1"]
      @6 n info start {"n1" :started}
      @7 n info start {"n2" :started}
    `),
  ).toEqual(["kill n2 1-4", "kill n1 1-5", "kill n4 4-"]);
});

test("a node that is killed while restarting stays down", () => {
  expect(
    faults(`
      @1 n info kill ["n1"]
      @1 n info kill {"n1" :killed}
      @2 n info start ["n1"]
      @3 n info kill ["n1"]
      @3 n info kill {"n1" :killed}
      @3 n info start {"n1" :started}
    `),
  ).toEqual(["kill n1 1-2", "kill n1 3-"]);
});

test("killing a paused node ends its pause", () => {
  expect(
    faults(`
      @1 n info pause ["n1" "n2"]
      @1 n info pause {"n1" :paused, "n2" :paused}
      @2 n info kill ["n1"]
      @2 n info kill {"n1" :killed}
      @3 n info resume ["n1" "n2"]
      @3 n info resume {"n1" :not-paused, "n2" :resumed}
    `),
  ).toEqual(["pause n2 1-3", "pause n1 1-2", "kill n1 2-"]);
});

test("a scenario's heal step ends all of the scenario's cuts, but not the nemesis's partitions", () => {
  expect(
    faults(`
      @1 n info start-cut "cut n1 from n2"
      @1 n info start-cut [:isolated {"n1" #{"n2"}, "n2" #{"n1"}}]
      @2 n info start-partition :one
      @2 n info start-partition [:isolated {"n3" #{"n1"}}]
      @3 n info start-cut "cut n4 to n5"
      @3 n info start-cut [:isolated {"n5" #{"n4"}}]
      @4 n info stop-cut nil
      @4 n info stop-cut :network-healed
      @5 n info stop-partition nil
      @5 n info stop-partition :network-healed
    `),
  ).toEqual(["partition n1<n2 n2<n1 1-4", "partition n3<n1 2-5", "partition n5<n4 3-4"]);
});

function faultTotals(lines: string): readonly FaultTotal[] | undefined {
  const history = parseShorthand(lines);
  return computeFaultTotals(history, extractFaults(history));
}

/** Formats each total as `["count kind durationMs", ...nodes]`. */
function describeTotals(lines: string): unknown {
  return faultTotals(lines)?.map(({ name, count, durationMs, nodes }) => [
    `${count} ${name} ${durationMs}`,
    ...nodes,
  ]);
}

test("a history without nemesis entries has no fault totals", () => {
  expect(faultTotals("0 invoke read nil")).toBeUndefined();
});

describe("attributing a partition to nodes", () => {
  test("names only the isolated node if one node is cut off", () => {
    expect(
      describeTotals(`
        @10 n info start-partition :one
        @20 n info start-partition [:isolated {"n1" #{"n2" "n3"}, "n2" #{"n1"}, "n3" #{"n1"}}]
        @60 n info stop-partition nil
        @70 n info stop-partition :network-healed
        @90 n info stop-partition nil
        @90 n info stop-partition :network-healed`),
    ).toEqual([["1 partition 40", "n1"]]);
  });

  test("names both sides of each majority split, even with several splits and a cut", () => {
    expect(
      describeTotals(`
        @0 n info start-partition :majority
        @0 n info start-partition [:isolated {"n10" #{"n1"}, "n2" #{"n1"}, "n1" #{"n10" "n2"}}]
        @0 n info start-cut "cut n2 to n10"
        @0 n info start-cut [:isolated {"n10" #{"n2"}}]
        @5 n info start-partition :majority
        @5 n info start-partition [:isolated {"a" #{"c" "d" "e"}, "b" #{"c" "d" "e"}, "c" #{"a" "b"}, "d" #{"a" "b"}, "e" #{"a" "b"}}]
        @30 0 invoke read nil`),
    ).toEqual([["2 partition 30", "a", "b", "c", "d", "e", "n1", "n2", "n10"]]);
  });

  test("names only the sender if just the sender's outbound links are cut", () => {
    expect(
      describeTotals(`
        @0 n info start-one-way [:mute :one]
        @0 n info start-one-way [:isolated {"n2" #{"n1"}, "n3" #{"n1"}, "n4" #{"n1"}}]
        @8 n info stop-one-way nil
        @8 n info stop-one-way :network-healed`),
    ).toEqual([["1 one-way 8", "n1"]]);
  });

  // The second case is how Maelstrom records a majorities-ring partition of a two-node cluster.
  test.each(["{}", '{"n0" #{}, "n1" #{}}'])("names no node if no links are cut: %s", (cuts) => {
    const lines = `
      @0 n info start-partition :majorities-ring
      @0 n info start-partition [:isolated ${cuts}]`;
    expect(describeTotals(lines)).toEqual([]);
  });
});

test("the total duration of kills or pauses is the time for which at least one node was affected", () => {
  expect(
    describeTotals(`
      @0 n info kill :one
      @0 n info kill {"n3" :killed}
      @10 n info kill ["n1"]
      @10 n info kill {"n1" :killed, "n3" :already-down}
      @20 n info start :all
      @30 n info start {"n1" :already-running, "n3" :started}
      @40 n info start ["n1"]
      @50 n info start {"n1" :started}
      @60 n info pause :all
      @60 n info pause {"n1" :paused, "n2" :paused}
      @80 n info resume :all
      @80 n info resume {"n1" :resumed, "n2" :resumed, "n3" :resumed}`),
  ).toEqual([
    ["2 kill 40", "n1", "n3"],
    ["1 pause 20", "n1", "n2"],
  ]);
});

test("message loss and duplication are not attributed to any node", () => {
  expect(
    describeTotals(`
      @0 n info start-loss 0.1
      @0 n info start-loss :loss
      @5 n info start-duplicate 0.1
      @5 n info start-duplicate :duplicate
      @20 n info stop-loss nil
      @20 n info stop-loss :network-healed
      @35 n info stop-duplicate nil
      @35 n info stop-duplicate :no-duplicates`),
  ).toEqual([["1 loss 20"], ["1 duplicate 30"]]);
});

test("fault totals are converted to EDN", () => {
  const counts = { dropped: 7, doubled: 2 };
  const lines = `
    @0 n info kill :one
    @0 n info kill {"n1" :killed}
    @0 n info start-loss 0.1
    @0 n info start-loss :loss
    @9 n info start :all
    @9 n info start {"n1" :started}`;
  const totals = faultTotals(lines);
  if (totals === undefined) throw new Error("Expected fault totals");
  const results = faultTotalsToEdn(totals, counts);
  expect(writeEdn(results)).toBe(
    "{:faults {:kill {:count 1, :duration-ms 9, :node-count 1}, :loss {:count 1, :duration-ms 9}}, " +
      ":dropped-count 7, :doubled-count 2}",
  );
});
