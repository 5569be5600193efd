import { expect, test } from "bun:test";
import { parseScenario } from "../../../src/harness/run/faults/scenario.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { failuresIn, isSameFailure } from "../../../src/harness/triage/classify.ts";
import { type Failure } from "../../../src/harness/workloads/failure.ts";
import { checkRun } from "../../../src/harness/verdict/checked-run.ts";
import { runVirtual } from "../../support/runs.ts";
import { completeOptions, type TestOptions } from "../../../src/harness/workloads/test-options.ts";
import { makeNode as makeProxy } from "../../../src/examples/lin-kv-proxy.ts";
import { makeNode as makeRegisters } from "../../../src/examples/registers.ts";
import { parseShorthand } from "../verdict/histories.ts";
import { strategyNode } from "../node-programs.ts";

async function check(
  workload: TestOptions["workload"],
  steps: string,
  makeNode: NodeFactory,
  isDurable = false,
) {
  const nodes = ["n0"];
  const scenario = parseScenario(steps, nodes);
  const options = completeOptions({ workload, nodes, scenario, rate: 0, timeLimitSeconds: 2 });
  const { history } = await runVirtual(options, makeNode);
  return checkRun(history, { end: "complete", judgedWith: { ...options, isDurable } });
}

test("a value that is lost when its only holder is killed counts as a failure only if nodes are durable", async () => {
  const steps = "0s broadcast 7 at n0; 1s kill n0";
  expect(failuresIn(await check("broadcast", steps, strategyNode("relay")))).toEqual([]);
  expect(failuresIn(await check("broadcast", steps, strategyNode("relay"), true))).toMatchObject([
    { kind: "missing", value: 7, text: expect.stringMatching(/returned it was killed$/u) },
  ]);
});

test.each([
  ["lin-kv", '{"type":"cas","key":0,"from":1,"to":2}', makeProxy],
  ["txn-rw-register", '{"type":"txn","txn":[["r",0,null]]}', makeRegisters],
] as const)(
  "a correct %s run has no failure, even if it is too short to pass the checkers",
  async (workload, body, makeNode) => {
    const checked = await check(workload, `0s ask n0 ${body}`, makeNode);
    expect(checked.summary.validity).not.toBe(true);
    expect(failuresIn(checked)).toEqual([]);
  },
);

test("in a Kafka run with several types of anomaly, each failure describes its own anomaly", () => {
  const history = parseShorthand(`
    0 invoke send [[:send "a" 1]]
    0 ok send [[:send "a" [0 1]]]
    0 invoke send [[:send "a" 2]]
    0 ok send [[:send "a" [0 2]]]
    1 invoke poll [[:poll]]
    1 ok poll [[:poll {"b" [[0 9]]}]]`);
  const judgedWith = completeOptions({ workload: "kafka" });
  const failures = failuresIn(checkRun(history, { end: "complete", judgedWith }));
  const texts = new Map(failures.map(({ type, text }) => [type, text]));
  expect(texts.get("inconsistent-offsets")).toContain('key "a"');
  expect(texts.get("phantom")).toContain('key "b"');
});

function crash(error: string, type?: string): Failure {
  const text = `Node n0 exited.\n  ${error}\n      at handle (node.js:1:2)`;
  return { kind: "crash", type, title: "crash", text, atFault: [], proof: [] };
}

test("crashes are the same failure if their exceptions differ only in numbers", () => {
  const stored = crash("Error: unknown reply 17");
  expect(isSameFailure(stored, crash("Error: unknown reply 2", "early-exit"))).toBe(true);
  expect(isSameFailure(stored, crash("TypeError: no peers", "early-exit"))).toBe(false);
});
