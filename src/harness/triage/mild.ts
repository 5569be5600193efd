/** Compares a run with the base test, and makes a harsher run fair. See README.md. */

import { pairCalls, type Call } from "../history/calls.ts";
import { renameInFault } from "../plan/edits.ts";
import { toScenario, withOptions, type Plan } from "../plan/plan.ts";
import { planFromHistory } from "../plan/recorded-plan.ts";
import { type Trial } from "../pool/pool.ts";
import { isRequestStep, type Scenario } from "../run/faults/scenario.ts";
import { type Latency } from "../run/options.ts";
import { type RunSpec } from "../spec.ts";
import { getWorkload } from "../workloads/index.ts";
import { type TestOptions } from "../workloads/test-options.ts";

/** True if the run asks no more of the nodes than `base` does. `maxRate` is an explicit --rate. */
export function isMild(
  { spec: run, history }: Trial,
  base: TestOptions,
  maxRate: number = Infinity,
): boolean {
  const calls = pairCalls(history, run.nodes, run.concurrency);
  return (
    !hasMoreLatency(run, base) &&
    !lacksVoters(run, base) &&
    countOutstanding(calls) <= maxClients(base) &&
    (maxRate === Infinity || base.scenario.length > 0 || peakRate(run) <= Math.max(1, maxRate))
  );
}

/** Another distribution may have a longer tail, whatever its mean. */
export function hasMoreLatency(
  { latencyMs, latencyDistribution }: Latency,
  base: Latency,
): boolean {
  const isReshaped = ![base.latencyDistribution, "constant"].includes(latencyDistribution);
  return latencyMs > base.latencyMs || (latencyMs > 0 && isReshaped);
}

/** The run's latency if it is mild, and otherwise that of `base`. */
export function mildLatency(run: Latency, base: Latency): Latency {
  const { latencyMs, latencyDistribution } = hasMoreLatency(run, base) ? base : run;
  return { latencyMs, latencyDistribution };
}

/** Returns the same run, except that any added latency ends at `atMs`, as the faults do. */
export function withCalm(
  run: RunSpec,
  base: RunSpec,
  atMs: number = run.timeLimitSeconds * 1000,
  overtimeSeconds?: number,
): RunSpec {
  return { ...run, calm: { atMs, overtimeSeconds, ...mildLatency(run, base) } };
}

/** True if the nodes may hold elections, which a smaller cluster may never win. */
export function lacksVoters({ workload, nodes }: TestOptions, base: TestOptions): boolean {
  return getWorkload(workload).mayElectLeader === true && nodes.length < base.nodes.length;
}

/** The most requests that any node had at once. */
function countOutstanding(calls: readonly Call[]): number {
  const changes = calls.flatMap(({ node, invocation, completion }) => [
    { node, index: invocation.index, change: 1 },
    { node, index: completion.index, change: -1 },
  ]);
  const counts = new Map<Call["node"], number>();
  let most = 0;
  for (const { node, change } of changes.toSorted((a, b) => a.index - b.index)) {
    const count = (counts.get(node) ?? 0) + change;
    counts.set(node, count);
    most = Math.max(most, count);
  }
  return most;
}

/** The most clients that a node has, in the final reads or before them. */
export function maxClients(run: TestOptions): number {
  return Math.max(Math.ceil(run.concurrency / run.nodes.length), countClients(run));
}

/** The most clients that send a node requests before the final reads. */
export function countClients({ scenario, rate, concurrency, nodes }: TestOptions): number {
  const requests = scenario.flatMap((step, index) =>
    "node" in step ? { node: step.node, client: ("client" in step && step.client) || index } : [],
  );
  const scripted = [...Map.groupBy(requests, ({ node }) => node).values()].map(
    (group) => new Set(group.map(({ client }) => client)).size,
  );
  return (rate > 0 ? Math.ceil(concurrency / nodes.length) : 0) + Math.max(0, ...scripted);
}

/** The run's rate, plus the most scripted requests in any one second. */
export function peakRate({ rate, scenario }: Pick<TestOptions, "rate" | "scenario">): number {
  const times = scenario.filter(isRequestStep).map(({ atMs }) => atMs);
  return rate + peakCount(times, 1000);
}

/** The most of the ascending `times` that fall within any window of this length. */
export function peakCount(times: readonly number[], length: number): number {
  let first = 0;
  let most = 0;
  for (const [index, time] of times.entries()) {
    while ((times[first] ?? time) <= time - length) first++;
    most = Math.max(most, index + 1 - first);
  }
  return most;
}

/** Returns the mild form of a harsh run, with enough voters. Undefined if it has no other form. */
export function milderRun(trial: Trial, base: RunSpec): RunSpec | undefined {
  const { spec } = trial;
  if (isMild(trial, base)) return undefined;
  const run = lacksVoters(spec, base) ? onNodes(spec, base.nodes) : spec;
  const plan = toMild(planFromHistory([], { ...run, faults: [] }), base);
  const concurrency = Math.min(run.concurrency, maxClients(base) * run.nodes.length);
  const mild = { ...run, ...plan.options, concurrency, scenario: toScenario(plan) };
  return Bun.deepEquals(mild, spec) ? undefined : mild;
}

/** Lowers the plan's latency and merges its clients, so that it has no more of either than `base`. */
export function toMild(plan: Plan, base: TestOptions): Plan {
  const count = maxClients(base);
  const clientsByNode = new Map<string, Map<string | number, string>>();
  const operations = plan.operations.map((operation, index) => {
    const clients = clientsByNode.getOrInsert(operation.node, new Map());
    const client = clients.getOrInsert(operation.client ?? index, `p${clients.size % count}`);
    return { ...operation, client };
  });
  return withOptions({ ...plan, operations }, mildLatency(plan.options, base));
}

/** Moves a run to a cluster that is at least as large. Each node keeps its position and clients. */
export function onNodes(run: RunSpec, nodes: readonly string[]): RunSpec {
  const rename = (name: string): string => nodes[run.nodes.indexOf(name)] ?? name;
  const scenario = run.scenario.flatMap((step): Scenario =>
    "node" in step
      ? [{ ...step, node: rename(step.node) }]
      : renameInFault(step, (names) => names.map(rename)),
  );
  const concurrency = Math.ceil((run.concurrency / run.nodes.length) * nodes.length);
  return { ...run, nodes, concurrency, scenario };
}
