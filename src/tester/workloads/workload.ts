/**
 * A workload defines the operations that clients invoke, the requests that clients send, and how
 * the history is checked. Each workload has a file in this directory and an entry in index.ts. The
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
   * The file in src/examples that implements a correct node for this workload. This field is
   * omitted if eddy's built-in node serves the workload.
   */
  readonly example?: string;
  /**
   * The short scenario that `eddy play` starts with when it runs a user's own node. The word LAST
   * in the scenario is replaced by the name of the last node.
   */
  readonly initialScenario?: string;
  /** True if nodes can pass the test without communicating with each other. */
  readonly isLocal?: boolean;
  /**
   * True if clients write without reading first. If a test fails, eddy normally reports values that
   * nodes overwrote in a key-value service as a possible cause. With blind writes, such overwrites
   * are expected, so eddy does not report them.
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
  /** The fields of the request's body, other than `type`. */
  readonly fields?: PacketContent;
  /** The required shape of the reply. `payload` names the field that holds the result. */
  readonly expects?: ReplySchema;
  readonly toValue?: (reply: PacketContent) => Edn;
}

/**
 * Builds an operation that sends a single request of type `f`. The operation completes with the
 * value `toValue(reply)`. By default, that value comes from the reply's payload field. If no
 * payload is expected, the default is the value of the invocation.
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

/**
 * Returns a generator of final operations, which run after the main load and the recovery period.
 * The generator gives `invocation` to each worker exactly once.
 */
export function oncePerWorker(invocation: Invocation): (caller: Caller) => Invocation | undefined {
  const done = new Set<number>();
  return ({ index }) => {
    if (done.has(index)) return undefined;
    done.add(index);
    return invocation;
  };
}
