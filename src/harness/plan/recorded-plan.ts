/** Converts a recorded history into a plan that repeats the run. */

import { makeNodeResolver, scenarioProcess } from "../history/calls.ts";
import { type Operation } from "../history/history.ts";
import { extractFaults, type FaultRecord } from "../run/faults/fault-records.ts";
import { sortByTime, type FaultAction } from "../run/faults/scenario.ts";
import { getWorkload } from "../workloads/index.ts";
import { completeOptions, type TestOptions } from "../workloads/test-options.ts";
import { type Plan, type PlannedFault, type PlannedOperation } from "./plan.ts";
import { roleOf, toRequest } from "./requests.ts";

/**
 * Builds the plan of a run. `test` holds the options of the run that produced `history`.
 *
 * Scenario steps are copied from `test` rather than reconstructed from the history. A run that had
 * only a scenario, with no random load or nemesis, is therefore repeated exactly. If the run had a
 * nemesis, all faults are reconstructed from the history, including those of the scenario.
 */
export function planFromHistory(history: readonly Operation[], test: TestOptions): Plan {
  const { workload, nodes, latencyMs, latencyDistribution, seed } = test;
  const { timeLimitSeconds, recoverySeconds } = test;
  const limitMs = timeLimitSeconds * 1000;
  const scripted = splitScenario(test);
  const firstScenarioProcess = scenarioProcess(0, 0, nodes.length);
  const generated = history.filter(({ process }) => Number(process) < firstScenarioProcess);
  const operations = sortByTime([
    ...scripted.operations,
    ...invokedOperations(generated, test).map((step) => ({
      ...step,
      atMs: Math.min(step.atMs, limitMs),
    })),
  ]);
  const faults =
    test.faults.length === 0
      ? scripted.faults
      : faultSteps(extractFaults(history)).filter(({ atMs }) => atMs < limitMs);
  const isDefault = test.concurrency === completeOptions({ workload, nodes }).concurrency;
  const concurrency = isDefault || test.rate > 0 ? undefined : test.concurrency;
  const network = { latencyMs, latencyDistribution };
  return {
    options: { workload, nodes, concurrency, ...network, timeLimitSeconds, recoverySeconds, seed },
    operations,
    faults,
  };
}

function splitScenario({ scenario, workload }: TestOptions): Omit<Plan, "options"> {
  const { adds } = getWorkload(workload);
  const operations: PlannedOperation[] = [];
  const faults: PlannedFault[] = [];
  for (const step of scenario) {
    if (step.action === "broadcast") {
      const body = { type: adds?.f, [`${adds?.key}`]: step.value };
      operations.push({ atMs: step.atMs, node: step.node, body });
    } else if (step.action === "ask") {
      operations.push({ atMs: step.atMs, node: step.node, body: step.body, client: step.client });
    } else faults.push(step);
  }
  return { operations, faults };
}

/**
 * Converts the operations in a history to planned operations, with one client
 * for each Jepsen process. Final reads and polls are left out, because every run adds its own.
 */
export function invokedOperations(
  history: readonly Operation[],
  test: TestOptions,
): PlannedOperation[] {
  const resolveNode = makeNodeResolver(test.nodes, test.concurrency);
  return history.flatMap((operation) => {
    const { process, type, f, isFinal, timeNs } = operation;
    if (typeof process !== "number") return [];
    // A local operation only makes a worker continue as a new Jepsen process. The plan needs no
    // step for that, because each process already gets its own client.
    if (type !== "invoke" || isFinal || roleOf(test.workload, f) === "local") return [];
    return {
      atMs: Math.round(timeNs / 1e6),
      node: `${resolveNode(process)}`,
      body: toRequest(test.workload, operation),
      client: `process-${process}`,
    };
  });
}

/**
 * Converts recorded faults to the scenario steps that start and end them. The only step that ends a
 * network fault is `heal`, which ends every network fault at once. Any network fault that should
 * continue is therefore started again right after the `heal`.
 */
function faultSteps(faults: readonly FaultRecord[]): PlannedFault[] {
  // A fault with `drop` set is a single dropped message, so it does not need to be healed.
  const healable = faults.filter(({ affects, drop }) => affects !== "nodes" && drop === undefined);
  const healTimes = new Set(healable.flatMap(({ endMs }) => endMs ?? []));
  const heals = [...healTimes].flatMap((atMs): PlannedFault[] => {
    const active = healable.filter(
      ({ startMs, endMs }) => startMs < atMs && atMs < (endMs ?? Infinity),
    );
    const actions: FaultAction[] = [{ action: "heal" }, ...active.flatMap(startActions)];
    return actions.map((action) => ({ atMs, ...action }));
  });
  const steps = faults.flatMap((fault): PlannedFault[] => {
    const { kind, affects, nodes, startMs, endMs } = fault;
    const starts = startActions(fault).map((action) => ({ atMs: startMs, ...action }));
    if (affects !== "nodes" || endMs === null) return starts;
    return [...starts, { atMs: endMs, action: kind === "kill" ? "restart" : "resume", nodes }];
  });
  // Round the times down, so that a `drop` step comes before the message that it should drop.
  return sortByTime([...heals, ...steps]).map((step) => ({ ...step, atMs: Math.floor(step.atMs) }));
}

function startActions({ kind, nodes, cuts, probability = 0, drop }: FaultRecord): FaultAction[] {
  switch (kind) {
    case "kill":
    case "pause":
      return [{ action: kind, nodes }];
    case "partition":
    case "one-way":
      return cutActions(cuts);
    case "loss":
      return [drop === undefined ? { action: "lose", probability } : { action: "drop", ...drop }];
    case "duplicate":
      return [{ action: "duplicate", probability }];
  }
}

/**
 * Converts a partition to scenario actions, with one action for each group of receivers that are
 * cut off from the same senders.
 */
function cutActions(cuts: FaultRecord["cuts"]): FaultAction[] {
  const cutOff = new Map(cuts);
  const effective = cuts.filter(([, senders]) => senders.length > 0);
  const groups = [...Map.groupBy(effective, ([, senders]) => setKey(senders)).values()].map(
    (group) => ({ senders: group[0]?.[1] ?? [], receivers: group.map(([receiver]) => receiver) }),
  );
  return groups.flatMap(({ senders, receivers }, index): FaultAction[] => {
    const reverse = groups.findIndex(
      (other) =>
        setKey(other.senders) === setKey(receivers) && setKey(other.receivers) === setKey(senders),
    );
    const isMutual = senders.every((sender) =>
      receivers.every((receiver) => cutOff.get(sender)?.includes(receiver)),
    );
    if (!isMutual) return [{ action: "cut-one-way", nodes: senders, to: receivers }];
    // A two-way cut appears as two groups, one per direction, but needs only one action.
    return reverse >= 0 && reverse < index
      ? []
      : [{ action: "cut", nodes: receivers, from: senders }];
  });
}

/** Returns a string that identifies a set of nodes, whatever their order. */
function setKey(nodes: readonly string[]): string {
  return nodes.toSorted().join();
}
