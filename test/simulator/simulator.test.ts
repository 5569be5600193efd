/**
 * Runs the simulator on a few seeds, and checks that the simulator can detect failures. `make soak`
 * runs thousands of seeds.
 */

import { describe, expect, test } from "bun:test";
import { parseScenario } from "../../src/harness/run/faults/scenario.ts";
import { completeOptions, nodeNames } from "../../src/harness/workloads/test-options.ts";
import { reusedRequestIds, runMutant } from "../explore/mutations.ts";
import { formatArgs, type Settings } from "../support/seeds.ts";
import { generateTrial, narrow, RELIABLE_STRATEGIES } from "./generate.ts";
import { CALM } from "./environment.ts";
import { runTrial, type Trial } from "./trial.ts";

const DURABLE = { calm: "false", disks: "true", nodes: "3" };

describe("random clusters meet their guarantees", () => {
  const seeds = Array.from({ length: 12 }, (_, index) => index + 1);
  const generated = [
    // Large clusters are skipped here. `make soak` runs the same seeds, and does not skip them.
    ...seeds
      .map((seed) => generateTrial(seed))
      .filter(({ trial }) => trial.options.nodes.length <= 25),
    ...["tree", "direct"].map((strategy) => generateTrial(1, { calm: "true", strategy })),
    ...RELIABLE_STRATEGIES.map((strategy) =>
      generateTrial(1, { calm: "false", strategy, nodes: "3", "bad-lines": "lies" }),
    ),
    ...RELIABLE_STRATEGIES.flatMap((strategy) => [
      generateTrial(1, { ...DURABLE, strategy, restarts: "0", kill: "true", "bad-lines": "none" }),
      generateTrial(1, { ...DURABLE, strategy, restarts: "3", loss: "0.5" }),
    ]),
  ];
  test.each(generated.map(({ settings, trial }) => [formatArgs(settings), trial] as const))(
    "%s",
    async (_, trial) => expect((await runTrial(trial)).failures).toEqual([]),
  );
});

test.each(["retry", "resend"] as const)("catches %s reusing its request IDs", (strategy) => {
  // About one in eight of these trials loses a value, so the test needs no particular seed.
  const load = { topology: "line", rate: "200", latency: "300", loss: "0.5", interval: "10" };
  const settings = { ...DURABLE, ...load, strategy, restarts: "1", seeds: "16", cores: "1" };
  const args = ["test/simulator.ts", ...formatArgs(settings).split(" ")];
  const { stdout } = runMutant(reusedRequestIds(strategy), args);
  expect(stdout.toString()).toContain("Values are still missing at the end");
});

test("overlapping restarts heal only when the last node is back", async () => {
  const nodes = nodeNames(3);
  // Value 1 dies with n1, which is still down when n0 returns.
  const steps = `0s isolate n1; 1s broadcast 1 at n1; 2s kill n0; 2s kill n1; 2s heal
    3s restart n0; 4s restart n1`;
  const scenario = parseScenario(steps, nodes);
  const options = completeOptions({ nodes, scenario, rate: 0, timeLimitSeconds: 5, seed: 1 });
  const node = { strategy: "tree" } as const;
  const { failures } = await runTrial({ ...CALM, isCalm: false, options, node, hasDisks: false });
  expect(failures).toEqual([]);
});

test("reports slow convergence after a heal, even if the final reads are complete", async () => {
  const nodes = nodeNames(3);
  const trial: Trial = {
    ...CALM,
    isCalm: false,
    cuts: [{ fromMs: 0, untilMs: 2000, names: ["n1"], isOneWay: false }],
    options: completeOptions({ nodes, rate: 20, timeLimitSeconds: 4, seed: 1 }),
    node: { strategy: "retry" },
    hasDisks: false,
  };
  // The second argument of `runTrial` is the time allowed for convergence, in milliseconds.
  expect((await runTrial(trial, 1500)).failures).toEqual([]);
  const strict = await runTrial(trial, 1);
  expect(strict.failures).toHaveLength(1);
  expect(strict.failures[0]).toMatch(/^n.* lacks \d+ values.* 1 ms after the heal at \d+ ms$/);
  const { failures } = await runTrial({ ...trial, node: { strategy: "relay" } }, 1500);
  expect(failures.join("\n")).toMatch(/lacks \d+ values.* 1500 ms after the heal at \d+ ms$/m);
});

test("reports that the tree changed shape in a run that is supposed to have no faults", async () => {
  // `CALM` declares that the run has no faults. The partition is injected anyway, so that some
  // nodes change their parent.
  const cut = { faults: ["partition"], partitionKinds: ["one"], isolatedNode: "n0" } as const;
  const options = { nodes: nodeNames(5), rate: 20, timeLimitSeconds: 8, latencyMs: 10, seed: 1 };
  const { failures } = await runTrial({
    ...CALM,
    options: completeOptions({ ...options, ...cut, nemesisIntervalSeconds: 3 }),
    node: { strategy: "tree" },
    hasDisks: false,
  });
  expect(failures.join("\n")).toMatch(/^Values used \d+ directed links in a tree of 5 nodes$/m);
});

function hasCalmTrial(settings: Settings): boolean {
  const generated = Array.from({ length: 30 }, (_, seed) => generateTrial(seed, settings));
  return generated.some(({ trial }) => trial.isCalm);
}

test.each([
  ["outage", "pause", "none"],
  ["kill", "true", "false"],
  ["loss", "0.3", "0"],
])("no trial is calm if %s is pinned to %s", (name, fault, noFault) => {
  expect(hasCalmTrial({ strategy: "tree", [name]: fault })).toBe(false);
  expect(hasCalmTrial({ strategy: "tree", [name]: noFault })).toBe(true);
});

test("shrinks a failing trial to the settings that cause the failure", async () => {
  const harsh = { strategy: "retry", loss: "0.3", pause: "true", nodes: "25", rate: "50" };
  const narrowed = await narrow(1, { calm: "false", ...harsh }, ({ options }) =>
    Promise.resolve(options.faults.includes("loss") && options.nodes.length > 2),
  );
  const remaining = generateTrial(1, narrowed).settings;
  expect(remaining).toEqual({ nodes: "3", loss: "0.05" });
});

test.each([undefined, 900])(
  "pausing all nodes for a second adds at most 30 %% to the message count (--flush-ms %p)",
  async (flushMs) => {
    const nodes = nodeNames(25);
    const load = { nodes, latencyMs: 100, rate: 100, timeLimitSeconds: 5, seed: 1 };
    const messagesWith = async (scenario: string): Promise<number> => {
      const options = completeOptions({ ...load, scenario: parseScenario(scenario, nodes) });
      const node = { strategy: "tree", flushMs } as const;
      const run = await runTrial({ ...CALM, isCalm: false, options, node, hasDisks: false });
      expect(run.failures).toEqual([]);
      return run.messages;
    };
    const pause = `2s pause ${nodes.join()}; 3s resume ${nodes.join()}`;
    expect(await messagesWith(pause)).toBeLessThan(1.3 * (await messagesWith("")));
  },
);
