import { describe, expect, test } from "bun:test";
import { type Edn } from "../../../../src/harness/history/edn.ts";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../../../src/harness/workloads/test-options.ts";
import { getElements } from "../../../../src/harness/checkers/sets/set-full.ts";
import { checkHistory } from "../../../../src/harness/verdict/verdict.ts";
import { runVirtual } from "../../../support/runs.ts";
import { strategyNode } from "../../node-programs.ts";
import { resultField, checkBroadcast } from "../../verdict/histories.ts";

/**
 * Appends an empty read from n2 to the history, checks the history, and returns `:lost-with-node`.
 * That field lists the lost values that only killed nodes held. Such a loss is excused, which means
 * that it does not fail the run. Process 0 is a client of n1, and process 1 is a client of n2.
 */
function lostWithNode(...lines: readonly string[]): string {
  const options = { nodes: ["n1", "n2"], concurrency: 2, isDurable: false };
  const verdict = checkBroadcast([...lines, read(1, "")].join("\n"), options);
  return resultField(verdict, "eddy", "lost-with-node");
}

const ACKNOWLEDGED = "0 invoke broadcast 7\n 0 ok broadcast 7";

function killed(name: string): string {
  return `n info kill ["${name}"]\n n info kill {"${name}" :killed}`;
}

function read(process: number, values: string): string {
  return `${process} invoke read nil\n ${process} ok read [${values}]`;
}

describe("a lost value", () => {
  test("is excused if only a killed node ever held it", () => {
    expect(lostWithNode(ACKNOWLEDGED, read(1, "6 8"))).toBe("()");
    expect(lostWithNode(ACKNOWLEDGED, read(1, "6 8"), killed("n1"))).toBe("(7)");
  });

  test("is excused in the same way if it is a string rather than a number", () => {
    const text = '0 invoke broadcast "a"\n 0 ok broadcast "a"';
    expect(lostWithNode(text, read(1, '"b"'), killed("n1"))).toBe('("a")');
  });

  test("is not excused if a surviving node returned it, before or after the kill", () => {
    expect(lostWithNode(ACKNOWLEDGED, read(1, "7"), killed("n1"))).toBe("()");
    expect(lostWithNode(ACKNOWLEDGED, killed("n1"), read(1, "7"))).toBe("()");
  });

  test("is excused if every node that returned it was killed later", () => {
    expect(lostWithNode(ACKNOWLEDGED, read(1, "7"), killed("n1"), killed("n2"))).toBe("(7)");
  });

  test("is not excused if a node restarted and then returned it", () => {
    const again = [read(0, "7"), killed("n2")];
    expect(lostWithNode(ACKNOWLEDGED, read(1, "7"), killed("n1"), ...again)).toBe("()");
    expect(lostWithNode(ACKNOWLEDGED, read(0, "7"), killed("n1"), ...again)).toBe("()");
  });

  test("is not excused by a kill before the broadcast", () => {
    expect(lostWithNode(killed("n1"), ACKNOWLEDGED)).toBe("()");
  });

  test("is excused by a kill whose targets are unknown, but not by a kill that hit no nodes", () => {
    expect(lostWithNode(ACKNOWLEDGED, "n info kill :minority-third\n n info kill {}")).toBe("()");
    expect(lostWithNode(ACKNOWLEDGED, "n info kill :minority-third")).toBe("(7)");
  });

  test("is excused even if its acknowledgement reaches the client after the kill", () => {
    const [invocation = "", completion = ""] = ACKNOWLEDGED.split("\n");
    expect(lostWithNode(invocation, killed("n1"), completion)).toBe("(7)");
    expect(lostWithNode(invocation, killed("n1"), completion, read(1, "7"))).toBe("()");
  });
});

/** Simulates a run with kills, and returns the excused and the unexcused losses. */
async function simulateLosses(
  options: Partial<TestOptions>,
  strategy: "local" | "retry",
): Promise<{ excused: readonly Edn[]; lost: readonly Edn[] }> {
  const test = completeOptions({ faults: ["kill"], ...options });
  const { history } = await runVirtual(test, strategyNode(strategy));
  const { values } = checkHistory(history, { ...test, isDurable: false });
  return { excused: values?.lostWithNode ?? [], lost: getElements(values?.lost ?? []) };
}

test("nodes that do not replicate lose values when they are killed", async () => {
  const options = { killGroups: ["one"], seed: 2, rate: 20, timeLimitSeconds: 30 } as const;
  const { excused } = await simulateLosses(options, "local");
  expect(excused.length).toBeGreaterThan(10);
});

test("nodes that replicate with retries suffer only excused losses", async () => {
  const options = { nodes: nodeNames(2), nemesisIntervalSeconds: 2, timeLimitSeconds: 20 };
  for (const seed of [1, 2, 3, 4]) {
    const { excused, lost } = await simulateLosses({ ...options, seed }, "retry");
    expect([seed, excused.length > 0, lost]).toEqual([seed, true, []]);
  }
});
