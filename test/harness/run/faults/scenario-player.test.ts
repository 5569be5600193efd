import { describe, expect, test } from "bun:test";
import { writeEdn } from "../../../../src/harness/history/edn.ts";
import { extractFaults } from "../../../../src/harness/run/faults/fault-records.ts";
import { parseScenario } from "../../../../src/harness/run/faults/scenario.ts";
import { toEdnLine } from "../../../../src/harness/history/history.ts";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../../../src/harness/workloads/test-options.ts";
import { type Outcome } from "../../../../src/harness/run/outcome.ts";
import { summarizeVerdict } from "../../../../src/harness/verdict/summary.ts";
import { checkHistory } from "../../../../src/harness/verdict/verdict.ts";
import { inferConcurrency } from "../../../../src/harness/history/calls.ts";
import { runVirtual } from "../../../support/runs.ts";
import { type StrategyName } from "../../../../src/broadcast/strategies/index.ts";
import { type NodeFactory } from "../../../../src/harness/clusters/in-process/cluster.ts";
import { strategyNode, interceptRequests } from "../../node-programs.ts";

const NODES = ["n1", "n2", "n3", "n4", "n5"];
const BASE: Partial<TestOptions> = { timeLimitSeconds: 10, rate: 20, seed: 3, latencyMs: 20 };

interface NetworkEvent {
  /** Milliseconds since the start of the workload. */
  readonly timeMs: number;
  readonly event: string;
  readonly src: string;
  readonly dest: string;
}

interface ScenarioRun extends Outcome {
  /**
   * The history entries of the nemesis process, which also records a scenario's faults. An example
   * is `1000 kill ["n3"]`, where the time is in whole milliseconds.
   */
  readonly entries: readonly string[];
  readonly events: readonly NetworkEvent[];
}

async function play(
  text: string,
  overrides: Partial<TestOptions> = {},
  makeNode: NodeFactory = strategyNode("tree"),
): Promise<ScenarioRun> {
  const nodes = overrides.nodes ?? NODES;
  const options = { ...BASE, nodes, scenario: parseScenario(text, nodes), ...overrides };
  const events: NetworkEvent[] = [];
  let originMs = 0;
  const outcome = await runVirtual(completeOptions(options), makeNode, {
    observer: {
      phase(phase, timeMs) {
        if (phase === "load") originMs = timeMs;
      },
      network(event, { src, dest }, timeMs) {
        events.push({ timeMs: timeMs - originMs, event, src, dest });
      },
    },
  });
  const entries = outcome.history
    .filter(({ process }) => process === "nemesis")
    .map(({ timeNs, f, value }) => `${Math.floor(timeNs / 1e6)} ${f} ${writeEdn(value)}`);
  return { ...outcome, entries, events };
}

/**
 * The links, such as `n1>n2`, that delivered a message from one node to another between `fromMs`
 * and `toMs`. The result is sorted and has no duplicates.
 */
function activeLinks({ events }: ScenarioRun, fromMs: number, toMs: number): readonly string[] {
  const links = events
    .filter(({ event, timeMs }) => event === "recv" && timeMs >= fromMs && timeMs < toMs)
    .filter(({ src, dest }) => src.startsWith("n") && dest.startsWith("n"))
    .map(({ src, dest }) => `${src}>${dest}`);
  return [...new Set(links)].toSorted();
}

function between(a: string, b: string, links: readonly string[]): readonly string[] {
  return links.filter((link) => link === `${a}>${b}` || link === `${b}>${a}`);
}

