/** Edits with which the shrinker builds smaller plans (see starting-points.ts and reductions.ts). */

import { type Call } from "../history/calls.ts";
import { makeCallLookup, type Failure } from "../workloads/failure.ts";
import { sortByTime, startsFault } from "../run/faults/scenario.ts";
import { getWorkload } from "../workloads/index.ts";
import { nodeNames } from "../workloads/test-options.ts";
import {
  lastStepMs,
  withOptions,
  type Plan,
  type PlannedFault,
  type PlannedOperation,
} from "./plan.ts";
import { addedValue, restrictToKeys } from "./requests.ts";

/**
 * With this much network latency, operations that start together will overlap, even on a busy
 * machine.
 */
export const RACE_LATENCY_MS = 10;

/** A wait long enough for a node to restart, or for a write to reach the other nodes. */
export const SETTLE_MS = 500;

/**
 * Replaces the plan's operations, its faults or both. The time limit is adjusted so that the gap
 * between the last step and the end of the run stays the same.
 */
export function withSteps(plan: Plan, steps: Partial<Omit<Plan, "options">>): Plan {
  const { timeLimitSeconds } = plan.options;
  const edited = { ...plan, ...steps };
  const savedSeconds = (lastStepMs(plan) - lastStepMs(edited)) / 1000;
  // If only some of the faults were removed, a heal may be among the removed ones. The fault that
  // the heal used to end now lasts until the time limit, so lowering the limit could make that
  // fault shorter than it was. Keep the limit in that case.
  const mayHaveLostHeal = edited.faults.length > 0 && edited.faults.length < plan.faults.length;
  if (mayHaveLostHeal) return edited;
  return withOptions(edited, {
    timeLimitSeconds: Math.max(1, Math.ceil(timeLimitSeconds - savedSeconds)),
  });
}

/** Changes the time of every step. `move` must preserve the order of the steps. */
export function retime(plan: Plan, move: (atMs: number) => number): Plan {
  return withSteps(plan, {
    operations: plan.operations.map((step) => ({ ...step, atMs: move(step.atMs) })),
    faults: plan.faults.map((step) => ({ ...step, atMs: move(step.atMs) })),
  });
}

const FAULT_MARGIN_MS = 1000;

/** Delays the end of each fault, and every step after it. The time limit can end a fault too. */
export function lengthenFaults(plan: Plan): Plan {
  const ends = plan.faults.filter((fault) => !startsFault(fault)).map(({ atMs }) => atMs);
  const endTimes = [...new Set(ends)];
  const longer = retime(
    plan,
    (atMs) => atMs + FAULT_MARGIN_MS * endTimes.filter((endMs) => endMs <= atMs).length,
  );
  const timeLimitSeconds = longer.options.timeLimitSeconds + FAULT_MARGIN_MS / 1000;
  return withOptions(longer, { timeLimitSeconds });
}

/** An operation's messages may stay in flight for this long, so a later fault can affect them. */
const IN_FLIGHT_MS = 1000;

/**
 * Keeps only the given operations and the faults that can affect them. The steps are moved earlier
 * to remove the idle time at the start.
 */
export function makeExcerpt(plan: Plan, operations: readonly PlannedOperation[]): Plan {
  const fromMs = operations[0]?.atMs ?? 0;
  const untilMs = (operations.at(-1)?.atMs ?? 0) + IN_FLIGHT_MS;
  const healedMs = plan.faults.findLast(
    ({ action, atMs }) => action === "heal" && atMs <= fromMs,
  )?.atMs;
  // Leave out the network faults that were healed before the first operation. Earlier kills and
  // pauses are kept: a kill matters even after the restart, because the node has lost its state.
  const faults = plan.faults.filter((fault) => {
    const isOver = !isNodeFault(fault) && healedMs !== undefined && fault.atMs < healedMs;
    return fault.atMs <= untilMs && !isOver && !(fault.action === "heal" && fault.atMs <= fromMs);
  });
  const nextFaultMs = plan.faults.find(({ atMs }) => atMs > untilMs)?.atMs;
  const faultsEndMs = nextFaultMs ?? plan.options.timeLimitSeconds * 1000;
  const endMs = faults.length > 0 ? faultsEndMs : untilMs - IN_FLIGHT_MS;
  const excerpt = withOptions(
    { ...plan, operations, faults },
    { timeLimitSeconds: Math.max(1, Math.ceil(endMs / 1000)) },
  );
  const originMs = Math.min(fromMs, faults.find(isNodeFault)?.atMs ?? Infinity);
  return retime(excerpt, (atMs) => Math.max(0, atMs - originMs));
}

function isNodeFault({ action }: PlannedFault): boolean {
  return ["kill", "restart", "pause", "resume"].includes(action);
}

/**
 * Keeps only those parts of each operation that use the given keys. Each key is JSON text, as
 * returned by `requestKeys`.
 */
export function keepKeys(plan: Plan, keys: ReadonlySet<string>): Plan {
  const operations = plan.operations.flatMap((operation) => {
    const body = restrictToKeys(plan.options.workload, operation.body, keys);
    return body === undefined ? [] : { ...operation, body };
  });
  return withSteps(plan, { operations });
}

/**
 * Keeps only the nodes in `kept`, and renames them n0, n1, … in their original order. `others` says
 * whether the operations of the removed nodes are dropped or moved to the remaining nodes.
 */
