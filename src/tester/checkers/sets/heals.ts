/**
 * Measures convergence: the time from each heal until every node holds every value that was known
 * before the heal. Reads only sample a node's state, so the result is an interval. The lower bound
 * is the invocation of the last stale read, and the upper bound is the completion of the slowest
 * node's first complete read.
 */

import { EdnMap, isVector, itemsOf, type Edn } from "../../history/edn.ts";
import { HEALED } from "../../run/faults/kinds.ts";
import { isClientOperation, type Operation } from "../../history/history.ts";
import { type NodeName } from "../../history/calls.ts";
import { type Incarnation } from "./incarnations.ts";
import { type Timeline } from "./set-full.ts";

export interface Heal {
  /** The history index of the nemesis operation that ended the fault. */
  readonly index: number;
  readonly timeNs: number;
  /** The number of values known before the heal. */
  readonly knownCount: number;
  readonly atLeastMs: number;
  /** Undefined if convergence was not observed: some node never returned a complete read. */
  readonly atMostMs: number | undefined;
}

/** `expected` lists the known values, except those that were lost with a killed node. */
export function measureConvergence(
  history: readonly Operation[],
  incarnations: readonly Incarnation[],
  expected: readonly Timeline[],
  nodeCount: number = Infinity,
): Heal[] {
  return findHeals(history).map(({ index, timeNs }) => {
    const before = expected.filter(({ known }) => (known?.index ?? Infinity) < index);
    const known = new Set(before.map(({ id }) => id));
    const knownCount = known.size;
    if (knownCount === 0) return { index, timeNs, knownCount, atLeastMs: 0, atMostMs: 0 };
    const lastStaleNs = new Map<NodeName, number>();
    const completeNs = new Map<NodeName, number>();
    for (const { node, end, deltas } of incarnations) {
      if (end < index) continue;
      let presentCount = 0;
      for (const { added, removed, invocation, completion } of deltas) {
        if (completeNs.has(node)) break;
        for (const id of added) if (known.has(id)) presentCount++;
        for (const id of removed) if (known.has(id)) presentCount--;
        if (presentCount === knownCount) completeNs.set(node, completion.timeNs - timeNs);
        else lastStaleNs.set(node, invocation.timeNs - timeNs);
      }
    }
    const hasConverged = completeNs.size >= nodeCount;
    return {
      index,
      timeNs,
      knownCount,
      atLeastMs: Math.floor(Math.max(0, ...lastStaleNs.values()) / 1e6),
      atMostMs: hasConverged ? Math.ceil(Math.max(0, ...completeNs.values()) / 1e6) : undefined,
    };
  });
}

/** Finds the heals of faults that took effect. The nemesis's final stop may have nothing to heal. */
function findHeals(history: readonly Operation[]): Operation[] {
  const started = new Set<string>();
  return history.filter((operation) => {
    const { f, value } = operation;
    if (isClientOperation(operation)) return false;
    if (isEmptyPartition(value)) started.delete(f);
    else started.add(f);
    return value === HEALED && started.delete(f.replace(/^stop/u, "start"));
  });
}

/**
 * Detects a partition that cut no links: `[:isolated {}]`, or `[:isolated {"n0" #{} …}]` in Jepsen.
 * This happens when a minority of a small cluster rounds down to zero nodes.
 */
function isEmptyPartition(value: Edn): boolean {
  const cuts = isVector(value) ? value[1] : undefined;
  return cuts instanceof EdnMap && cuts.entries.every(([, from]) => itemsOf(from)?.length === 0);
}
