/**
 * The interface between a run and a workload: the operations to invoke and the requests they send.
 */

import { type Edn, type EdnEntry } from "../history/edn.ts";
import { type ReplySchema } from "./clients.ts";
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
   * The errors that complete the operation as `:fail`. Any other error leaves it indeterminate
   * (`:info`). A read has no side effects, so it can be recorded as failed even after a timeout.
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
}

/**
 * Options for the `kafka` and transaction workloads. These workloads use `keyCount` keys at a time,
 * and replace a key after `maxWritesPerKey` writes to it.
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
}

/** Generates the operations of one test on demand. */
export interface Generator {
  /** Returns the next operation for this worker. */
  next(caller: Caller, nowMs: number): Invocation;
  /** Called when one of this worker's operations completes as indeterminate. */
  onIndeterminate?(caller: Caller): void;
  /**
   * Generates the final operations, after the recovery period. Returns the worker's next operation,
   * or a time at which to call this method again, or undefined when the worker is done. If a
   * generator does not have this method, the test ends when the load ends.
   */
  final?(caller: Caller, nowMs: number): Invocation | number | undefined;
}

/** A generator that can also turn a scenario's scripted requests into operations. */
export interface ScriptableGenerator extends Generator {
  /**
   * Returns the operation that sends this request, like `RunnableWorkload.invocationFor`. Implement
   * this method for operations that depend on the caller's earlier operations, or that the final
   * phase must know about. If this method returns undefined, the workload's method is used.
   */
  invocationFor?(body: PacketContent, caller: Caller): Invocation | undefined;
}

export interface RunnableWorkload {
  /**
   * For set workloads: the request type (and `:f`) that adds a value, and the key of the request
   * body that holds the value.
   */
  readonly adds?: { readonly f: string; readonly key: string };
  /** Returns the operation that sends this request, or undefined if the workload has none. */
  invocationFor?(body: PacketContent): Invocation | undefined;
  /** For set workloads: the key of a read reply that holds the values. */
  readonly readKey?: string;
  /** Send every node a `topology` message before the load. */
  readonly hasTopology?: boolean;
  /** Assign each operation to a random free worker instead of round-robin. */
  readonly picksRandomWorker?: boolean;
  /** Keep a client after an indeterminate operation instead of opening a new one. */
  readonly reusesClients?: boolean;
  /** Overrides the default request timeout of 5 s. */
  timeoutMs?(latencyMs: number): number;
  makeGenerator(random: Random, options: OperationOptions): ScriptableGenerator;
}
