/**
 * A workload defines the operations that clients invoke, the requests that clients send, and how
 * the history is checked. Each workload has a file in this directory and an entry in index.ts. The
 * larger checkers are in ../checkers.
 */

import { type Call } from "../history/calls.ts";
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
import { type Failure, type FailureContext } from "./failure.ts";
import { type Requests } from "./requests.ts";

export interface Workload extends RunnableWorkload {
  /**
   * The `:f` values that appear in this workload's histories. If omitted, any may appear, and none
   * has the meaning that it has in a built-in workload.
   */
  readonly operations?: readonly string[];
  /** Tests whether an operation's value is well formed. If omitted, every value is accepted. */
  accepts?(operation: Operation): boolean;
  /** True for an invocation that the client completes by itself. By default there is none. */
  sendsNoRequest?(invocation: Operation): boolean;
  /** True for a successful read that asked too little of the node to show that it works. */
  isTrivialRead?(call: Call): boolean;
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
   * True if no operation replaces the effect of an earlier one. Only then can a value that a node
   * overwrote in a key-value service be reported as the cause of a failure.
   */
  readonly accumulates?: boolean;
  /**
   * For counters. `f` is the type of the request that adds, `key` is the field that holds its
   * delta, and `readKey` is the field that holds the total in a read's reply.
   */
  readonly counts?: { readonly f: string; readonly key: string; readonly readKey: string };
  /** True if correct nodes may leave requests unanswered while they elect a leader. */
  readonly mayElectLeader?: boolean;
  /** True if an error about the data, such as a failed precondition, is an ordinary result. */
  readonly hasResultErrors?: boolean;
  /** True if the `keyCount` and `maxWritesPerKey` options apply. */
  readonly hasKeyPool?: boolean;
  /** True if the `maxTxnLength` and `consistencyModels` options apply. */
  readonly hasTransactions?: boolean;
  /**
   * The default number of workers per node. If this field is set, the concurrency must be a
   * multiple of `workersPerNode` times the node count.
   */
  readonly workersPerNode?: number;
  readonly requests: Requests;
  /** Checks a history. Throws a HistoryError if an operation is malformed. */
  check(input: WorkloadInput): WorkloadVerdict;
  /**
   * Classifies the bugs that a verdict proves, most informative first. It is called if the verdict
   * is invalid or has `values`, since a set can lack a value and still be valid.
   */
  failures(verdict: WorkloadVerdict, context: FailureContext): readonly Failure[];
  /** True if a correct but slow node could have caused this failure, which `failures` returned. */
  isDueToSlowness?(failure: Failure, calls: readonly Call[]): boolean;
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
