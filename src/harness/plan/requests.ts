/** Builds and inspects request bodies, using only what their workload declares. */

import { toJson } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type PacketContent } from "../run/network.ts";
import { Random } from "../run/random.ts";
import { getWorkload, type WorkloadName } from "../workloads/index.ts";
import { type Role } from "../workloads/requests.ts";
import { type TestOptions } from "../workloads/test-options.ts";

/** Converts an invocation into the body of an `ask` step that repeats it. */
export function toRequest(
  workload: WorkloadName,
  { f, value, extraEntries }: Pick<Operation, "f" | "value" | "extraEntries">,
): PacketContent {
  return getWorkload(workload).requests.toBody(f, toJson(value), extraEntries);
}

/** `type` is a request's type or an operation's `:f`. */
export function roleOf(workload: WorkloadName, type: unknown): Role | undefined {
  return typeof type === "string" ? getWorkload(workload).requests.roles?.[type] : undefined;
}

/** Returns the keys that a request uses, as JSON text. */
export function requestKeys(workload: WorkloadName, body: PacketContent): readonly string[] {
  const keys = getWorkload(workload).requests.keys?.of(body) ?? [];
  return keys.map((key) => JSON.stringify(key));
}

/**
 * Removes the parts of a request that use keys other than `keys`. Returns undefined if nothing is
 * left. A request that uses no keys is returned unchanged.
 */
export function restrictToKeys(
  workload: WorkloadName,
  body: PacketContent,
  keys: ReadonlySet<string>,
): PacketContent | undefined {
  const named = requestKeys(workload, body);
  if (named.length === 0) return body;
  if (!named.some((key) => keys.has(key))) return undefined;
  const isKept = (key: unknown): boolean => keys.has(JSON.stringify(key));
  return getWorkload(workload).requests.keys?.restrict?.(body, isKept) ?? body;
}

/** Returns the value that a request adds to a set, or undefined for any other request. */
export function addedValue(workload: WorkloadName, body: PacketContent): unknown {
  const { adds } = getWorkload(workload);
  return adds !== undefined && body["type"] === adds.f ? body[adds.key] : undefined;
}

/** True if the workload's requests can depend on replies. A script then marks them `isGenerated`. */
export function dependsOnReplies(options: TestOptions): boolean {
  const random = new Random(0, "operations");
  return getWorkload(options.workload).makeGenerator(random, options).nextRequest !== undefined;
}

/** Returns a warning for each field that the operations of the scenario ignore. */
export function scenarioWarnings(options: TestOptions): readonly string[] {
  const workload = getWorkload(options.workload);
  const { ignoredFields } = workload.requests;
  if (ignoredFields === undefined) return [];
  const generator = workload.makeGenerator(new Random(0, "operations"), options);
  const fields = options.scenario.flatMap((step) => {
    if (step.action !== "ask") return [];
    const { node, client, body } = step;
    const isOperation =
      workload.invocationFor?.(body) !== undefined ||
      ((client !== undefined || options.rate === 0) &&
        generator.invocationFor?.(body, { index: 0, process: 0, node }) !== undefined);
    // Any other request is sent as it was written.
    return isOperation ? ignoredFields(body) : [];
  });
  return [...new Set(fields)].map((field) => `ignoring ${field}`);
}

export interface GeneratedRequest {
  readonly body: PacketContent;
  readonly isRead: boolean;
}

/** Uses the workload's own generator, so that a node gets only requests that Maelstrom could send. */
export function makeRequestSource(random: Random, options: TestOptions): () => GeneratedRequest {
  const { workload, nodes, concurrency } = options;
  const generator = getWorkload(workload).makeGenerator(random, options);
  return () => {
    for (;;) {
      // A generator may use the client's index to choose between reading and writing. Pass
      // the generator a random index, so that every client in the run can both read and write.
      const index = random.below(concurrency);
      const caller = { index, process: 0, node: nodes[index % nodes.length] ?? "" };
      const invocation = generator.next(caller, 0);
      const role = roleOf(workload, invocation.f);
      if (role === "local") continue;
      return { body: toRequest(workload, invocation), isRead: role === "read" || role === "poll" };
    }
  };
}
