/**
 * The plans from which shrinking may start, smallest first. In real time a minute allows only about
 * ten rounds of reduction, so it pays to jump: first to tiny runs that expose most bugs, then to
 * excerpts of the failed run, and only then to all of it.
 */

import { type FaultAction } from "../run/faults/scenario.ts";
import { nodeNames } from "../workloads/test-options.ts";
import {
  excerptOf,
  isSetPlan,
  keepKeys,
  RACE_LATENCY_MS,
  retime,
  SETTLE_MS,
  withNodes,
} from "./edits.ts";
import { type Failure } from "./failure.ts";
import { withOptions, type Plan, type PlannedFault, type PlannedOperation } from "./plan.ts";
import { keysOf, sampleRead, sampleWrite } from "./requests.ts";

/** Tiny runs with the kinds of fault that `recorded` has. None is larger than `recorded`. */
export function* guesses(recorded: Plan): Generator<Plan> {
  const { nodes, timeLimitSeconds } = recorded.options;
  const sizes = isSetPlan(recorded) ? [1, 2, 5, nodes.length] : [1, 2, 3];
  // Without a fault a longer run rarely helps, but a race may show on the second attempt.
  const longSeconds = recorded.faults.length > 0 ? Math.min(timeLimitSeconds, 10) : 1;
  for (const isLong of [false, true]) {
    for (const size of new Set(sizes.filter((count) => count <= nodes.length))) {
      const empty = withNodes({ ...recorded, operations: [], faults: [] }, nodeNames(size));
      const faultSets = minimalFaults(recorded, size).filter(
        (faults) => !isLong || longSeconds === 1 || faults.length > 0,
      );
      for (const operations of minimalLoads(empty)) {
        if (operations.length > recorded.operations.length) continue;
        const isRace = operations.length > 1 && (isLong || !isSetPlan(recorded));
        const latencyMs = Math.max(recorded.options.latencyMs, isRace ? RACE_LATENCY_MS : 0);
        for (const faults of faultSets) {
          const waitMs = faults.some(({ action }) => action === "restart") ? SETTLE_MS : 0;
          const delayed = operations.map((step) => ({ ...step, atMs: step.atMs + waitMs }));
          yield withOptions(
            { ...empty, operations: delayed, faults },
            { latencyMs, timeLimitSeconds: isLong ? longSeconds : 1 },
          );
        }
      }
    }
  }
}

function minimalLoads(plan: Plan): readonly (readonly PlannedOperation[])[] {
  const { workload, nodes } = plan.options;
  const [first = "", second = first] = nodes;
  const writesAt = (targets: readonly string[]): PlannedOperation[] =>
    targets.map((node, index) => ({ atMs: 0, node, body: sampleWrite(workload, index) }));
  // Two at each node at once expose both a wrong forwarding rule and a race within a node.
  const burst = writesAt([...nodes, ...nodes]);
  if (isSetPlan(plan)) return [writesAt([first]), burst];
  const loads = nodes.length > 2 ? [burst] : [writesAt([second]), writesAt([first, second]), burst];
  const body = sampleRead(workload);
  if (body === undefined) return loads;
  return loads.map((writes) => [...writes, { atMs: SETTLE_MS, node: first, body }]);
}

/** No faults, followed by the simplest forms of each kind of fault that `recorded` has. */
function minimalFaults(recorded: Plan, nodeCount: number): readonly (readonly PlannedFault[])[] {
  const actions = new Set(recorded.faults.map(({ action }) => action));
  const killMs = recorded.faults.find(({ action }) => action === "kill")?.atMs ?? Infinity;
  const hasLoadAfterKill = recorded.operations.some(({ atMs }) => atMs > killMs);
  const rest = nodeCount === 2 ? ["n1"] : "rest";
  const faultSets: PlannedFault[][] = [[]];
  const add = (...faults: readonly FaultAction[]): void => {
    faultSets.push(faults.map((fault) => ({ atMs: 0, ...fault })));
  };
  if (hasLoadAfterKill)
    add({ action: "kill", nodes: ["n0"] }, { action: "restart", nodes: ["n0"] });
  if (actions.has("kill")) faultSets.push([{ atMs: SETTLE_MS, action: "kill", nodes: ["n0"] }]);
  if (actions.has("duplicate")) add({ action: "duplicate", probability: 1 });
  if (nodeCount === 1) return faultSets;
  if (actions.has("cut") || actions.has("isolate"))
    add({ action: "cut", nodes: ["n0"], from: rest });
  if (actions.has("cut-one-way")) {
    add({ action: "cut-one-way", nodes: ["n0"], to: rest });
    add({ action: "cut-one-way", nodes: ["n1"], to: ["n0"] });
  }
  if (actions.has("kill")) add({ action: "kill", nodes: ["n1"] });
  if (actions.has("pause")) add({ action: "pause", nodes: ["n1"] });
  if (actions.has("lose") || actions.has("drop")) add({ action: "drop", src: "n0", dest: "n1" });
  if (actions.has("lose")) add({ action: "lose", probability: 0.5 });
  return faultSets;
}

/** Excerpts are made around this many failures. */
const MAX_EXCERPTED_FAILURES = 3;

/** Each excerpt has this many times as many operations as the one before. */
const GROWTH = 4;

/**
 * Parts of the recorded run: the operations that show a failure, then ever longer stretches that
 * end with its first anomaly. A failure that shows only at the end gets the start of the run.
 */
export function* excerpts(recorded: Plan, failures: readonly Failure[]): Generator<Plan> {
  const { operations } = recorded;
  const located = failures
    .filter(({ invokedMs }) => invokedMs.length > 0)
    .toSorted((a, b) => Math.max(...a.invokedMs) - Math.max(...b.invokedMs));
  const witnesses = located
    .slice(0, MAX_EXCERPTED_FAILURES)
    .map(({ invokedMs }) => operations.filter(({ atMs }) => invokedMs.includes(atMs)));
  for (const witness of witnesses) {
    const excerpt = excerptOf(recorded, witness);
    yield excerpt;
    if (witness.length > 1) yield withRaceLatency(retime(excerpt, () => 0));
  }

  const [firstWitness = []] = witnesses;
  const anomalyMs = firstWitness.at(-1)?.atMs;
  const prefix = operations.filter(({ atMs }) => atMs <= (anomalyMs ?? Infinity));
  const keys = new Set(firstWitness.flatMap(({ body }) => keysOf(body)));
  const relevant =
    keys.size > 0 ? keepKeys({ ...recorded, operations: prefix }, keys).operations : prefix;
  const isAtStart = anomalyMs === undefined && failures.every(({ kind }) => kind !== "crash");
  for (let size = GROWTH; size < relevant.length * GROWTH; size *= GROWTH) {
    const excerpt = excerptOf(
      recorded,
      isAtStart ? relevant.slice(0, size) : relevant.slice(-size),
    );
    yield excerpt;
    if (recorded.options.latencyMs < RACE_LATENCY_MS) yield withRaceLatency(excerpt);
  }
  yield excerptOf(recorded, prefix);
}

function withRaceLatency(plan: Plan): Plan {
  return withOptions(plan, { latencyMs: Math.max(plan.options.latencyMs, RACE_LATENCY_MS) });
}
