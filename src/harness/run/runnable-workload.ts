/**
 * The interface between a run and a workload. The workload decides which operations to invoke, and
 * which requests each operation sends. The run hands the operations to workers. Each worker acts as
 * a client of one node, and performs one operation at a time.
 */

import { type Call } from "../history/calls.ts";
import { type Edn, type EdnEntry } from "../history/edn.ts";
import { type ReplySchema } from "./clients.ts";
import { type Scenario } from "./faults/scenario.ts";
import { type PacketContent } from "./network.ts";
import { type Random } from "./random.ts";

/**
 * Sends a request to the worker's node. Rejects with a `RequestError` unless a valid reply arrives.
 */
export type SendRequest = (body: PacketContent, schema?: ReplySchema) => Promise<PacketContent>;

/** A client operation. It usually sends one request; in `kafka` it may send two. */
export interface Invocation {
  /** The operation's `:f` in the history. */
  readonly f: string;
  readonly value: Edn;
  /** Additional fields for the operation's history entries. */
  readonly extraEntries?: readonly EdnEntry[];
  /**
   * The errors that complete the operation as `:fail`. Any other error leaves the operation
   * indeterminate (`:info`). A read has no side effects, so it can be recorded as failed even after
   * a timeout.
   */
  readonly failsOn: "errors and timeouts" | "definite errors" | "nothing";
  /** Resolves to the value of the completed operation, or rejects with the error from `send`. */
  perform(send: SendRequest): Promise<Edn>;
}

/** The worker that invokes an operation. */
export interface Caller {
  /** Zero-based worker index. */
  readonly index: number;
  readonly node: string;
  /** The worker's `:process` in the history. It changes after each indeterminate operation. */
  readonly process: number;
  /** The worker's latest completed operation, under any process number. */
  readonly previous?: Call | undefined;
}

/**
 * Options for the `kafka` and transaction workloads. These workloads use `keyCount` keys at a time,
 * and replace a key with a new one once it has been written `maxWritesPerKey` times.
 */
export interface KeyOptions {
  readonly keyCount: number;
  readonly maxWritesPerKey: number;
}

/** The test options that affect which operations are generated. */
export interface OperationOptions extends KeyOptions {
  readonly nodes: readonly string[];
  readonly concurrency: number;
  /** Maximum number of reads and writes per transaction. */
  readonly maxTxnLength: number;
  readonly scenario: Scenario;
}

/** Generates the operations of one test on demand. */
export interface Generator {
  /** Returns the next operation for this worker. */
  next(caller: Caller, nowMs: number): Invocation;
  /** Called when one of this worker's operations completes as indeterminate. */
  onIndeterminate?(caller: Caller): void;
  /**
   * Generates the final operations, which run after the main load and the recovery period. Returns
   * the worker's next operation, or a time at which to call this method again, or undefined when
   * the worker is done. If a generator does not have this method, the test ends with the main load.
   */
  final?(caller: Caller, nowMs: number): Invocation | number | undefined;
}

/** A generator that can also turn a scenario's scripted requests into operations. */
export interface ScriptableGenerator extends Generator {
  /**
   * Returns the operation that sends this request, like `RunnableWorkload.invocationFor`. Implement
   * this method if an operation depends on the caller's earlier operations, or if `final` must know
   * about the operation. If this method returns undefined, `RunnableWorkload.invocationFor` is used
   * instead.
   */
  invocationFor?(body: PacketContent, caller: Caller): Invocation | undefined;
  /**
   * Returns the request for a step that has `isGenerated`. Implement this method if requests can
   * depend on replies, and so cannot be scripted in advance.
   */
  nextRequest?(caller: Omit<Caller, "process">): PacketContent;
}

export interface RunnableWorkload {
  /**
   * For workloads that add values to a set, such as broadcast. `f` is the type of the request that
   * adds a value, and also that operation's `:f`. `key` names the body field that holds the value.
   */
  readonly adds?: { readonly f: string; readonly key: string };
  /** Returns the operation that sends this request, or undefined if there is no such operation. */
  invocationFor?(body: PacketContent): Invocation | undefined;
  /** For workloads that add values to a set: the field that holds the values in a read's reply. */
  readonly readKey?: string;
  /** If true, every node is sent a `topology` message before the first operation. */
  readonly hasTopology?: boolean;
  /** If true, operations are assigned to random free workers instead of round-robin. */
  readonly picksRandomWorker?: boolean;
  /**
   * If true, a worker keeps its client after an indeterminate operation, and a scenario's clients
   * all stay connected. Otherwise the worker opens a new client.
   */
  readonly reusesClients?: boolean;
  /** Returns the request timeout for the given network latency. The default timeout is 5 s. */
  timeoutMs?(latencyMs: number): number;
  makeGenerator(random: Random, options: OperationOptions): ScriptableGenerator;
}
