/**
 * A workload for an observed-remove set, in which a remove cancels only the adds that its node has
 * seen. Such a set is not linearizable, so the workload has a `check` instead of a model. or-set.ts
 * is a node that serves it:
 *
 *     eddy fuzz -w or-set-workload.ts --bin or-set.ts
 */

import { type ClientOperation, defineWorkload, type WorkloadDefinition } from "eddy/testing";

const ELEMENTS = [0, 1, 2, 3, 4];

const workload: WorkloadDefinition = defineWorkload({
  name: "or-set",
  generate: ({ random }) => ({
    type: random() < 0.6 ? "add" : "remove",
    element: Math.floor(random() * ELEMENTS.length),
  }),
  final: { type: "read" },
  check(operations) {
    const reads = operations.filter(({ isFinal, outcome }) => isFinal && outcome === "ok");
    const odd = reads.find((read) =>
      elementsOf(read).some((item) => !ELEMENTS.includes(Number(item))),
    );
    if (odd) return { message: "a read returned an element that nobody added", operations: [odd] };
    for (const element of ELEMENTS) {
      const updates = operations.filter(
        ({ request, outcome }) =>
          request.type !== "read" && request.element === element && outcome !== "failed",
      );
      const adds = updates.filter(({ request }) => request.type === "add");
      const removes = updates.filter(({ request }) => request.type === "remove");
      const has = reads.find((read) => contains(read, element));
      const lacks = reads.find((read) => !contains(read, element));
      if (has && lacks) {
        return { message: `the nodes disagree about ${element}`, operations: [has, lacks] };
      }
      // No remove can have seen an add that started after the remove ended.
      const kept = adds.find(
        (add) => add.outcome === "ok" && removes.every(({ end }) => end < add.start),
      );
      if (kept && lacks) return { message: `${element} was lost`, operations: [kept, lacks] };
      if (has && adds.every((add) => removes.some((remove) => hasSeen(remove, add)))) {
        return { message: `${element} should be absent`, operations: [...removes.slice(-1), has] };
      }
    }
    return undefined;
  },
});

function elementsOf({ reply }: ClientOperation): readonly unknown[] {
  const value = reply?.["value"];
  return Array.isArray(value) ? value : [];
}

function contains(read: ClientOperation, element: number): boolean {
  return elementsOf(read).includes(element);
}

/** A node has certainly seen the adds that it acknowledged itself. */
function hasSeen(remove: ClientOperation, add: ClientOperation): boolean {
  return remove.outcome === "ok" && remove.node === add.node && add.end < remove.start;
}

export default workload;
