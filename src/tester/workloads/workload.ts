/**
 * A workload defines the operations that clients invoke, the requests those send, and how the history is
 * checked. Each has a file here, an entry in index.ts and, if it needs one, a checker in ../checkers.
 */

import { fromJson, type Edn } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type ReplySchema } from "../run/clients.ts";
import { type PacketContent } from "../run/network.ts";
import {
  type SendRequest,
  type Caller,
  type Invocation,
  type RunnableWorkload,
} from "../run/runnable-workload.ts";
import { type WorkloadInput, type WorkloadVerdict } from "../checkers/checker.ts";

export interface Workload extends RunnableWorkload {
  /** The `:f` values that appear in its histories. */
  readonly operations: readonly string[];
  /** True if the operation's value is well formed for this workload. By default any value is. */
  accepts?(operation: Operation): boolean;
  /** A passing node in src/examples. Omitted if eddy's own node serves the workload. */
  readonly example?: string;
  /**
   * The short scenario that `eddy play` starts with for a user's own node. LAST is a placeholder for the
   * last node.
   */
  readonly initialScenario?: string;
  /** True if nodes can pass without communicating with each other. */
  readonly isLocal?: boolean;
  /** True if clients issue unconditional writes, so an overwrite at a service does not suggest a bug. */
  readonly hasBlindWrites?: boolean;
  /** The default concurrency per node. The total must be a multiple of this times the node count. */
  readonly workersPerNode?: number;
  /** Checks a history. Throws a HistoryError if an operation is malformed. */
  check(input: WorkloadInput): WorkloadVerdict;
}

interface RequestOptions extends Pick<Invocation, "f" | "value" | "failsOn"> {
  readonly fields?: PacketContent;
  readonly expects?: ReplySchema;
  readonly toValue?: (reply: PacketContent) => Edn;
}

/**
 * Builds an operation that sends a single request of type `f`. It completes with `toValue(reply)`, which
 * defaults to the reply's payload field, or to the invocation's value if the reply has no payload.
 */
export function request({
  f,
  value,
  failsOn,
  fields,
  expects,
  toValue = (reply) => (expects?.payload ? fromJson(reply[expects.payload]) : value),
}: RequestOptions): Invocation {
  const perform = async (sendRequest: SendRequest): Promise<Edn> =>
    toValue(await sendRequest({ type: f, ...fields }, expects));
  return { f, value, failsOn, perform };
}

/** Returns a final-phase generator that gives each worker this operation exactly once. */
export function oncePerWorker(invocation: Invocation): (caller: Caller) => Invocation | undefined {
  const done = new Set<number>();
  return ({ index }) => {
    if (done.has(index)) return undefined;
    done.add(index);
    return invocation;
  };
}
