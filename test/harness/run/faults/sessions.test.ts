/**
 * Tests sessions in scenarios. A session consists of the `ask` steps that name both the same node
 * and the same client. For example, all `ask n0 as alice` steps form one session.
 */

import { expect, test } from "bun:test";
import { makeNode as makeProxy } from "../../../../src/examples/lin-kv-proxy.ts";
import { makeNode as makeLog } from "../../../../src/examples/log.ts";
import { pairCalls, type Call } from "../../../../src/harness/history/calls.ts";
import { toJson, type Json } from "../../../../src/harness/history/edn.ts";
import { formatScenario, parseScenario } from "../../../../src/harness/run/faults/scenario.ts";
import { runVirtual } from "../../../support/runs.ts";
import { completeOptions } from "../../../../src/harness/workloads/test-options.ts";

const NODES = ["n0", "n1"];
const WRITE = '{"type":"write","key":0,"value":1}';

/**
 * Runs a scenario with no other load, and returns the resulting operations in invocation order.
 */
async function play(
  workload: "kafka" | "lin-kv",
  steps: readonly string[],
): Promise<readonly Call[]> {
  const scenario = parseScenario(steps.join("\n"), NODES);
  const options = completeOptions({
    workload,
    nodes: NODES,
    scenario,
    rate: 0,
    latencyMs: 10,
    timeLimitSeconds: 3,
  });
  const { history } = await runVirtual(options, workload === "kafka" ? makeLog : makeProxy);
  return pairCalls(history, NODES, options.concurrency).toSorted(
    (a, b) => a.invocation.index - b.invocation.index,
  );
}

function pollReturning(...messages: readonly number[]): Json {
  return [["poll", { k: messages.map((msg) => [expect.any(Number), msg]) }]];
}

test("a client name round-trips through parsing and formatting", () => {
  const text = `0s ask n0 as alice ${WRITE}; 0s ask n1 as "a b" ${WRITE}; 0s ask n1 ${WRITE}`;
  expect(formatScenario(parseScenario(text, NODES))).toBe(text);
});

test("steps of one session wait for each other, but not for other sessions", async () => {
  const steps = ["n0 as a", "n0 as a", "n0 as b", "n1 as a"].map((who) => `0s ask ${who} ${WRITE}`);
  const [first, otherName, otherNode, second] = await play("lin-kv", steps);
  expect(second?.process).toBe(first?.process);
  expect(second?.invocation.index).toBeGreaterThan(first?.completion.index ?? Infinity);
  expect(new Set([first, otherName, otherNode].map((call) => call?.process)).size).toBe(3);
  expect([otherName?.invocation.timeNs, otherNode?.node]).toEqual([0, "n1"]);
});

test("a session gets a new process number after an indeterminate operation", async () => {
  const step = `0s ask n1 as a ${WRITE}`;
  const [first, second] = await play("lin-kv", ["0s pause n1", step, step, "1500ms resume n1"]);
  expect([first?.type, second?.type, second?.node]).toEqual(["info", "ok", "n1"]);
  expect(second?.process).not.toBe(first?.process);
});

test("a kafka session resumes polling where it left off, and the final polls return every message that the session sent", async () => {
  const bodies = [
    { type: "send", key: "k", msg: 7 },
    { type: "assign", keys: ["k"] },
    { type: "poll" },
    { type: "send", key: "k", msg: 8 },
    { type: "poll" },
  ];
  const calls = await play(
    "kafka",
    bodies.map((body) => `0s ask n0 as a ${JSON.stringify(body)}`),
  );
  const polled = calls
    .filter(({ invocation }) => invocation.f === "poll")
    .map(({ completion }) => toJson(completion.value));
  expect(polled).toEqual([
    pollReturning(7),
    pollReturning(8),
    pollReturning(7, 8),
    pollReturning(7, 8),
  ]);
});