export function keepNodes(plan: Plan, kept: readonly string[], others: "drop" | "move"): Plan {
  const before = plan.options.nodes;
  const survivors = before.filter((name) => kept.includes(name));
  const nodes = nodeNames(survivors.length);
  const rename = (names: readonly string[]): readonly string[] =>
    names.flatMap((name) => nodes[survivors.indexOf(name)] ?? []);
  const operations = plan.operations.flatMap((operation) => {
    const fallback =
      others === "move" ? nodes[before.indexOf(operation.node) % nodes.length] : undefined;
    const [node = fallback] = rename([operation.node]);
    return node === undefined ? [] : { ...operation, node };
  });
  const faults = plan.faults.flatMap((fault) => renameInFault(fault, rename));
  return withNodes(withSteps(plan, { operations, faults }), nodes);
}

/** The same plan on n0, n1, … */
export function renumberNodes(plan: Plan): Plan {
  const { nodes, concurrency } = plan.options;
  return nodes[0] === "n0" ? plan : withOptions(keepNodes(plan, nodes, "drop"), { concurrency });
}

export function withNodes(plan: Plan, nodes: readonly string[]): Plan {
  // Even in a one-node cluster, the node might forget a value that it has already returned.
  // Detecting that takes two final reads. Each client makes only one final read, so a one-node plan
  // gets two clients.
  const needsSecondReader = nodes.length === 1 && isSetPlan(plan);
  return withOptions(plan, { nodes, concurrency: needsSecondReader ? 2 : undefined });
}

/**
 * Renames the nodes in a fault. Returns an empty list if all of the fault's nodes have been
 * removed, or if one side of a partition has no nodes left.
 */
export function renameInFault(
  fault: PlannedFault,
  rename: (names: readonly string[]) => readonly string[],
): readonly PlannedFault[] {
  if (fault.action === "drop") {
    const [src, dest] = rename([fault.src, fault.dest]);
    return src === undefined || dest === undefined ? [] : [{ ...fault, src, dest }];
  }
  if (!("nodes" in fault)) return [fault];
  const nodes = rename(fault.nodes);
  const farSide = "from" in fault ? fault.from : "to" in fault ? fault.to : "rest";
  const others = farSide === "rest" ? farSide : rename(farSide);
  if (nodes.length === 0 || others.length === 0) return [];
  if (fault.action === "cut") return [{ ...fault, nodes, from: others }];
  return [fault.action === "cut-one-way" ? { ...fault, nodes, to: others } : { ...fault, nodes }];
}

/** Replaces each value that the plan adds to a set. Has no effect on a workload without a set. */
export function mapAddedValues(plan: Plan, replace: (value: unknown) => unknown): Plan {
  const { workload } = plan.options;
  const operations = plan.operations.map((operation) => {
    const value = addedValue(workload, operation.body);
    if (value === undefined) return operation;
    const body = { ...operation.body, [`${getWorkload(workload).adds?.key}`]: replace(value) };
    return { ...operation, body };
  });
  return { ...plan, operations };
}

/** True if the plan's workload adds values to a set, as broadcast and g-set do. */
export function isSetPlan({ options }: Plan): boolean {
  return getWorkload(options.workload).adds !== undefined;
}

/**
 * Renames the clients a, b, c, … in order of appearance. A client's name serves only to make each
 * of its operations wait for the previous one, so a client with only one operation loses its name.
 */
export function normalizeClients(plan: Plan): Plan {
  const sessions = Map.groupBy(plan.operations, sessionKey);
  const names = new Map<string, string>();
  const operations = plan.operations.map((operation) => {
    const { client, ...anonymous } = operation;
    const session = sessionKey(operation);
    if (client === undefined || sessions.get(session)?.length === 1) return anonymous;
    return { ...anonymous, client: names.getOrInsert(session, clientName(names.size)) };
  });
  return { ...plan, operations: sortByTime(operations) };
}

/** Identifies a session, which consists of the operations that one client sends to one node. */
function sessionKey({ node, client }: PlannedOperation): string {
  return JSON.stringify([node, client]);
}

function clientName(index: number): string {
  return "abcdefghijklmnopqrstuvwxyz"[index] ?? `p${index}`;
}

/** A longer proof, such as all the adds to a counter, does not say where a failure arose. */
const MAX_WITNESSES = 32;

/**
 * Returns the witnesses of each failure that has some, earliest failure first. They are the calls
 * that it cites, except for the final ones, which a plan does not list.
 */
export function findWitnesses(
  failures: readonly Failure[],
  calls: readonly Call[],
): readonly (readonly Call[])[] {
  const lookUp = makeCallLookup(calls.filter(({ invocation }) => !invocation.isFinal));
  return failures
    .map(({ atFault, proof }) => lookUp([...atFault, ...proof]))
    .filter(({ length }) => length > 0 && length <= MAX_WITNESSES)
    .toSorted((a, b) => Math.max(...a.map(invokedMs)) - Math.max(...b.map(invokedMs)));
}

export function invokedMs({ invocation }: Call): number {
  return Math.round(invocation.timeNs / 1e6);
}

/**
 * Returns the planned operations that became the given calls. An operation may be invoked later than
 * planned, but never earlier. A call is therefore matched to the latest planned time that is not
 * after its invocation. All operations with that planned time are returned.
 */
export function plannedOperations(
  { operations }: Plan,
  calls: readonly Call[],
): readonly PlannedOperation[] {
  const times = new Set(
    calls.map(invokedMs).map((ms) => operations.findLast(({ atMs }) => atMs <= ms)?.atMs),
  );
  return operations.filter(({ atMs }) => times.has(atMs));
}
