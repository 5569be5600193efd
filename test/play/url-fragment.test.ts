import { describe, expect, test } from "bun:test";
import fc from "../support/properties.ts";
import { FAULTS } from "../../src/harness/run/faults/kinds.ts";
import { type Scenario } from "../../src/harness/run/faults/scenario.ts";
import { LATENCY_DISTRIBUTIONS } from "../../src/harness/run/network.ts";
import { TOPOLOGIES } from "../../src/harness/run/options.ts";
import { STRATEGY_NAMES, type StrategyName } from "../../src/broadcast/strategies/index.ts";
import { formatFragment, formatPageFragment, parseFragment } from "../../src/play/url-fragment.ts";
import { LESSONS } from "../../src/play/lessons.ts";
import {
  DEFAULT_EXPERIMENT,
  SETTINGS,
  type Experiment,
  type Setting,
} from "../../src/play/experiment.ts";
import { ANY_CHARACTER } from "../support/any-character.ts";

function numberWithin({ limits }: Setting<number>): fc.Arbitrary<number> {
  if (limits === undefined) throw new Error("Not a numeric setting");
  const { min, max, step } = limits;
  if (step === 1) return fc.integer({ min, max });
  return fc.double({ min, max, noNaN: true }).map((value) => (value === 0 ? 0 : value));
}

/** Generates a strategy together with the options that apply to it. */
const contender: fc.Arbitrary<
  Pick<Experiment, "flushMs" | "fanout"> & { readonly strategy: StrategyName }
> = fc.oneof(
  fc.constantFrom({ strategy: "local" } as const, { strategy: "retry" } as const),
  fc.record(
    {
      strategy: fc.constant("tree" as const),
      flushMs: numberWithin(SETTINGS.flushMs),
      fanout: numberWithin(SETTINGS.fanout),
    },
    { requiredKeys: ["strategy"] },
  ),
);

const steps: fc.Arbitrary<Scenario> = fc
  .array(
    fc.record({
      atMs: fc.integer({ min: 0, max: 9999 }),
      action: fc.constant("broadcast" as const),
      value: fc.oneof(fc.integer(), fc.string({ unit: ANY_CHARACTER })),
      node: fc.constant("n0"),
    }),
    { maxLength: 4 },
  )
  .map((list) => list.toSorted((a, b) => a.atMs - b.atMs));

const experiment: fc.Arbitrary<Experiment> = fc
  .tuple(
    contender,
    fc.option(contender),
    fc.record({
      nodeCount: numberWithin(SETTINGS.nodeCount),
      topology: fc.constantFrom(...TOPOLOGIES),
      latencyMs: numberWithin(SETTINGS.latencyMs),
      latencyDistribution: fc.constantFrom(...LATENCY_DISTRIBUTIONS),
      rate: numberWithin(SETTINGS.rate),
      timeLimitSeconds: numberWithin(SETTINGS.timeLimitSeconds),
      recoverySeconds: numberWithin(SETTINGS.recoverySeconds),
      faults: fc.subarray([...FAULTS]),
      nemesisIntervalSeconds: fc.constant(DEFAULT_EXPERIMENT.nemesisIntervalSeconds),
      hasDisks: fc.boolean(),
      seed: numberWithin(SETTINGS.seed),
      steps,
    }),
  )
  .map(([first, second, sharedSettings]) => {
    const { strategy: versus, flushMs: versusFlushMs, fanout: versusFanout } = second ?? {};
    return { ...first, versus, versusFlushMs, versusFanout, ...sharedSettings };
  });

