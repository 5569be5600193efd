/** Edits that turn one plan into another. The starting points and the reductions use them. */

import { WORKLOADS } from "../workloads/index.ts";
import { nodeNames } from "../workloads/test-options.ts";
import {
  lastStepMs,
  sortByTime,
  withOptions,
  type Plan,
  type PlannedFault,
  type PlannedOperation,
} from "./plan.ts";
import { addedValue, restrictToKeys } from "./requests.ts";

/** Enough latency for operations that start together to overlap, whatever the machine's load. */
export const RACE_LATENCY_MS = 10;

/** Enough time for a node to restart, or for a write to spread. */
export const SETTLE_MS = 500;

/** Replaces steps, and adjusts the time limit to keep the same gap after the last step. */
export function withSteps(plan: Plan, steps: Partial<Omit<Plan, "options">>): Plan {
  const { timeLimitSeconds } = plan.options;
  const edited = { ...plan, ...steps };
  const savedSeconds = (lastStepMs(plan) - lastStepMs(edited)) / 1000;
  // Without its heal, a fault would otherwise end sooner than it did.
  const isFaultCutShort = edited.faults.length > 0 && edited.faults.length < plan.faults.length;
  if (isFaultCutShort) return edited;
  return withOptions(edited, {
    timeLimitSeconds: Math.max(1, Math.ceil(timeLimitSeconds - savedSeconds)),
  });
}

/** Moves every step. `move` must preserve their order. */
export function retime(plan: Plan, move: (atMs: number) => number): Plan {
  return withSteps(plan, {
    operations: plan.operations.map((step) => ({ ...step, atMs: move(step.atMs) })),
    faults: plan.faults.map((step) => ({ ...step, atMs: move(step.atMs) })),
  });
}

/** A fault that starts this long after an operation can still hit one of its messages. */
const IN_FLIGHT_MS = 1000;

/** Keeps the given operations and the faults that can affect them, shifted to start at once. */
export function makeExcerpt(plan: Plan, operations: readonly PlannedOperation[]): Plan {
  const fromMs = operations[0]?.atMs ?? 0;
  const untilMs = (operations.at(-1)?.atMs ?? 0) + IN_FLIGHT_MS;
  const healedMs = plan.faults.findLast(
    ({ action, atMs }) => action === "heal" && atMs <= fromMs,
  )?.atMs;
  // An earlier kill matters even after the restart, because the node has lost its state.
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

/** Keeps only the parts of the operations that concern these keys, as given by `requestKeys`. */
export function keepKeys(plan: Plan, keys: ReadonlySet<string>): Plan {
  const operations = plan.operations.flatMap((operation) => {
    const body = restrictToKeys(operation.body, keys);
    return body === undefined ? [] : { ...operation, body };
  });
  return withSteps(plan, { operations });
}

/**
 * Keeps only some nodes, and renames them n0, n1, … in their order. The operations of the other
 * nodes are either dropped or moved to the remaining ones.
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

export function withNodes(plan: Plan, nodes: readonly string[]): Plan {
  // It takes a second final read to catch a single node that forgets a value it has returned.
  const needsSecondReader = nodes.length === 1 && isSetPlan(plan);
  return withOptions(plan, { nodes, concurrency: needsSecondReader ? 2 : undefined });
}

/** Drops a fault if all of its nodes, or all nodes on one side of it, are gone. */
function renameInFault(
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

/** Replaces each value that is added to a set. Has no effect on other workloads. */
export function mapAddedValues(plan: Plan, replace: (value: unknown) => unknown): Plan {
  const { workload } = plan.options;
  const operations = plan.operations.map((operation) => {
    const value = addedValue(workload, operation.body);
    if (value === undefined) return operation;
    const body = { ...operation.body, [`${WORKLOADS[workload].adds?.key}`]: replace(value) };
    return { ...operation, body };
  });
  return { ...plan, operations };
}

export function isSetPlan({ options }: Plan): boolean {
  return WORKLOADS[options.workload].adds !== undefined;
}

/** Names the sessions a, b, c, … and drops the name of a client that has only one operation. */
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

function sessionKey({ node, client }: PlannedOperation): string {
  return JSON.stringify([node, client]);
}

function clientName(index: number): string {
  return "abcdefghijklmnopqrstuvwxyz"[index] ?? `p${index}`;
}

/** The operations that were invoked at these times. A step may be invoked late, but never early. */
export function operationsInvokedAt(
  { operations }: Plan,
  invokedMs: readonly number[],
): readonly PlannedOperation[] {
  const times = new Set(invokedMs.map((ms) => operations.findLast(({ atMs }) => atMs <= ms)?.atMs));
  return operations.filter(({ atMs }) => times.has(atMs));
}
