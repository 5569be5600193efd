import { describe, expect, test } from "bun:test";
import { type NodeFactory } from "../../src/harness/clusters/in-process/cluster.ts";
import { FAULTS } from "../../src/harness/run/faults/kinds.ts";
import { parseScenario } from "../../src/harness/run/faults/scenario.ts";
import { toEdnLine } from "../../src/harness/history/history.ts";
import { type NetworkObserver } from "../../src/harness/run/network.ts";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../src/harness/workloads/test-options.ts";
import { engine as browser } from "../../src/harness/run/engine.browser.ts";
import { engine as bun } from "../../src/harness/run/engine.bun.ts";
import { simulateOracle } from "./oracle.ts";
import { simulate } from "../../src/harness/simulate.ts";
import { Node } from "../../src/node/node.ts";
import { runVirtual } from "../support/runs.ts";
import {
  strategyNode,
  interceptAll,
  interceptRequests,
  reply,
  withGreeting,
} from "./node-programs.ts";

const LARGE: Partial<TestOptions> = {
  nodes: nodeNames(25),
  latencyMs: 100,
  rate: 100,
  timeLimitSeconds: 4,
};

/** Allows a difference of 15% or 35 ms, whichever is larger. */
function expectNear(actual: number, expected: number): void {
  expect(Math.abs(actual - expected)).toBeLessThanOrEqual(Math.max(0.15 * expected, 35));
}

describe("the simulated relay strategy matches measurements taken on Maelstrom", () => {
  // The measurements are from src/docs/benchmarks.md. With 25 nodes, broadcasting one value takes 24
  // messages on a tree or a line. It takes 56 on a grid, where some pairs of neighbours send the
  // value to each other.
  const rows = [
    { topology: "tree4", latencyMs: 100, perBroadcast: 24, quantiles: [361, 484, 503, 523] },
    { topology: "grid", latencyMs: 100, perBroadcast: 56, quantiles: [455, 688, 778, 863] },
    { topology: "line", latencyMs: 10, perBroadcast: 24, quantiles: [107, 187, 218, 238] },
  ] as const;
  for (const { topology, latencyMs, perBroadcast, quantiles } of rows) {
    test(`${topology}, latency ${latencyMs} ms`, async () => {
      const run = await simulate({ ...LARGE, topology, latencyMs, seed: 1 }, strategyNode("relay"));
      expectNear(run.p50, quantiles[0]);
      expectNear(run.p95, quantiles[1]);
      expectNear(run.p99, quantiles[2]);
      expectNear(run.max, quantiles[3]);
      expect(Math.abs(run.perBroadcast / perBroadcast - 1)).toBeLessThan(0.01);
      expect([run.lost, run.timedOut]).toEqual([0, 0]);
    });
  }
});

describe("partitions", () => {
  const partitioned: Partial<TestOptions> = {
    ...LARGE,
    nodes: nodeNames(9),
    rate: 40,
    timeLimitSeconds: 10,
    topology: "tree4",
    faults: ["partition"],
    nemesisIntervalSeconds: 3,
    seed: 1,
  };

  test("the relay strategy loses values, but the retry strategy does not", async () => {
    expect((await simulate(partitioned, strategyNode("relay"))).lost).toBeGreaterThan(40);
    const retry = await simulate(partitioned, strategyNode("retry"));
    expect([retry.lost, retry.neverRead]).toEqual([0, 0]);
  });

  // The oracle is an ideal node whose latency is a lower bound for any real node (see oracle.ts).
  // A majorities ring is a partition in which each node sees a different majority of the cluster.
  // Every node can still reach every other node within two hops.
  test("a majorities ring delays the oracle by at most two network hops", async () => {
    const { max, lost } = await simulateOracle({
      ...partitioned,
      timeLimitSeconds: 4,
      partitionKinds: ["majorities-ring"],
    });
    expect(max).toBeGreaterThan(150);
    expect(max).toBeLessThanOrEqual(205);
    expect(lost).toBe(0);
  });

  test("isolating a minority delays the oracle for about as long as the partition lasts", async () => {
    const { max, lost, outcome } = await simulateOracle({
      ...partitioned,
      partitionKinds: ["majority"],
    });
    // The nemesis writes two history entries when a partition starts, and two when it stops.
    const entries = outcome.history.filter(
      ({ f, process }) => process === "nemesis" && f.endsWith("partition"),
    );
    const durationsMs = entries.slice(2).map(({ f, timeNs }, index) => {
      const startNs = entries[index]?.timeNs ?? 0;
      return f === "stop-partition" ? (timeNs - startNs) / 1e6 : 0;
    });
    expect(max).toBeGreaterThan(Math.max(...durationsMs) - 500);
    expect(max).toBeLessThanOrEqual(Math.max(...durationsMs) + 205);
    expect(lost).toBe(0);
  });
});

