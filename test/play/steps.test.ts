/** Tests how the playground builds steps, which are the timed faults and requests of a scenario. */

import { describe, expect, test } from "bun:test";
import { DEFAULT_EXPERIMENT } from "../../src/play/experiment.ts";
import {
  availableActions,
  partitionByLine,
  describeReply,
  dropSteps,
  hasNetworkFaultAt,
  formatLines,
  nextValue,
  toStepTime,
  withSteps,
  extendWith,
} from "../../src/play/steps.ts";
import { DEFAULT_OWN_EXPERIMENT } from "../../src/play/own-node.ts";
import { play } from "../../src/play/run-experiment.ts";
import { parseScenario } from "../../src/harness/run/faults/scenario.ts";
import { nodeNames } from "../../src/harness/workloads/test-options.ts";
import { itemAt } from "../../src/view/run/arrays.ts";

test("inserts a new step after existing steps with the same time", () => {
  const steps = withSteps(
    [
      { atMs: 1000, action: "kill", nodes: ["n1"] },
      { atMs: 2000, action: "heal" },
    ],
    [{ atMs: 1000, action: "kill", nodes: ["n2"] }],
  );
  expect(formatLines(steps)).toBe("1s kill n1\n1s kill n2\n2s heal");
});

test("rounds the playback position up to a whole, non-negative millisecond", () => {
  expect([-5, 0, 12.01, 13].map(toStepTime)).toEqual([0, 0, 13, 13]);
});

describe("node actions", () => {
  const healthy = { isKilled: false, isPaused: false, hasNetworkFault: false };
  test.each([
    [healthy, ["Kill", "Pause", "Isolate"]],
    [{ ...healthy, isPaused: true }, ["Kill", "Resume", "Isolate"]],
    [{ ...healthy, isKilled: true }, ["Restart", "Isolate"]],
    [{ ...healthy, hasNetworkFault: true }, ["Kill", "Pause", "Isolate", "Heal the network"]],
  ])("depend on the active faults: %j", (state, labels) => {
    expect(availableActions("n1", state).map(([label]) => label)).toEqual(labels);
  });
});

test("a scripted network fault stays active until a heal step", () => {
  const steps = [
    { atMs: 1000, action: "isolate", nodes: ["n1"] },
    { atMs: 2000, action: "kill", nodes: ["n2"] },
    { atMs: 3000, action: "heal" },
  ] as const;
  expect([999, 1000, 2500, 3000].map((atMs) => hasNetworkFaultAt(steps, atMs))).toEqual([
    false,
    true,
    true,
    false,
  ]);
});

test("suggests a value that neither the workload nor another step broadcasts", () => {
  expect(nextValue(DEFAULT_EXPERIMENT)).toBe(1000);
  const steps = [{ atMs: 1, action: "broadcast", value: 1000, node: "n1" }] as const;
  expect(nextValue({ ...DEFAULT_EXPERIMENT, steps })).toBe(1001);
  expect(nextValue({ ...DEFAULT_EXPERIMENT, rate: 100, timeLimitSeconds: 20 })).toBe(10_000);
});

describe("a line drawn across the map of nodes", () => {
  const nodes = ["n0", "n1", "n2"];
  const points = [
    { x: 0, y: 0 },
    { x: 10, y: 0 },
    { x: 10, y: 10 },
  ];

  test("cuts off the smaller side, whichever way the line is drawn", () => {
    const cut = { action: "cut", nodes: ["n0"], from: "rest" } as const;
    expect(partitionByLine({ x: 5, y: -5 }, { x: 5, y: 5 }, nodes, points)).toEqual(cut);
    expect(partitionByLine({ x: 5, y: 5 }, { x: 5, y: -5 }, nodes, points)).toEqual(cut);
  });

  test("cuts nothing if all nodes are on the same side", () => {
    expect(partitionByLine({ x: 20, y: -5 }, { x: 20, y: 5 }, nodes, points)).toBeUndefined();
  });
});

test("drops exactly the selected server message", async () => {
  const experiment = { ...DEFAULT_EXPERIMENT, timeLimitSeconds: 4, recoverySeconds: 0 };
  const run = await play(experiment);
  // Messages 118 and 120 are both sent from n8 to n5 at the same instant, so dropping 120 shows
  // that a step can tell such messages apart.
  const dropped = [60, 100, 120].map(async (index) => {
    const steps = dropSteps(run, itemAt(run.messages, index), 4000);
    const { messages } = await play({ ...experiment, steps });
    expect(messages.findIndex(({ end }) => end === "drop")).toBe(index);
    return formatLines(steps);
  });
  expect(await Promise.all(dropped)).toEqual([
    "0s drop n5 to n2 broadcast 1",
    "0s drop n7 to n8 broadcast 2",
    "0s drop n8 to n5 broadcast 3",
  ]);
  expect(dropSteps(run, itemAt(run.messages, 0), 4000)).toEqual([]);
});

test.each([
  [{ atMs: 2500, action: "broadcast", value: 1, node: "n0" }, 3, 1.3],
  [{ atMs: 100, action: "kill", nodes: ["n0"] }, 1, 3.3],
] as const)(
  "a late step extends the time limit, and a fault extends the recovery period: %j",
  (step, timeLimit, recovery) => {
    const { timeLimitSeconds, recoverySeconds } = extendWith(
      DEFAULT_OWN_EXPERIMENT,
      [step],
      step.atMs,
    );
    expect([timeLimitSeconds, recoverySeconds]).toEqual([timeLimit, recovery]);
  },
);

test("adding a step after the time limit extends the limit, but ends active faults at the old limit", () => {
  const steps = parseScenario("0s isolate n0; 0s pause n1,n2; 150ms kill n1", nodeNames(3));
  const read = { atMs: 2000, action: "ask", node: "n2", body: { type: "read" } } as const;
  const extended = extendWith({ ...DEFAULT_OWN_EXPERIMENT, steps }, [read], read.atMs);
  expect(extended.timeLimitSeconds).toBe(3);
  expect(formatLines(extended.steps.slice(steps.length))).toBe(
    '1s heal\n1s resume n2\n1s restart n1\n2s ask n2 {"type":"read"}',
  );
});

describe("the reply to a request", () => {
  const ask = { atMs: 150, action: "ask", node: "n1", body: { type: "nonsense" } } as const;
  const experiment = { ...DEFAULT_OWN_EXPERIMENT, strategy: "flood" } as const;

  test("names the code of an error, as the diagram does", async () => {
    const run = await play({ ...experiment, steps: [ask] });
    expect(describeReply(run, ask)).toMatch(/^n1 replied \{.*\} \(not-supported\)$/u);
  });

  test("is not confused with another node's message of the same type", async () => {
    const steps = parseScenario("200ms broadcast 7 at n0", nodeNames(3));
    const run = await play({ ...experiment, steps });
    const type = run.messages.find(({ src, dest }) => src === "n0" && dest === "n1")?.type ?? "";
    expect(describeReply(run, { ...ask, body: { type } })).toContain("no record of the request");
  });
});
