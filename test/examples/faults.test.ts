/** The TypeScript examples pass their workloads' checkers under faults. */

import { expect, test } from "bun:test";
import { ErrorCode, type NodeProgram, type Host, KV, Node, RpcError } from "eddy";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../src/harness/workloads/test-options.ts";
import { parseModels } from "../../src/harness/checkers/txn/models.ts";
import { checkHistory, type Verdict } from "../../src/harness/verdict/verdict.ts";
import { runVirtual } from "../support/runs.ts";
import { makeNode as makeGossipCounter } from "../../src/examples/counter-gossip.ts";
import { makeNode as makeStoredCounter } from "../../src/examples/counter-seq-kv.ts";
import { makeNode as makeEcho } from "../../src/examples/echo.ts";
import { makeNode as makeLists } from "../../src/examples/lists.ts";
import { makeNode as makeLog } from "../../src/examples/log.ts";
import { makeNode as makeProxy } from "../../src/examples/lin-kv-proxy.ts";
import { makeNode as makeRegisters } from "../../src/examples/registers.ts";
import { makeNode as makeIds } from "../../src/examples/unique-ids.ts";
import { reasonTexts } from "../harness/verdict/histories.ts";

async function runAndCheck(
  makeNode: (host: Host) => NodeProgram,
  options: Partial<TestOptions>,
): Promise<Verdict> {
  const load = { nodes: nodeNames(3), latencyMs: 20, rate: 50, timeLimitSeconds: 15, seed: 1 };
  const complete = completeOptions({ ...load, nemesisIntervalSeconds: 3, ...options });
  const outcome = await runVirtual(complete, makeNode);
  const warnings = outcome.warnings.filter(({ kind }) => kind !== "low-rate");
  expect([outcome.end, warnings]).toEqual(["complete", []]);
  return checkHistory(outcome.history, { ...complete, ...outcome });
}

const faults = ["partition"] as const;
const REGISTERS = { workload: "txn-rw-register", concurrency: 6, faults } as const;

test.each([
  ["echo.ts", makeEcho, { workload: "echo", faults }],
  ["unique-ids.ts", makeIds, { workload: "unique-ids", faults: ["partition", "kill"] }],
  ["counter-seq-kv.ts", makeStoredCounter, { workload: "g-counter", faults }],
  ["counter-seq-kv.ts", makeStoredCounter, { workload: "pn-counter", faults }],
  ["counter-gossip.ts", makeGossipCounter, { workload: "g-counter", faults }],
  ["counter-gossip.ts", makeGossipCounter, { workload: "pn-counter", faults }],
  ["lin-kv-proxy.ts", makeProxy, { workload: "lin-kv", concurrency: 12, faults }],
  ["log.ts", makeLog, { workload: "kafka", concurrency: 6, faults }],
  ["lists.ts", makeLists, { workload: "txn-list-append", concurrency: 6, rate: 20, faults }],
  [
    "registers.ts",
    makeRegisters,
    { ...REGISTERS, consistencyModels: parseModels("read-committed") },
  ],
] as const)("%s passes its workload's checker under faults", async (_, makeNode, options) => {
  const { validity, workloadVerdict, operationCount, availability } = await runAndCheck(
    makeNode,
    options,
  );
  expect([validity, workloadVerdict.reasons]).toEqual([true, []]);
  expect(operationCount).toBeGreaterThan(200);
  if (options.workload.endsWith("counter")) expect(availability.okFraction).toBe(1);
});

test("registers.ts does not satisfy the default consistency model, strong serializability", async () => {
  const { validity } = await runAndCheck(makeRegisters, REGISTERS);
  expect(validity).toBe(false);
});

test("the verdict explains that a counter failed because it read a stale value from seq-kv", async () => {
  const verdict = await runAndCheck(makeStaleCounter, { workload: "g-counter", seed: 1 });
  expect(reasonTexts(verdict.workloadVerdict)).toEqual([
    "expected a final value of 361",
    "n2 read 356 (5 too low)",
    `n2's last read of key "value" was stale by 2 writes, which seq-kv allows`,
  ]);
});

/**
 * A counter whose adds are correct. Its reads can be stale, because seq-kv is allowed to return an
 * old value, and the counter does nothing to prevent that.
 */
function makeStaleCounter(host: Host): Node {
  const node = new Node(host);
  const store = new KV(node, "seq-kv");
  node.on("add", async (request) => {
    for (;;) {
      const sum = await store.readInteger("value", 0);
      const next = sum + Number(request.body["delta"]);
      try {
        await store.compareAndSet("value", sum, next, { createIfNotExists: sum === 0 });
        break;
      } catch (error) {
        if (!(error instanceof RpcError && error.code === ErrorCode.preconditionFailed))
          throw error;
      }
    }
    node.reply(request, { type: "add_ok" });
  });
  node.on("read", async (request) => {
    node.reply(request, { type: "read_ok", value: await store.readInteger("value", 0) });
  });
  return node;
}
