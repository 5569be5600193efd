/**
 * What the clients of a history did, call by call, and with which node. A history names processes only:
 * process p is worker p mod concurrency, since after an `:info` the process number grows by the
 * concurrency, and worker w talks to node w mod n.
 */

import { compareNames } from "../../node/names.ts";
import { Tagged } from "./edn.ts";
import { HistoryError, type Operation, toEdn, toEdnLine } from "./history.ts";
import { excerpt } from "./text.ts";

/** The name of a node; if the nodes are unknown the number of the worker that talks to it. */
export type NodeName = string | number;

/** What a client asked, and how that ended. */
export interface Call {
  readonly process: number;
  readonly node: NodeName;
  readonly invocation: Operation;
  /** The invocation again if it never ended. */
  readonly completion: Operation;
  /** Whether it happened; `info` if nobody knows, which includes what never ended. */
  readonly type: "ok" | "fail" | "info";
}

/**
 * Calls in the order in which they ended. Those that never did come last, as they may happen at any
 * time. `nodes` are in the order of the test. Throws HistoryError where Jepsen would throw: at a
 * completion of nothing, at a second invocation while the first is outstanding, and when the index
 * does not grow.
 */
export function callsIn(
  history: readonly Operation[],
  nodes?: readonly string[],
  concurrency: number | undefined = inferConcurrency(history),
): Call[] {
  const nodeOf = assignmentOf(nodes, concurrency);
  const ended: Call[] = [];
  const outstanding = new Map<number, Operation>();
  let previousIndex = -1;
  for (const operation of history) {
    const { index, process, type, f } = operation;
    if (index <= previousIndex) refuse(operation, "The :index does not increase");
    previousIndex = index;
    if (typeof process !== "number") continue;
    const invocation = outstanding.get(process);
    if (type === "invoke") {
      if (invocation !== undefined)
        refuse(operation, `Process ${process} already has a pending invocation`);
      outstanding.set(process, operation);
    } else if (invocation?.f === f) {
      outstanding.delete(process);
      ended.push({ process, node: nodeOf(process), invocation, completion: operation, type });
    } else refuse(operation, "Completion without a matching invocation");
  }
  const unended = Array.from(outstanding, ([process, invocation]): Call => {
    return { process, node: nodeOf(process), invocation, completion: invocation, type: "info" };
  });
  return [...ended, ...unended];
}

function refuse(operation: Operation, why: string): never {
  throw new HistoryError(`${why}: ${excerpt(toEdnLine(operation))}`);
}

export function isEnded({ invocation, completion }: Call): boolean {
  return completion !== invocation;
}

export function compareNodes(one: NodeName, other: NodeName): number {
  return compareNames(`${one}`, `${other}`);
}

/** As Jepsen prints an operation in results.edn: `#jepsen.history.Op{…}`. */
export function toTaggedOperation(operation: Operation): Tagged {
  return new Tagged("jepsen.history.Op", toEdn(operation));
}

/** What came of a call, as Jepsen prints an operation. */
export function operationOf({ completion }: Call): Tagged {
  return toTaggedOperation(completion);
}

/** `n1`, or `worker 3` if the nodes are unknown. */
export function nodeText(node: NodeName): string {
  return typeof node === "string" ? node : `worker ${node}`;
}

/** More nodes than this are counted, not named. */
const NODES_AT_MOST = 5;

/** `n1, n2` or `6 nodes` */
export function nodesText(nodes: readonly NodeName[]): string {
  return nodes.length > NODES_AT_MOST ? `${nodes.length} nodes` : nodes.map(nodeText).join(", ");
}

/** `process 3, 4.201 to 4.310 s`, or `from 4.201 s on` if nobody knows whether it ever happened. */
export function timesOf({ process, invocation, completion, type }: Call): string {
  const start = seconds(invocation.timeNs);
  const times =
    type === "info" ? `invoked at ${start} s` : `${start} to ${seconds(completion.timeNs)} s`;
  return `${processText(process)}, ${times}`;
}

/** `process 3`. The long number of a client of a scenario would tell nobody more than the time does. */
export function processText(process: number): string {
  return process < FIRST_SCENARIO_PROCESS ? `process ${process}` : "a client";
}

export function seconds(timeNs: number): string {
  return (timeNs / 1e9).toFixed(3);
}

/**
 * Processes from here on are clients of a scenario: each begins one operation. Workers have smaller
 * numbers, since theirs grow only with operations that stay in doubt.
 */
const FIRST_SCENARIO_PROCESS = 1_000_000_000;

/** The process of client `count` of a scenario, from 0, which talks to node number `node`. */
export function scenarioProcess(count: number, node: number, nodeCount: number): number {
  return FIRST_SCENARIO_PROCESS + count * nodeCount + node;
}

/**
 * Tells which node a process talks to. If the concurrency is unknown each process passes for a node:
 * then one node may have two names, but no name two nodes.
 */
export function assignmentOf(
  nodes: readonly string[] | undefined,
  concurrency: number = Infinity,
): (process: number) => NodeName {
  const known = concurrency === Infinity ? undefined : nodes;
  return (process) => {
    const isOfScenario = process >= FIRST_SCENARIO_PROCESS;
    const worker = isOfScenario ? process - FIRST_SCENARIO_PROCESS : process % concurrency;
    return known?.[worker % known.length] ?? (isOfScenario ? process : worker);
  };
}

/**
 * The number of final reads, as every worker reads once. Without those the smallest number for
 * which every higher process is the successor of one whose operation ended in `:info`. Undefined
 * for a history without clients.
 */
export function inferConcurrency(history: readonly Operation[]): number | undefined {
  const processes = new Set<number>();
  const crashed = new Set<number>();
  let [highest, finalReads] = [-1, 0];
  for (const { process, type, f, isFinal } of history) {
    if (typeof process !== "number" || process >= FIRST_SCENARIO_PROCESS) continue;
    processes.add(process);
    highest = Math.max(highest, process);
    if (type === "info") crashed.add(process);
    if (type === "invoke" && f === "read" && isFinal) finalReads++;
  }
  // If the highest process is a successor, it is one of these after a crashed one.
  const steps = [...crashed]
    .map((process) => highest - process)
    .toSorted((one, other) => one - other);
  return [finalReads, ...steps, highest + 1].find(
    (concurrency) =>
      concurrency > 0 &&
      processes
        .values()
        .every((process) => process < concurrency || crashed.has(process - concurrency)),
  );
}
