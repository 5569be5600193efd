/**
 * A heal is the end of a fault. Convergence time runs from a heal until every node holds every
 * value that was acknowledged or read before the heal. In the histories below, `@12` is a time in
 * milliseconds, and the process `n` is the nemesis.
 */

import { describe, expect, test } from "bun:test";
import { type CheckOptions } from "../../../../src/harness/verdict/verdict.ts";
import { resultField, checkBroadcast } from "../../verdict/histories.ts";

describe("convergence time after a heal", () => {
  const nodes = ["n0", "n1"];
  const partition = `
    @0 0 invoke broadcast 1
    @1 0 ok broadcast 1
    @2 n info start-partition :one
    @3 n info start-partition [:isolated {"n0" #{"n1"} "n1" #{"n0"}}]
    @10 n info stop-partition nil
    @11 n info stop-partition :network-healed
    @12 0 invoke broadcast 2
    @13 0 ok broadcast 2`;
  const heals = (lines: string, options: Partial<CheckOptions> = { nodes }): string =>
    resultField(checkBroadcast(partition + lines, options), "eddy", "heals");

  test("lies between the last read that lacks a value and the slowest node's first read that lacks none", () => {
    const lines = `
      @20 0 invoke read nil
      @21 0 ok read [1]
      @30 1 invoke read nil
      @31 1 ok read [2]
      @40 1 invoke read nil
      @41 1 ok read [1]
      @50 1 invoke read nil
      @51 1 ok read []`;
    expect(heals(lines)).toBe(
      "({:index 5, :time 11000000, :known-count 1, :at-least-ms 19, :at-most-ms 30})",
    );
  });

  test("has no upper bound if some node never converges or never serves a read", () => {
    const never = "({:index 5, :time 11000000, :known-count 1, :at-least-ms 9, :at-most-ms nil})";
    expect(heals("\n @20 1 invoke read nil\n @21 1 ok read [2]")).toBe(never);
    expect(heals("\n @20 0 invoke read nil\n @21 0 ok read [1]")).toBe(never.replace("9", "0"));
  });

  test("ignores the reads that a node served before it was killed, if the kill precedes the heal", () => {
    const killed = `
      @0 1 invoke broadcast 1
      @1 1 ok broadcast 1
      @2 0 invoke read nil
      @3 1 invoke read nil
      @4 0 ok read [1]
      @5 1 ok read [1]
      @5 n info start-partition :one
      @5 n info start-partition [:isolated {"n0" #{"n1"}}]
      @6 n info kill ["n1"]
      @7 n info kill {"n1" :killed}
      @10 n info stop-partition nil
      @11 n info stop-partition :network-healed
      @20 1 invoke read nil
      @25 1 ok read [1]`;
    expect(resultField(checkBroadcast(killed, { nodes }), "eddy", "heals")).toBe(
      "({:index 11, :time 11000000, :known-count 1, :at-least-ms 0, :at-most-ms 14})",
    );
  });

  test("ignores values that were lost with a killed node", () => {
    const lines = `
      @14 n info kill ["n0"]
      @15 n info kill {"n0" :killed}
      @20 0 invoke read nil
      @21 0 ok read [2]
      @30 1 invoke read nil
      @31 1 ok read [2]`;
    expect(heals(lines, { nodes, isDurable: false })).toBe(
      "({:index 5, :time 11000000, :known-count 0, :at-least-ms 0, :at-most-ms 0})",
    );
  });

  test.each([
    ["eddy's", "{}"],
    ["Jepsen's", '{"n0" #{} "n1" #{} "n2" #{}}'],
  ])("is not measured if there was no partition, or if it cut no links (%s format)", (_, cuts) => {
    const unneeded = `
      @14 n info stop-partition nil
      @14 n info stop-partition :network-healed
      @14 n info start-partition :minority-third
      @14 n info start-partition [:isolated ${cuts}]
      @14 n info stop-partition nil
      @15 n info stop-partition :network-healed
      @20 0 invoke read nil
      @21 0 ok read [1]
      @30 1 invoke read nil
      @31 1 ok read [1]`;
    expect(heals(unneeded)).toBe(
      "({:index 5, :time 11000000, :known-count 1, :at-least-ms 0, :at-most-ms 20})",
    );
  });
});
