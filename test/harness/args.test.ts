import { expect, test } from "bun:test";
import { SERVED_WORKLOADS } from "../../src/broadcast/server.ts";
import { STRATEGY_NAMES } from "../../src/broadcast/strategies/index.ts";
import { LOG_LEVELS } from "../../src/node/host.ts";
import { toArgs } from "../../src/harness/args.ts";
import { GROUP_KINDS, PARTITION_KINDS, TARGET_KINDS } from "../../src/harness/run/faults/groups.ts";
import { FAULTS } from "../../src/harness/run/faults/kinds.ts";
import { type Scenario } from "../../src/harness/run/faults/scenario.ts";
import { LATENCY_DISTRIBUTIONS } from "../../src/harness/run/network.ts";
import { TOPOLOGIES } from "../../src/harness/run/options.ts";
import { completeSpec, withClock, type NodeSpec, type RunSpec } from "../../src/harness/spec.ts";
import { CHALLENGES } from "../../src/harness/verdict/challenge.ts";
import { getWorkload, WORKLOAD_NAMES } from "../../src/harness/workloads/index.ts";
import { nodeNames } from "../../src/harness/workloads/test-options.ts";
import fc from "../support/properties.ts";
import { parseSpec } from "../support/spec.ts";

const optional = <Value>(arbitrary: fc.Arbitrary<Value>) =>
  fc.option(arbitrary, { nil: undefined });
const someOf = <Value>(values: readonly Value[]) => fc.subarray([...values], { minLength: 1 });
const count = fc.integer({ min: 1, max: 100 });
const between = (min: number, max: number) =>
  fc.oneof(fc.double({ min, max, noNaN: true }), fc.integer({ min: Math.ceil(min), max }));

/** Text that a parser could mistake for an option, or for several words. */
const awkward = fc.oneof(
  fc.constantFrom(
    "-",
    "--",
    "-x",
    "--seed",
    "--help",
    "--a=b",
    "a b",
    " a ",
    "it's",
    '"a"',
    "a,b;c#",
  ),
  fc.string().filter((text) => text.trim() !== ""),
);
const nodeArgs = fc.array(fc.oneof(awkward, fc.constant("")), { maxLength: 3 });

const node: fc.Arbitrary<NodeSpec> = fc.oneof(
  fc.record({ kind: fc.constant("bin"), path: awkward, args: nodeArgs }),
  fc.record({ kind: fc.constant("command"), line: awkward, args: nodeArgs }),
  fc.record({
    kind: fc.constant("built-in"),
    options: fc.record(
      {
        strategy: fc.constantFrom(...STRATEGY_NAMES),
        flushMs: between(0, 1000),
        fanout: count,
        workload: fc.constantFrom(...SERVED_WORKLOADS),
      },
      { requiredKeys: ["strategy"] },
    ),
    logLevel: fc.constantFrom(...LOG_LEVELS),
    data: optional(fc.record({ directory: awkward, runId: awkward })),
  }),
);

/** The fields that no option sets, or whose valid values depend on other fields. */
type Dependent =
  "concurrency" | "isolatedNode" | "scenario" | "consistencyModels" | "hiccups" | "calm";

const FIELDS: {
  readonly [Name in Exclude<keyof RunSpec, Dependent>]: fc.Arbitrary<RunSpec[Name]>;
} = {
  node,
  clock: fc.constantFrom("real", "virtual"),
  challenge: optional(fc.constantFrom(...CHALLENGES.map(({ name }) => name))),
  workload: fc.constantFrom(...WORKLOAD_NAMES),
  workloadFile: fc.constant(undefined),
  nodes: fc.oneof(
    fc.integer({ min: 1, max: 9 }).map(nodeNames),
    fc.shuffledSubarray(["n0", "n1", "-a", "b.1", "7"], { minLength: 1 }),
  ),
  topology: fc.constantFrom(...TOPOLOGIES),
  initTimeoutSeconds: between(0, 100),
  latencyMs: between(0, 1000),
  latencyDistribution: fc.constantFrom(...LATENCY_DISTRIBUTIONS),
  rate: between(0, 1000),
  timeLimitSeconds: fc.nat(100),
  recoverySeconds: between(0, 100),
  keyCount: count,
  maxWritesPerKey: count,
  maxTxnLength: count,
  faults: someOf(FAULTS),
  nemesisIntervalSeconds: between(0.5, 100),
  partitionKinds: someOf(PARTITION_KINDS),
  killGroups: someOf(TARGET_KINDS),
  pauseGroups: someOf(TARGET_KINDS),
  oneWayGroups: someOf(GROUP_KINDS),
  lossProbability: between(0, 1),
  duplicateProbability: between(0, 1),
  availability: fc.oneof(
    fc.constant("total"),
    between(0, 1).filter((goal) => goal < 1),
  ),
  isDurable: fc.boolean(),
  isFaithful: fc.boolean(),
  hasJitter: fc.boolean(),
  seed: fc.maxSafeNat(),
};

function scenarios({ nodes, workload, timeLimitSeconds }: RunSpec): fc.Arbitrary<Scenario> {
  const atMs = fc.nat(timeLimitSeconds * 1000);
  const name = fc.constantFrom(...nodes);
  const faults = [
    fc.record({ atMs, action: fc.constant("heal") }),
    fc.record({ atMs, action: fc.constantFrom("kill", "pause"), nodes: fc.tuple(name) }),
  ];
  const broadcast = fc.record({
    atMs,
    action: fc.constant("broadcast"),
    value: awkward,
    node: name,
  });
  const steps: fc.Arbitrary<Scenario[number]>[] = getWorkload(workload).adds
    ? [...faults, broadcast]
    : faults;
  return fc
    .array(fc.oneof(...steps), { maxLength: 3 })
    .map((scenario) => scenario.toSorted((a, b) => a.atMs - b.atMs));
}

/** Any field may be left to the challenge's preset or to the default. */
const specs: fc.Arbitrary<RunSpec> = fc
  .record(FIELDS, { requiredKeys: [] })
  .map(completeSpec)
  .chain((spec) => {
    const { workersPerNode, hasTransactions } = getWorkload(spec.workload);
    const unit = workersPerNode === undefined ? 1 : workersPerNode * spec.nodes.length;
    const dependent = {
      concurrency: count.map((multiple) => multiple * unit),
      isolatedNode: fc.constantFrom(...spec.nodes),
      scenario: scenarios(spec),
      consistencyModels: hasTransactions
        ? someOf(["read-committed", "snapshot-isolation", "strong-serializable"])
        : fc.constant(spec.consistencyModels),
    };
    const requiredKeys = spec.concurrency % unit === 0 ? [] : ["concurrency" as const];
    return fc
      .record(dependent, { requiredKeys })
      .map((fields) => withClock({ ...spec, ...fields }, spec.clock));
  });

test("parsing the arguments of a spec gives the same spec", () => {
  fc.assert(
    fc.property(specs, (spec) => {
      expect(parseSpec(toArgs(spec))).toEqual(spec);
    }),
    { numRuns: 200 },
  );
});

test("the arguments omit every default except the seed, including the challenge's defaults", () => {
  expect(toArgs(completeSpec({}))).toEqual(["--seed", "0"]);
  const args = toArgs(completeSpec({ challenge: "3d", latencyMs: 0 }));
  expect(args.join(" ")).toBe("--challenge 3d --latency 0 --seed 0");
});