describe("scenario steps", () => {
  test("a `cut` step blocks both directions until the heal", async () => {
    const run = await play("2s cut n1,n2 from rest; 6s heal", {}, strategyNode("direct"));
    expect(run.entries).toEqual([
      '2000 start-cut "cut n1,n2 from rest"',
      '2000 start-cut [:isolated {"n1" #{"n3" "n4" "n5"}, "n2" #{"n3" "n4" "n5"}, ' +
        '"n3" #{"n1" "n2"}, "n4" #{"n1" "n2"}, "n5" #{"n1" "n2"}}]',
      "6000 stop-cut nil",
      "6000 stop-cut :network-healed",
    ]);
    const during = activeLinks(run, 2025, 6000);
    expect(during).toContain("n1>n2");
    expect(during).toContain("n5>n3");
    expect(between("n1", "n3", during)).toEqual([]);
    expect(between("n2", "n5", during)).toEqual([]);
    expect(between("n1", "n3", activeLinks(run, 0, 2000))).toEqual(["n1>n3", "n3>n1"]);
    expect(between("n1", "n3", activeLinks(run, 6000, 9000))).toEqual(["n1>n3", "n3>n1"]);
  });

  test("a one-way cut blocks only one direction", async () => {
    const run = await play("2s cut n1 to n2", {}, strategyNode("direct"));
    expect(between("n1", "n2", activeLinks(run, 2025, 10_000))).toEqual(["n2>n1"]);
    expect(between("n1", "n3", activeLinks(run, 2025, 10_000))).toEqual(["n1>n3", "n3>n1"]);
  });

  test("an `isolate` step cuts each listed node off from every other node", async () => {
    const run = await play("2s isolate n4,n5", {}, strategyNode("direct"));
    const during = activeLinks(run, 2025, 9900);
    expect(during.filter((link) => /[45]/u.test(link))).toEqual([]);
    expect(during).toContain("n1>n2");
  });

  test("cuts accumulate, and one heal ends them all", async () => {
    const run = await play(
      "1s cut n1 from n2; 2s cut n3 from n4; 5s heal",
      {},
      strategyNode("direct"),
    );
    const during = activeLinks(run, 2025, 5000);
    expect([...between("n1", "n2", during), ...between("n3", "n4", during)]).toEqual([]);
    expect(between("n1", "n2", activeLinks(run, 5000, 9000)).length).toBe(2);
    const { values } = checkHistory(run.history, { workload: "broadcast", nodes: NODES });
    expect(values?.heals.map(({ timeNs }) => timeNs)).toEqual([5e9]);
  });

  test("a `drop` step drops only the next message on the link", async () => {
    const run = await play("2s drop n1 to n2", {}, strategyNode("direct"));
    const lost = run.events.filter(({ event }) => event === "drop");
    expect(lost.map(({ src, dest }) => `${src}>${dest}`)).toEqual(["n1>n2"]);
    const next = run.events.find(
      ({ event, src, dest, timeMs }) =>
        event === "send" && src === "n1" && dest === "n2" && timeMs >= 2000,
    );
    expect(lost[0]?.timeMs).toBe(next?.timeMs ?? NaN);
    expect(run.entries.map((entry) => entry.replace(/^\d+ /u, ""))).toEqual([
      'drop "drop n1 to n2"',
      "drop :dropped",
    ]);
    const [fault, ...others] = extractFaults(run.history);
    expect(fault).toMatchObject({ kind: "loss", detail: "drop n1 to n2", endMs: fault?.startMs });
    expect(others).toEqual([]);
  });

  test("a `drop` step can select the nth message of a type, counting messages that other steps dropped", async () => {
    const steps =
      "0s drop n1 to n2 broadcast 2; 0s drop n1 to n2 broadcast 3; 0s drop n1 to n2 x 1";
    const run = await play(steps, {}, strategyNode("flood"));
    const sent = run.events.filter(
      ({ event, src, dest }) => event !== "recv" && src === "n1" && dest === "n2",
    );
    expect(sent.slice(0, 6).map(({ event }) => event)).toEqual([
      "send",
      "send",
      "drop",
      "send",
      "drop",
      "send",
    ]);
    expect(sent.filter(({ event }) => event === "drop").length).toBe(2);
  });

  test.each([
    ['{"type":"read"}', ["invoke read", "ok read"], "Valid: no values lost (1 broadcast)."],
    [
      '{"type":"broadcast","message":"; # x"}',
      ["invoke broadcast", "ok broadcast"],
      "Valid: no values lost (2 broadcast).",
    ],
    [
      '{"type":"gossip"}',
      ["info ask"],
      'Unknown: a client sent {"type":"gossip"} to n2. The broadcast workload has no such request, so its effect cannot be checked.',
    ],
  ])(
    "an `ask` step is checked as an operation only if the workload defines the request: %s",
    async (body, operations, headline) => {
      const text = `0s broadcast 7 at n1; 1s ask n2 ${body}`;
      const { history } = await play(text, { rate: 0, timeLimitSeconds: 2 }, strategyNode("flood"));
      const during = history.filter(({ timeNs, isFinal }) => timeNs >= 1e9 && !isFinal);
      expect(during.map(({ type, f }) => `${type} ${f}`)).toEqual(operations);
      const verdict = checkHistory(history, { workload: "broadcast", nodes: NODES });
      expect(summarizeVerdict(verdict).headline).toBe(headline);
    },
  );

  test("a `drop` step records no fault if no message is ever sent on its link", async () => {
    const run = await play("2s drop n1 to n2", {}, strategyNode("local"));
    expect(run.entries.map((entry) => entry.replace(/^\d+ /u, ""))).toEqual([
      'drop "drop n1 to n2"',
      "drop :no-message",
    ]);
    expect(extractFaults(run.history)).toEqual([]);
  });

  test("`lose` and `duplicate` steps stay in effect until the heal", async () => {
    const run = await play("2s lose 100%; 4s heal; 6s duplicate 100%; 8s heal");
    expect(run.entries).toEqual([
      "2000 start-scenario-loss 1.0",
      "2000 start-scenario-loss :loss",
      "4000 stop-scenario-loss nil",
      "4000 stop-scenario-loss :network-healed",
      "6000 start-scenario-duplicate 1.0",
      "6000 start-scenario-duplicate :duplicate",
      "8000 stop-scenario-duplicate nil",
      "8000 stop-scenario-duplicate :no-duplicates",
    ]);
    expect(activeLinks(run, 2025, 4000)).toEqual([]);
    const received = (fromMs: number, toMs: number): readonly NetworkEvent[] =>
      run.events.filter(
        ({ event, src, timeMs }) =>
          event === "recv" && src.startsWith("n") && timeMs >= fromMs && timeMs < toMs,
      );
    expect(received(4025, 6000).length).toBeGreaterThan(10);
    expect(run.faultCounts.doubled).toBeGreaterThan(10);
    expect(extractFaults(run.history)).toMatchObject([
      { kind: "loss", detail: "100%", startMs: 2000, endMs: 4000 },
      { kind: "duplicate", detail: "100%", startMs: 6000, endMs: 8000 },
    ]);
  });

  test("a killed node sends nothing until it is restarted", async () => {
    const run = await play("2s kill n3; 5s restart n3");
    expect(run.entries.slice(0, 3)).toEqual([
      '2000 kill ["n3"]',
      '2000 kill {"n3" :killed}',
      '5000 start ["n3"]',
    ]);
    expect(run.entries[3]).toMatch(/^50\d\d start \{"n3" :started\}$/u);
    expect(run.entries.length).toBe(4);
    const sends = run.events.filter(({ src, event }) => src === "n3" && event === "send");
    expect(sends.some(({ timeMs }) => timeMs > 2000 && timeMs < 5000)).toBeFalse();
    expect(sends.some(({ timeMs }) => timeMs >= 5000)).toBeTrue();
    expect(run.violations).toEqual([]);
  });

  test("a paused node sends nothing until it is resumed", async () => {
    const run = await play("2s pause n2; 4s resume n2");
    expect(run.entries).toEqual([
      '2000 pause ["n2"]',
      '2000 pause {"n2" :paused}',
      '4000 resume ["n2"]',
      '4000 resume {"n2" :resumed}',
    ]);
    const sends = run.events.filter(({ src, event }) => src === "n2" && event === "send");
    expect(sends.some(({ timeMs }) => timeMs > 2010 && timeMs < 4000)).toBeFalse();
    expect(sends.some(({ timeMs }) => timeMs >= 4000)).toBeTrue();
  });

  test("a `broadcast` step can send an integer or a string, and both are checked like any other value", async () => {
    const run = await play('4s broadcast 1000000 at n3; 5s broadcast "</script>" at n1');
    // A scenario's clients have process numbers from 1e9 upwards.
    const scripted = run.history.filter(({ process }) => Number(process) >= 1e9).map(toEdnLine);
    expect(scripted.length).toBe(4);
    expect(scripted[0]).toContain(
      ":time 4000000000, :type :invoke, :process 1000000002, :f :broadcast, :value 1000000}",
    );
    expect(scripted[3]).toContain(
      ':type :ok, :process 1000000005, :f :broadcast, :value "</script>"}',
    );
    const request = run.events.find(
      ({ timeMs, dest, src }) => timeMs === 4000 && dest === "n3" && src.startsWith("c"),
    );
    expect(request?.event).toBe("send");
    const { values, validity } = checkHistory(run.history, { workload: "broadcast" });
    expect(validity).toBeTrue();
    const { outcomes = [] } = values ?? {};
    for (const value of [1_000_000, "</script>"]) {
      expect(outcomes.find(({ element }) => element === value)?.kind).toBe("stable");
    }
  });

  test("a `broadcast` step sends an `add` request in the g-set workload", async () => {
    const { history } = await play("4s broadcast 5000 at n3", { workload: "g-set", rate: 0 });
    const scripted = history.filter(({ process }) => process === 1e9 + 2);
    expect(scripted.map(({ type, f, value }) => `${type} ${f} ${String(value)}`)).toEqual([
      "invoke add 5000",
      "ok add 5000",
    ]);
  });

  test("a broadcast to a dead node times out, and killing the only node that has a value loses the value", async () => {
    const run = await play(
      "1s kill n3; 2s broadcast 5000 at n3; 3s broadcast 6000 at n1; 4s kill n1; 5s restart n1",
      {},
      strategyNode("local"),
    );
    const [invoked, timedOut] = run.history.filter(({ process }) => process === 1e9 + 2);
    expect([invoked?.type, timedOut?.type, writeEdn(timedOut?.error ?? null)]).toEqual([
      "invoke",
      "info",
      ":net-timeout",
    ]);
    const options = { workload: "broadcast", nodes: NODES, isDurable: false } as const;
    const { values } = checkHistory(run.history, options);
    expect(values?.lostWithNode).toContain(6000);
    expect(values?.lostWithNode).not.toContain(5000);
  });

  test("steps with the same time run in the order written", async () => {
    const { entries } = await play(
      "2s kill n3; 2s pause n3; 2s restart n3; 2s pause n3; 2s kill n3",
    );
    expect(entries.slice(0, 10)).toEqual([
      '2000 kill ["n3"]',
      '2000 kill {"n3" :killed}',
      '2000 pause ["n3"]',
      '2000 pause {"n3" :down}',
      '2000 start ["n3"]',
      '2000 pause ["n3"]',
      '2000 pause {"n3" :starting}',
      '2000 kill ["n3"]',
      '2000 kill {"n3" :killed}',
      '2000 start {"n3" :started}',
    ]);
  });
});

