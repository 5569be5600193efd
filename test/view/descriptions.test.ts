import { describe, expect, test } from "bun:test";
import { nodeNames, type TestOptions } from "../../src/harness/workloads/test-options.ts";
import { computeMessageUsage, computeMetrics, clientRequests } from "../../src/view/run/metrics.ts";
import {
  makeValueCounter,
  suitableLayouts,
  findLinks,
  parentsAt,
} from "../../src/view/run/cluster.ts";
import { describeCluster, describeNode, describeTrace } from "../../src/view/run/descriptions.ts";
import { makeRunView } from "../../src/view/run/run.ts";
import { readEvents, recordRun } from "../support/view-run.ts";
import { findValue } from "../../src/view/run/carried-values.ts";
import { exchange } from "./exchange.ts";

const GRID = { nodes: nodeNames(5), latencyMs: 100, rate: 5, timeLimitSeconds: 3, seed: 1 };

test("describeNode lists the values that a node has, the values that it lacks, and its recent messages", async () => {
  const scenario = [
    { atMs: 500, action: "broadcast", node: "n0", value: 7 },
    { atMs: 1000, action: "isolate", nodes: ["n1"] },
    { atMs: 1500, action: "broadcast", node: "n0", value: 8 },
  ] as const;
  const { run } = await recordRun({ ...GRID, rate: 0, scenario }, "relay");
  expect(describeNode(run, "n1", 100)).toEqual(["n1 at 100 ms", "has nothing", "missing nothing"]);
  expect(describeNode(run, "n1", 700).slice(0, 3)).toEqual([
    "n1 at 700 ms",
    "has 7",
    "missing nothing",
  ]);
  expect(describeNode(run, "n1", 1900).slice(0, 3)).toEqual(["n1 at 1.9 s", "has 7", "missing 8"]);
  expect(describeNode(run, "n0", 1900).at(-1)).toMatch(
    /^1\.5\d* s {2}→ n1 {2}broadcast 8 ✕ dropped$/u,
  );
});

test.each([
  [1, "They are on the node."],
  [2, "They are on both nodes."],
])(
  "describeCluster reports how far values have spread in a cluster of %p node(s)",
  async (count, expectedEnding) => {
    const scenario = [7, 8].map((value, index) => {
      return { atMs: 100 + 400 * index, action: "broadcast", value, node: "n0" } as const;
    });
    const options = { ...GRID, nodes: nodeNames(count), rate: 0, timeLimitSeconds: 1, scenario };
    const { run } = await recordRun(options, "flood");
    const descriptions = [0, 400, 900].map((atMs) =>
      describeCluster(run, makeValueCounter(run)(atMs), atMs),
    );
    expect(descriptions).toEqual([
      "0 values broadcast by 0 ms. No active faults.",
      `Value 7 is on ${count === 1 ? "the node" : "both nodes"} at 400 ms. No active faults.`,
      `2 values broadcast by 900 ms. ${expectedEnding} No active faults.`,
    ]);
  },
);

test.each([
  ["grid", "grid"],
  ["line", "line"],
  ["tree2", "tree"],
  ["total", "circle"],
] as const)("the %s topology defaults to the %s layout", async (topology, layout) => {
  const { run } = await recordRun({ ...GRID, topology }, "flood");
  expect(suitableLayouts(run, findLinks(run))[0]).toBe(layout);
});

test("each node's parent is inferred from the links of a tree topology", async () => {
  const { run } = await recordRun({ ...GRID, topology: "tree2" }, "flood");
  expect([...parentsAt(run, findLinks(run), 0).values()]).toEqual(["n0", "n0", "n1", "n1"]);
});

