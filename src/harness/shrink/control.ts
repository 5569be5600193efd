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
import { getWorkload } from "../workloads/index.ts";
import { type Plan } from "./plan.ts";
import { requestKeys } from "./requests.ts";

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
  const keys = bodies.flatMap((body) => requestKeys(workload, body));
  const key = Math.max(-1, ...keys.map(Number).filter(Number.isInteger)) + 1;
  return getWorkload(workload).requests.samples?.controls?.(bodies, key) ?? [];
}