test("a step with no effect is recorded as a no-op", async () => {
  const { entries } = await play(
    "1s heal; 1s restart n1; 1s resume n1; 2s pause n1; 3s pause n1; 4s kill n2; 5s kill n2",
  );
  for (const text of [
    "1000 stop-cut :not-cut",
    '1000 start {"n1" :already-running}',
    '1000 resume {"n1" :not-paused}',
    '3000 pause {"n1" :already-paused}',
    '5000 kill {"n2" :already-down}',
  ]) {
    expect(entries).toContain(text);
  }
});

test("when the workload ends, the network is healed and all nodes are resumed or restarted", async () => {
  const run = await play("2s cut n1 from rest; 3s pause n2,n4; 4s kill n3,n4");
  expect(run.entries.slice(-6).map((entry) => entry.replace(/^\d+ /u, ""))).toEqual([
    "stop-cut nil",
    "stop-cut :network-healed",
    'resume ["n2"]',
    'resume {"n2" :resumed}',
    'start ["n3" "n4"]',
    'start {"n3" :started, "n4" :started}',
  ]);
  const { validity } = checkHistory(run.history, {
    workload: "broadcast",
    nodes: NODES,
    isDurable: false,
  });
  expect(validity).toBeTrue();
});

test("a step exactly at the time limit still runs, and the test waits for the step's broadcast to complete", async () => {
  const { history, entries } = await play("10s broadcast 77777 at n2; 10s kill n5", { rate: 1 });
  expect(history.some(({ type, value }) => type === "ok" && value === 77_777)).toBeTrue();
  expect(entries[0]).toBe('10000 kill ["n5"]');
  expect(history.filter(({ isFinal, type }) => isFinal && type === "ok").length).toBe(5);
});