describe("describeTrace", () => {
  const LINE = { ...GRID, topology: "line", rate: 0 } as const;
  const SENT = { atMs: 1000, action: "broadcast", node: "n1", value: 7 } as const;

  async function traceText(
    options: Partial<TestOptions>,
    strategy: "flood" | "local" | "relay",
  ): Promise<string> {
    const { run } = await recordRun({ ...LINE, ...options }, strategy);
    return describeTrace(run, findValue(run, "7") ?? -1);
  }

  test("reports how long the value took to reach every node", async () => {
    const text = await traceText({ scenario: [SENT] }, "flood");
    expect(text).toMatch(/^Value 7 reached all 5 nodes in [34]\d\d ms\.$/u);
  });

  test("does not blame a node for a value that is still in flight", async () => {
    const options = {
      scenario: [SENT],
      latencyMs: 60_000,
      timeLimitSeconds: 2,
      recoverySeconds: 0,
    };
    expect(await traceText(options, "flood")).toBe(
      "Only n1 received value 7: it was still in flight when the run ended.",
    );
  });

  test("does not say that a node missed a value if the journal is truncated", async () => {
    const { record, events } = await recordRun({ ...GRID, scenario: [SENT] }, "local");
    const journal = readEvents(events);
    journal.addMissingEvents(1);
    expect(describeTrace(makeRunView(record, journal), 7)).toStartWith("Value 7 was not seen on");
  });

  test("explains why nodes missed the value", async () => {
    expect(await traceText({ scenario: [SENT] }, "local")).toBe(
      "Only n1 received value 7: it was not sent to n0, n2, n3 and n4 during the run.",
    );
    const cut = { atMs: 500, action: "cut", nodes: ["n0", "n1"], from: "rest" } as const;
    expect(await traceText({ scenario: [cut, SENT] }, "relay")).toBe(
      "Only n0 and n1 received value 7: the message to n2 was dropped, and the value was not sent again during the run.",
    );
    const laterCut = { atMs: 500, action: "cut", nodes: ["n0", "n1", "n2"], from: "rest" } as const;
    expect(await traceText({ scenario: [laterCut, SENT] }, "relay")).toBe(
      "n3 and n4 never received value 7: the message to n3 was dropped, and the value was not sent again during the run.",
    );
    const kill = { atMs: 1500, action: "kill", nodes: ["n4"] } as const;
    expect(await traceText({ scenario: [SENT, kill] }, "relay")).toBe(
      "n4 lost value 7 when killed.",
    );
  });
});

test("the viewer's metrics match the verdict's", async () => {
  const { run } = await recordRun({ ...GRID, rate: 20, faults: ["partition"] }, "relay");
  const metrics = computeMetrics(run);
  const summary = run.record.verdict.metrics;
  const lost = run.record.verdict.suspects.find(({ id }) => id === "lost")?.values ?? [];
  expect(metrics.lost).toBe(lost.length);
  expect(summary.serverMessages).toStartWith((metrics.perOperation ?? 0).toFixed(2));
  expect(summary.stableLatency).toContain(`max ${metrics.maxLatencyMs} ms`);
});

test("computeMessageUsage counts replies separately from their requests", async () => {
  const { run } = await recordRun(GRID, "retry");
  const [requests, replies, ...others] = computeMessageUsage(run);
  const count = requests?.count;
  expect(requests).toMatchObject({ type: "broadcast", isReply: false, empty: 0 });
  expect(replies).toMatchObject({ type: "broadcast_ok", isReply: true, count, empty: count });
  expect(others).toEqual([]);
});

test.each([
  [{ type: "gossip", msg_id: 0 }, false],
  [{ type: "error", msg_id: 0 }, true],
  [{ type: "ack" }, true],
])("with an in_reply_to of 0, %j counts as a reply: %p", async (body, isReply) => {
  const { record } = await recordRun(GRID, "relay");
  const events = exchange([
    ["n0", "n1", { type: "sync", msg_id: 0 }],
    ["n1", "n0", { ...body, in_reply_to: 0 }],
  ]);
  expect(computeMessageUsage(makeRunView(record, readEvents(events)))).toMatchObject([
    { type: "sync", isReply: false },
    { type: body.type, isReply },
  ]);
});

test("the messages-per-operation metric comes from the verdict, not from the recorded messages", async () => {
  const { run } = await recordRun(GRID, "relay");
  const { perOperation } = computeMetrics(run);
  expect(perOperation).toBeGreaterThan(0);
  expect(computeMetrics({ ...run, messages: [] }).perOperation).toBe(perOperation);
});

test("a client request has a latency only if it got a reply", async () => {
  const { run } = await recordRun(
    {
      ...GRID,
      rate: 20,
      workload: "echo",
      scenario: [{ atMs: 1000, action: "kill", nodes: ["n1"] }],
    },
    "tree",
  );
  const requests = clientRequests(run);
  expect(new Set(requests.map(({ message }) => message.type))).toEqual(new Set(["echo"]));
  const operations = run.record.verdict.metrics.operations ?? "";
  const [, ok, failed, indeterminate] = /^(\d+) ok, (\d+) failed, (\d+) /u.exec(operations) ?? [];
  expect(requests).toHaveLength(Number(ok) + Number(failed) + Number(indeterminate));
  const replied = requests.filter(({ latencyMs }) => latencyMs !== undefined);
  expect(replied.length).toBeWithin(1, requests.length);
  expect(replied.every(({ latencyMs = -1 }) => latencyMs >= 0)).toBeTrue();
});
