/**
 * Measures the spread, or propagation time, of each broadcast value: the time from when the first
 * node has the value until the last node has it.
 */

import { type Value } from "../../src/broadcast/values.ts";
import { type Host } from "../../src/node/host.ts";
import { FAULT_KINDS } from "../../src/harness/run/faults/kinds.ts";
import { type Scenario } from "../../src/harness/run/faults/scenario.ts";
import { type RunObserver } from "../../src/harness/run/observer.ts";
import { type NodeFactory } from "../../src/harness/clusters/in-process/cluster.ts";
import { type InspectableNodes } from "./nodes.ts";

interface SpreadOptions {
  readonly nodes?: readonly string[];
  readonly scenario?: Scenario | undefined;
  /**
   * If true, measure only the values that are broadcast during a partition. The first partition is
   * excluded, because it begins together with the workload, before the nodes have any RTT samples.
   */
  readonly isPartitioned?: boolean | undefined;
}

interface SpreadWatch {
  readonly makeProgram: NodeFactory;
  readonly observer: RunObserver;
  /** Sorted propagation times of the values that reached every steady node (see `steadyNodes`). */
  readonly spreadsMs: () => readonly number[];
}

export function watchSpread(
  { makeProgram, servers }: InspectableNodes,
  { nodes = [], scenario = [], isPartitioned = false }: SpreadOptions,
): SpreadWatch {
  const names = steadyNodes(nodes, scenario);
  /** `firstMs` is -Infinity for a value that is excluded from the measurement. */
  const spreads = new Map<Value, { firstMs: number; lastMs: number; nodeCount: number }>();
  const { startName, stopName } = FAULT_KINDS.partition;
  let isCounting = !isPartitioned;

  const record = (value: Value, nowMs: number): void => {
    const spread = spreads.get(value);
    if (spread === undefined) {
      spreads.set(value, { firstMs: isCounting ? nowMs : -Infinity, lastMs: nowMs, nodeCount: 1 });
    } else {
      spread.lastMs = nowMs;
      spread.nodeCount++;
    }
  };

  const makeWatched = (host: Host) => {
    const node = makeProgram(host);
    let values: Iterator<Value> | undefined;
    let seen = 0;
    const poll = (): void => {
      const held = servers.get(node.id)?.values;
      if (held === undefined || !names.includes(node.id)) return;
      values ??= held[Symbol.iterator]();
      // Never advance the iterator past the last value. An iterator that has reported that it is
      // done does not yield values that are added later.
      for (; seen < held.size; seen++) record(values.next().value, host.now());
    };
    return {
      receive(line: string): void {
        node.receive(line);
        poll();
      },
      wake(): void {
        node.wake();
        poll();
      },
    };
  };

  return {
    makeProgram: makeWatched,
    observer: {
      operation({ f, timeNs }) {
        // Ignore operations before the 1 s mark, by which time the first partition has started.
        if (!isPartitioned || timeNs < 1e9) return;
        if (f === startName || f === stopName) isCounting = f === startName;
      },
    },
    spreadsMs: () =>
      [...spreads.values()]
        .filter(({ firstMs, nodeCount }) => firstMs > -Infinity && nodeCount >= names.length)
        .map(({ firstMs, lastMs }) => lastMs - firstMs)
        .toSorted((one, other) => one - other),
  };
}

/**
 * The nodes that the scenario never kills or pauses. The other nodes are not measured, because they
 * cannot receive values while they are killed or paused.
 */
function steadyNodes(names: readonly string[], scenario: Scenario): readonly string[] {
  const disrupted = new Set(
    scenario.flatMap((step) =>
      step.action === "kill" || step.action === "pause" ? step.nodes : [],
    ),
  );
  return names.filter((name) => !disrupted.has(name));
}