test("killing a node before it replies to init is not a violation", async () => {
  const slow = interceptRequests("init", ({ node, pass }) => node.after(500, pass));
  const { violations, entries, end } = await play(
    "2s kill n3; 3s restart n3; 3.2s kill n3; 4s restart n3",
    {},
    slow,
  );
  expect([end, violations]).toEqual(["complete", []]);
  expect(entries.map((entry) => entry.split(" ")[1])).toEqual([
    "kill",
    "kill",
    "start",
    "kill",
    "kill",
    "start",
    "start",
    "start",
  ]);
});

/** Runs a test, and returns the network events and history entries from before `untilMs`. */
async function traceUntil(
  untilMs: number,
  strategy: StrategyName,
  options: Partial<TestOptions>,
): Promise<readonly string[]> {
  const lines: string[] = [];
  let originMs = Infinity;
  const { history } = await runVirtual(completeOptions(options), strategyNode(strategy), {
    observer: {
      phase(phase, timeMs) {
        if (phase === "load") originMs = timeMs;
      },
      network(event, { id, src, dest, body }, timeMs) {
        if (timeMs >= originMs + untilMs) return;
        lines.push(`${timeMs} ${event} ${id} ${src}>${dest} ${body}`);
      },
    },
  });
  return [...lines, ...history.filter(({ timeNs }) => timeNs < untilMs * 1e6).map(toEdnLine)];
}

