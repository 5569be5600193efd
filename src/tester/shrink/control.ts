/**
 * Adds control operations to a shrunk run. These are a few extra requests that have nothing to do
 * with the failure and that any correct node handles successfully.
 *
 * Maelstrom's checkers do not pass a run in which every cas or every read failed, or in which no
 * transaction depends on another, even if the node is correct. A shrunk run is often so small that
 * it meets one of these conditions. Without control operations, such a run would still fail after
 * the node's bug was fixed.
 */

import { type PacketContent } from "../run/network.ts";
import { type Plan } from "./plan.ts";
import { requestKeys, microOperations } from "./requests.ts";

/**
 * Appends the control operations that the plan needs, if any. They are scheduled for the moment
 * when the time limit is reached, which is too late for them to affect the failure.
 */
export function withControlOperations(plan: Plan): Plan {
  const { timeLimitSeconds, nodes } = plan.options;
  const node = plan.operations.at(-1)?.node ?? nodes[0] ?? "";
  const controls = controlRequests(plan).map((body) => {
    return { atMs: timeLimitSeconds * 1000, node, body, client: "control" };
  });
  return { ...plan, operations: [...plan.operations, ...controls] };
}

function controlRequests({ options: { workload }, operations }: Plan): readonly PacketContent[] {
  const bodies = operations.map(({ body }) => body);
  // Use a key that no other operation uses.
  const key = Math.max(-1, ...bodies.flatMap(requestKeys).map(Number).filter(Number.isInteger)) + 1;
  if (workload === "lin-kv") {
    const has = (type: string): boolean => bodies.some((body) => body["type"] === type);
    if (has("write") && !has("cas")) return [];
    return [
      { type: "write", key, value: 1 },
      { type: "cas", key, from: 1, to: 2 },
      { type: "read", key },
    ];
  }
  if (!workload.startsWith("txn-") || hasReadOfAnotherWrite(bodies)) return [];
  return [
    { type: "txn", txn: [[workload === "txn-list-append" ? "append" : "w", key, 1]] },
    { type: "txn", txn: [["r", key, null]] },
  ];
}

/**
 * True if one transaction reads a key that another transaction writes. Such a pair always creates a
 * dependency.
 */
function hasReadOfAnotherWrite(bodies: readonly PacketContent[]): boolean {
  const steps = bodies.flatMap((body, txn) =>
    microOperations(body).map(([f, key]) => ({ txn, f, key })),
  );
  const writes = steps.filter(({ f }) => f !== "r");
  return steps.some(
    ({ txn, f, key }) =>
      f === "r" && writes.some((write) => write.key === key && write.txn !== txn),
  );
}
