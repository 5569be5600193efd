import { describe, expect, test } from "bun:test";
import { writeEdn } from "../../../src/harness/history/edn.ts";
import { HistoryError, type Operation } from "../../../src/harness/history/history.ts";
import {
  pairCalls,
  inferConcurrency,
  formatCallTimes,
  formatProcess,
  scenarioProcess,
} from "../../../src/harness/history/calls.ts";
import { parseShorthand, readHistory } from "../verdict/histories.ts";

/**
 * Pairs a history's operations into calls. Formats each call as in "0-4 ok n0": the indices of the
 * invocation and the completion, then the call's type and node.
 */
function describeCalls(...lines: readonly string[]): readonly string[] {
  const calls = pairCalls(readHistory(lines.join("\n")), ["n0", "n1"], 3);
  return calls.map(({ node, type, invocation, completion }) => {
    return `${invocation.index}-${completion.index} ${type} ${node}`;
  });
}

test("a client that a scenario started is shown without its process number", () => {
  expect([3, scenarioProcess(1, 2, 5)].map(formatProcess)).toEqual(["process 3", "a client"]);
});

describe("pairing invocations with completions", () => {
  test("orders calls by completion, with incomplete ones last", () => {
    const calls = describeCalls(
      "{:process 0 :type :invoke :f :read}",
      "{:process 1 :type :invoke :f :read}",
      "{:process :nemesis :type :info :f :kill}",
      "{:process 1 :type :info :f :read}",
      "{:process 0 :type :ok :f :read}",
      "{:process 0 :type :invoke :f :broadcast}",
      "{:process 5 :type :invoke :f :broadcast}",
    );
    expect(calls).toEqual(["1-3 info n1", "0-4 ok n0", "5-5 info n0", "6-6 info n0"]);
  });

  test("rejects a completion without a matching invocation", () => {
    expect(() => describeCalls("{:process 3 :type :ok :f :read}")).toThrow(
      "Completion without a matching invocation: {:index 0, :time -1, :type :ok, :process 3",
    );
    expect(() =>
      describeCalls("{:process 3 :type :invoke :f :read}", "{:process 3 :type :ok :f :broadcast}"),
    ).toThrow(HistoryError);
  });

  test("rejects two concurrent invocations by one process", () => {
    const invocation = "{:process 3 :type :invoke :f :read}";
    expect(() => describeCalls(invocation, invocation)).toThrow(
      "Process 3 already has a pending invocation",
    );
  });

  test("rejects an index that does not increase", () => {
    const line = "{:index 5 :process 3 :type :info :f :read}";
    expect(() => describeCalls(line.replace("3", ":nemesis"), line)).toThrow(
      "The :index does not increase",
    );
  });

  test("truncates a long operation in the error message", () => {
    const value = writeEdn(Array.from({ length: 1000 }, (_, index) => index));
    const line = `{:process 3 :type :ok :f :read :value ${value}}`;
    expect(() => describeCalls(line)).toThrow(/^.{200,300}…$/u);
  });
});

function infer(...lines: readonly string[]): number | undefined {
  return inferConcurrency(parseShorthand(lines.join("\n")));
}

function finalReads(...processes: readonly number[]): string[] {
  return processes.map((process) => `${process} invoke read nil | :final? true`);
}

describe("inferConcurrency", () => {
  test("takes the concurrency from the number of final reads", () => {
    expect(infer("0 invoke broadcast 1", "0 ok broadcast 1", ...finalReads(0, 1, 2, 3))).toBe(4);
    expect(
      infer("0 invoke read nil", "0 info read nil", ...finalReads(2, 1), "1 info read nil"),
    ).toBe(2);
  });

  test("does not count the kafka workload's final polls as final reads", () => {
    const polls = [0, 1, 0, 1].flatMap((process) => [
      `${process} invoke poll [[:poll]] | :final? true`,
      `${process} ok poll [[:poll {}]]`,
    ]);
    expect(infer(...polls)).toBe(2);
  });

  test("uses the process numbers if there are no final reads", () => {
    expect(infer("0 invoke read nil", "2 invoke read nil")).toBe(3);
    expect(infer("0 invoke read nil", "0 info read nil", "5 invoke read nil")).toBe(5);
    expect(
      infer("0 invoke read nil", "0 info read nil", "2 invoke read nil", "1 invoke read nil"),
    ).toBe(2);
    expect(infer("n info x nil")).toBeUndefined();
  });

  test("scales to many pending processes", () => {
    // Large enough that a quadratic algorithm would time out.
    const count = 200_000;
    const operations = Array.from({ length: count }, (_, process): Operation => {
      return { index: process, timeNs: process, process, type: "invoke", f: "read", value: null };
    });
    expect(inferConcurrency(operations)).toBe(count);
  });
});

test("a call that took less than a millisecond has one time instead of a range", () => {
  const history = parseShorthand("0 invoke read nil\n0 ok read 1");
  const instant = history.map((operation) => ({ ...operation, timeNs: 90e6 }));
  expect(pairCalls(instant).map(formatCallTimes)).toEqual(["process 0, at 0.090 s"]);
  const scripted = instant.map((entry) => ({ ...entry, process: scenarioProcess(0, 0, 1) }));
  expect(pairCalls(scripted).map(formatCallTimes)).toEqual(["at 0.090 s"]);
});