describe("a scenario does not affect the run until the first step is due", () => {
  const text = "4s kill n3; 4s cut n1 from rest; 5s broadcast 5000 at n2; 6s heal; 7s restart n3";
  const nemesis = {
    faults: ["partition", "kill", "pause", "loss"],
    nemesisIntervalSeconds: 1,
  } as const;
  test.each([
    ["tree", { latencyDistribution: "exponential" }],
    ["direct", nemesis],
    ["relay", { hasJitter: false }],
  ] as const)("with the %s strategy", async (strategy, overrides) => {
    const options = { ...BASE, ...overrides };
    const scenario = parseScenario(text, NODES);
    const without = await traceUntil(4000, strategy, options);
    expect(without.length).toBeGreaterThan(50);
    expect(await traceUntil(4000, strategy, { ...options, scenario })).toEqual(without);
    const all = await traceUntil(9000, strategy, { ...options, scenario });
    expect(all).not.toEqual(await traceUntil(9000, strategy, options));
  });
});

describe("a scenario combined with the nemesis", () => {
  test("causes no spurious violations, warnings or invalid verdicts", async () => {
    for (const seed of [1, 2, 3]) {
      const nodes = nodeNames(5);
      const run = await play(
        "1s kill n1; 2s pause n2; 3s kill n2,n3; 4s restart n1,n2; 5s resume n0; 6s cut n0 from rest; " +
          "7s kill n0,n1,n4; 8s heal; 9s restart n0,n1,n2,n3,n4; 9.5s kill n4",
        {
          nodes,
          seed,
          faults: ["kill", "pause", "partition"],
          nemesisIntervalSeconds: 2,
          concurrency: 20,
        },
      );
      const warnings = run.warnings.filter(({ kind }) => kind !== "low-rate");
      expect([seed, run.violations, warnings]).toEqual([seed, [], []]);
      const { history } = run;
      const { validity } = checkHistory(history, {
        workload: "broadcast",
        nodes,
        concurrency: 20,
        isDurable: false,
      });
      expect([seed, validity]).toEqual([seed, true]);
    }
  });

  test("can restart a node that the nemesis killed, and the nemesis then leaves that node running", async () => {
    const options = { faults: ["kill"], killGroups: ["all"], nemesisIntervalSeconds: 3 } as const;
    const { entries } = await play("0s restart n1; 1ms restart n1", options);
    expect(
      entries.some((entry) => entry.includes('start {"n1" :already-running, "n2" :started')),
    ).toBeTrue();
  });
});

test("a scenario's clients do not affect the concurrency inferred from the history", async () => {
  const { history } = await play("1s broadcast 5000 at n3; 2s broadcast 6000 at n3");
  expect(inferConcurrency(history)).toBe(5);
});

describe("an invalid scenario is rejected", () => {
  test.each([
    ["11s heal", {}, "Step 1 (11s heal) is outside the time limit of 10 s"],
    [
      "1s heal; 2s broadcast 1 at n1",
      { workload: "echo" },
      "Step 2 (2s broadcast 1 at n1): the echo workload has no broadcast operation",
    ],
  ] as const)("%s", async (text, overrides, message) => {
    await expect(play(text, overrides)).rejects.toThrow(message);
  });

  test("if a step names an unknown node", async () => {
    const scenario = [{ atMs: 0, action: "cut", nodes: ["n1"], from: ["n7"] }] as const;
    await expect(play("", { scenario })).rejects.toThrow(
      'Step 1 (0s cut n1 from n7): unknown node "n7"',
    );
  });
});