describe("the URL fragment", () => {
  test("round-trips any experiment", () => {
    fc.assert(
      fc.property(experiment, (input) => {
        expect(parseFragment(`#${formatFragment(input)}`)).toEqual({
          experiment: input,
          problems: [],
        });
      }),
    );
  });

  test("round-trips every lesson's experiment", () => {
    for (const { experiment } of LESSONS) {
      expect(parseFragment(formatFragment(experiment))).toEqual({ experiment, problems: [] });
    }
  });

  test("includes the lesson and the playback position", () => {
    const [lesson] = LESSONS;
    if (lesson === undefined) throw new Error("No lessons are defined");
    const { experiment } = lesson;
    const viewState = { lesson, atMs: 1234 };
    const fragment = formatPageFragment({ ...experiment, rate: 7 }, viewState);
    expect(fragment).toMatch(/^lesson=alone&strategy=local&.*&at=1234$/u);
    const changed = { ...experiment, rate: 7 };
    expect(parseFragment(fragment)).toEqual({ experiment: changed, ...viewState, problems: [] });
    expect(parseFragment("lesson=alone").experiment).toEqual(experiment);
    expect(parseFragment("lesson=none").problems[0]).toStartWith(
      "lesson must be one of alone, storm,",
    );
  });

  test("does not bring back a lesson's scenario steps if the user has removed them", () => {
    for (const lesson of LESSONS) {
      const experiment = { ...lesson.experiment, steps: [] };
      expect(parseFragment(formatPageFragment(experiment, { lesson })).experiment).toEqual(
        experiment,
      );
    }
  });

  test("stays human-readable", () => {
    const experiment: Experiment = {
      ...DEFAULT_EXPERIMENT,
      strategy: "tree",
      flushMs: 50,
      versus: "relay",
      faults: ["partition", "kill"],
      steps: [
        { atMs: 2000, action: "cut", nodes: ["n1", "n2"], from: "rest" },
        { atMs: 6000, action: "heal" },
      ],
    };
    expect(formatFragment(experiment)).toBe(
      "strategy=tree&flush=50&versus=relay&nodes=9&topology=grid&latency=100&distribution=constant" +
        "&rate=5&time=10&recovery=5&seed=1&faults=partition,kill&interval=3" +
        "&steps=2s+cut+n1,n2+from+rest;+6s+heal",
    );
  });

  test("parses an empty fragment as the default experiment", () => {
    for (const fragment of ["", "#"]) {
      expect(parseFragment(fragment)).toEqual({ experiment: DEFAULT_EXPERIMENT, problems: [] });
    }
  });

  test.each([
    ["nodes=0", 'nodes must be a whole number from 1 to 200, not "0".'],
    ["nodes=2.5", 'nodes must be a whole number from 1 to 200, not "2.5".'],
    ["latency=", 'latency must be a number from 0 to 10000, not "".'],
    ["time=1e9", 'time must be a whole number from 1 to 300, not "1e9".'],
    ["strategy=gossip", `strategy must be one of ${STRATEGY_NAMES.join(", ")}, not "gossip".`],
    [
      "topology=ring",
      'topology must be one of grid, line, total, tree, tree2, tree3, tree4, not "ring".',
    ],
    [
      "distribution=normal",
      'distribution must be one of constant, uniform, exponential, not "normal".',
    ],
    [
      "faults=kill,fire",
      `faults must be a comma-separated list of ${FAULTS.join(", ")}, not "kill,fire".`,
    ],
    ["disks=constructor", 'disks must be yes or no, not "constructor".'],
    ["<img>=1", 'Unknown parameter "<img>".'],
    [
      "steps=2s+kill+n77",
      'The steps were ignored. Step 1 (2s kill n77): unknown node "n77"; the nodes are n0, n1, n2, n3, n4, n5, n6, n7, n8.',
    ],
  ])("reports %s as invalid and falls back to the default experiment", (fragment, problem) => {
    expect(parseFragment(fragment)).toEqual({
      experiment: DEFAULT_EXPERIMENT,
      problems: [problem],
    });
  });
});

test("a fragment lists the node names only if they are not the default ones", () => {
  const experiment = { ...DEFAULT_EXPERIMENT, nodeCount: 2, names: ["a", "b"] };
  expect(parseFragment(formatFragment(experiment)).experiment).toEqual(experiment);
  expect(formatFragment({ ...experiment, names: ["n0", "n1"] })).not.toContain("names");
});

test.each(["", "a,a", "c1", "lin-kv", "a/b", ".."])("rejects the node names %j", (names) => {
  const { experiment, problems } = parseFragment(`names=${names}`);
  expect([experiment.names, problems.length]).toEqual([undefined, 1]);
});