describe("the Bun and browser engines produce identical runs", () => {
  const options: TestOptions = completeOptions({
    nodes: nodeNames(9),
    latencyMs: 50,
    latencyDistribution: "exponential",
    rate: 30,
    timeLimitSeconds: 6,
    faults: FAULTS,
    nemesisIntervalSeconds: 1,
    seed: 3,
    scenario: parseScenario(
      "1s kill n1; 1s pause n3; 1s cut n4 from rest; 1s broadcast 1000 at n6; 5s kill n1,n2,n3",
      nodeNames(9),
    ),
  });
  for (const strategy of ["retry", "tree"] as const) {
    test(`with the ${strategy} strategy`, async () => {
      const traces = await Promise.all(
        [bun, browser].map(async (engine) => {
          const lines: string[] = [];
          const network: NetworkObserver = (type, { id, src, dest, body }, timeMs) =>
            lines.push(`${timeMs} ${type} ${id} ${src} ${dest} ${body}`);
          const environment = { engine, observer: { network } };
          const { history } = await runVirtual(options, strategyNode(strategy), environment);
          return [...lines, ...history.map(toEdnLine)].join("\n");
        }),
      );
      expect(traces[1]).toBe(traces[0] ?? "");
      expect(traces[0]?.length).toBeGreaterThan(100_000);
    });
  }
});

test("requests time out in a message storm if each input line costs simulated CPU time", async () => {
  const { timedOut } = await simulate(
    { rate: 10, timeLimitSeconds: 10, seed: 1 },
    strategyNode("storm"),
    { lineMs: 5, logLevel: "error", stormMessages: Infinity },
  );
  expect(timedOut).toBeGreaterThan(5);
});

test("simulate throws on a protocol violation instead of returning misleading metrics", async () => {
  const broken = interceptAll(({ host, pass }) => {
    host.write("not JSON");
    pass();
  });
  await expect(simulate({ timeLimitSeconds: 1 }, broken)).rejects.toThrow("invalid JSON");
});

const throwsOnAdd: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("add", () => {
    throw new Error("oops");
  });
  node.on("read", (request) => node.reply(request, { type: "read_ok", value: [] }));
  return node;
};

const SHORT = { nodes: nodeNames(3), rate: 20, timeLimitSeconds: 2, seed: 1 };

describe("problems", () => {
  test("is empty for a correct node", async () => {
    expect((await simulate(SHORT, strategyNode("relay"))).problems).toEqual([]);
  });

  test("has the reasons of an invalid run, even if nothing is lost, and names no log file", async () => {
    const { problems, lostValues } = await simulate({ ...SHORT, workload: "g-set" }, throwsOnAdd);
    expect(lostValues).toEqual([]);
    expect(problems).toEqual([
      "n0, n1 and n2 logged an exception: Error: oops",
      expect.stringContaining("no add succeeded"),
    ]);
  });

  test("starts with the headline if that adds to the reasons", async () => {
    const inventing = interceptRequests("read", (call) => {
      reply(call, { type: "read_ok", messages: [-1, 0] });
    });
    const scenario = parseScenario("0s broadcast 0 at n0", SHORT.nodes);
    expect((await simulate({ ...SHORT, rate: 0, scenario }, inventing)).problems).toEqual([
      expect.stringMatching(/^Invalid: Maelstrom would report valid/),
      "1 value read but never broadcast: -1",
    ]);
  });

  test("says why a verdict is unknown", async () => {
    const { problems } = await simulate({ ...SHORT, rate: 0 }, strategyNode("relay"));
    expect(problems).toEqual([expect.stringMatching(/^Unknown: no value became stable/)]);
  });

  test("says only that an aborted run has no verdict", async () => {
    const { problems } = await simulate(SHORT, strategyNode("relay"), {
      signal: AbortSignal.abort(),
    });
    expect(problems).toEqual(["The test was interrupted, so there is no verdict."]);
  });
});

