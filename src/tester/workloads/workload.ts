/**
 * A workload defines the operations that clients invoke, the requests that they send, and how the
 * history is checked. Each workload has a file in this directory and an entry in index.ts. The
 * larger checkers are in ../checkers.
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
  /** The `:f` values that appear in this workload's histories. */
  readonly operations: readonly string[];
  /** Tests whether an operation's value is well formed. If omitted, every value is accepted. */
  accepts?(operation: Operation): boolean;
  /**
   * The file in src/examples that implements a correct node for this workload. It is omitted if
   * eddy's built-in node serves the workload.
   */
  readonly example?: string;
  /**
   * The short scenario that `eddy play` starts with when it runs a user's own node. The word LAST
   * in it is replaced by the name of the last node.
   */
  readonly initialScenario?: string;
  /** True if nodes can pass the test without communicating with each other. */
  readonly isLocal?: boolean;
  /**
   * True if clients write without reading first. Nodes are then expected to overwrite values in a
   * key-value service, so such overwrites are not reported as a possible cause of a failure.
   */
  readonly hasBlindWrites?: boolean;
  /**
   * The default number of workers per node. If this field is set, the concurrency must be a
   * multiple of `workersPerNode` times the node count.
   */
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
 * Builds an operation that sends a single request of type `f`. Its completion has the value
 * `toValue(reply)`. By default that is the reply's payload field or, if no payload is expected, the
 * value of the invocation.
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
