import { describe, expect, test } from "bun:test";
import { checkHistory } from "../../../src/harness/verdict/verdict.ts";
import { completeOptions, type TestOptions } from "../../../src/harness/workloads/test-options.ts";
import { type Outcome } from "../../../src/harness/run/outcome.ts";
import { runVirtual } from "../../support/runs.ts";
import { makeNode } from "../../../src/broadcast/make-node.ts";
import { type Host } from "../../../src/node/host.ts";
import { type Node } from "../../../src/node/node.ts";
import { strategyNode } from "../node-programs.ts";
import { pairCalls } from "../../../src/harness/history/calls.ts";
import { BROADCAST } from "../../../src/harness/workloads/sets.ts";
import { checkWorkload, parseShorthand } from "../verdict/histories.ts";

const OPTIONS: Partial<TestOptions> = {
  workload: "g-set",
  timeLimitSeconds: 5,
  rate: 20,
  recoverySeconds: 2,
  seed: 1,
};

function makeProgram(host: Host): Node {
  return makeNode(host, { strategy: "tree", workload: "g-set" });
}

function run(options: Partial<TestOptions> = {}): Promise<Outcome> {
  return runVirtual(completeOptions({ ...OPTIONS, ...options }), makeProgram);
}

function checkValidity({ history }: Outcome): unknown {
  return checkHistory(history, { workload: "g-set" }).validity;
}

describe("the g-set workload", () => {
  test("adds and reads elements, and passes with a correct node", async () => {
    const outcome = await run();
    expect(new Set(outcome.history.map(({ f }) => f))).toEqual(new Set(["add", "read"]));
    expect(checkValidity(outcome)).toBe(true);
  });

  test("passes under partitions, even though the nodes receive no topology message", async () => {
    const outcome = await run({ faults: ["partition"], nemesisIntervalSeconds: 1 });
    expect(checkValidity(outcome)).toBe(true);
  });

  test("records timeouts as indeterminate, never as failed", async () => {
    const outcome = await run({
      latencyMs: 0,
      faults: ["pause"],
      nemesisIntervalSeconds: 10,
      rate: 5,
    });
    const completions = outcome.history.filter(
      ({ type, process }) => type !== "invoke" && process !== "nemesis",
    );
    expect(new Set(completions.map(({ type }) => type))).toEqual(new Set(["ok", "info"]));
  });

  test("reports a node whose read replies have the broadcast workload's format", async () => {
    const options = completeOptions(OPTIONS);
    const { violations } = await runVirtual(options, strategyNode("relay"));
    expect(violations[0]?.message).toContain('found key "messages" instead of "value"');
  });
});

test("a value that one read omits is not called lost, and both reads are named", () => {
  const history = parseShorthand(`
    0 does broadcast 7
    0 does read [7]
    0 does read []
    0 does read [7]`);
  const verdict = checkWorkload("broadcast", history);
  expect(
    BROADCAST.failures(verdict, { calls: pairCalls(history), nameRequest: () => "read" }),
  ).toMatchObject([
    {
      kind: "missing",
      type: "value",
      title: "vanished value",
      text: "n0 returned value 7 to a read at 0.002 s, but not to a later read at 0.004 s",
    },
  ]);
});