/** Runs `relay`, which never resends. The options are untyped, as a JavaScript caller's are. */
async function runRelay(
  options: object,
  node: NodeFactory = strategyNode("relay"),
): Promise<{ isValid: boolean; warnings: string[] }> {
  const warnings: string[] = [];
  const { problems } = await simulate({ ...SHORT, ...options }, node, {
    onWarning: (text) => void warnings.push(text),
  });
  return { isValid: problems.length === 0, warnings };
}

describe("warnings", () => {
  test("name an unknown fault, but not a known one", async () => {
    expect(await runRelay({ faults: ["duplicate", "partitions"] })).toEqual({
      isValid: true,
      warnings: [expect.stringContaining('ignores the fault "partitions"')],
    });
  });

  test.each([[[]], [[false]], [[""]], [""]])("are absent if faults is %j", async (faults) => {
    expect(await runRelay({ faults })).toEqual({ isValid: true, warnings: [] });
  });

  test("name a node that ends a valid run without a value, unless it has time to recover", async () => {
    // A value is lost only if the last read lacks it, and with this seed that read has it.
    const scenario = parseScenario("0s broadcast 0 at n0; 2s broadcast 1 at n2", SHORT.nodes);
    const slow = { rate: 0, latencyMs: 500, scenario };
    expect(await runRelay({ ...slow, recoverySeconds: 0 })).toEqual({
      isValid: true,
      warnings: [expect.stringMatching(/n1 ended without value 1.*raise recoverySeconds/u)],
    });
    expect(await runRelay({ ...slow, recoverySeconds: 5 })).toEqual({
      isValid: true,
      warnings: [],
    });
  });

  test("name a message to a peer that had not started", async () => {
    expect(await runRelay({}, withGreeting(strategyNode("relay")))).toEqual({
      isValid: true,
      warnings: [expect.stringMatching(/before n\d had started/u)],
    });
  });

  test("do not repeat the missing values of an invalid run", async () => {
    const scenario = parseScenario("0s isolate n0", SHORT.nodes);
    expect(await runRelay({ scenario })).toEqual({ isValid: false, warnings: [] });
  });
});

test("metrics agree with the history and the network counts", async () => {
  const metrics = await simulate(
    { seed: 1, rate: 20, timeLimitSeconds: 10 },
    strategyNode("relay"),
  );
  const { outcome, broadcasts, operations, serverMessages } = metrics;
  const invoked = outcome.history.filter(({ type }) => type === "invoke");
  expect(operations).toBe(invoked.length);
  expect(broadcasts).toBe(invoked.filter(({ f }) => f === "broadcast").length);
  expect(serverMessages).toBe(outcome.net.servers.sent);
  expect(metrics.perBroadcast).toBe(6);
  expect(metrics.stableLatenciesMs.length).toBe(broadcasts);
});

// In faithful mode, a test usually continues after a protocol violation, as it does in Maelstrom.
test("an infinite loop stops the test, even in faithful mode, and the error names the node", async () => {
  const engine = { ...bun, runInTime: (work: () => void) => bun.runInTime(work, 300) };
  const endless = interceptRequests("read", () => {
    for (;;);
  });
  for (const isFaithful of [false, true]) {
    const options = completeOptions({ nodes: ["n1"], seed: 1, isFaithful });
    const { end, history, violations } = await runVirtual(options, endless, { engine });
    expect([end, violations.length, violations[0]?.kind]).toEqual(["violation", 1, "endless-loop"]);
    expect(violations[0]?.message).toMatch(
      /^Node n1 appears to be in an infinite loop: .*\n.*"type":"read"/,
    );
    expect(history.at(-1)).toMatchObject({ type: "invoke", f: "read" });
  }
});
