/**
 * The input and the result of a workload's checker. As in Jepsen, a run is called valid if it
 * passes the checks, and invalid if it fails them.
 */

import { type Edn, type EdnMap } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type NetCounts } from "../run/network.ts";
import { type StaleRead } from "../run/services.ts";
import { type Call } from "../history/calls.ts";
import { type ExtraResults } from "./sets/extras.ts";
import { type SetFullVerdict } from "./sets/set-full.ts";
import { type Validity } from "./validity.ts";

/** Facts about a run that its history does not record. */
export interface RunContext {
  /** Node names in test order. If omitted, each worker is treated as a separate node. */
  readonly nodes?: readonly string[] | undefined;
  /** The number of workers. It is inferred from the history if omitted. */
  readonly concurrency?: number | undefined;
  /** Message counts. If omitted, the results have no `:net` section. */
  readonly net?: NetCounts | undefined;
  /**
   * Whether values must survive when a node is killed. If false, a lost value does not make the run
   * invalid, provided that all the nodes that held the value were killed. This field is undefined
   * for a run recorded by Maelstrom itself, and then every loss makes the run invalid.
   */
  readonly isDurable?: boolean | undefined;
  /** The models that transactions must satisfy. Defaults to strict serializability. */
  readonly consistencyModels?: readonly string[] | undefined;
  /** The reads that nodes sent to a service, such as seq-kv, and that returned stale state. */
  readonly staleReads?: readonly StaleRead[] | undefined;
  /**
   * True if the run is one of many. A checker then gives up early rather than hold them up, and does
   * not search for the rest of a proof.
   */
  readonly isQuick?: boolean | undefined;
}

export interface WorkloadInput extends RunContext {
  /** The client operations, each as an invocation paired with its completion. */
  readonly calls: readonly Call[];
  /** The full history, including nemesis operations. */
  readonly history: readonly Operation[];
}

/** One explanation of why a run is invalid. */
export interface Reason {
  readonly text: string;
  /** For Kafka and transactions: the type of the anomaly, such as "lost-write" or "G1c". */
  readonly anomalyType?: string | undefined;
  /** The operations that prove the reason. */
  readonly calls?: readonly Call[] | undefined;
  /** Those of `calls` whose results are wrong. Defaults to all of them. */
  readonly atFault?: readonly Call[] | undefined;
  /** A dependency cycle to draw below the text. */
  readonly cycle?: Cycle | undefined;
}

export interface AnomalyExample extends Reason {
  readonly anomalyType: string;
}

export interface WorkloadVerdict {
  readonly validity: Validity;
  /** Maelstrom's verdict on the same history. Absent if that verdict cannot differ from eddy's. */
  readonly maelstromValidity?: Validity;
  /** The reason why Maelstrom's checker would crash on this history, if it would. */
  readonly maelstromCrash?: string | undefined;
  /** The name of the consistency model that was assumed. Undefined if the run specified a model. */
  readonly assumedModel?: string | undefined;
  /** The headline of a valid run: "no values lost (87 broadcast)". */
  readonly validText: string;
  /** The headline of an invalid run, if one observation sums up its reasons. */
  readonly invalidText?: string | undefined;
  /** Why the run is invalid, root cause first. */
  readonly reasons: readonly Reason[];
  /**
   * For Kafka and transactions: an example of each type of anomaly that proves a bug, most
   * informative first. `reasons` may omit a type that another one explains.
   */
  readonly examples?: readonly AnomalyExample[];
  /** Replies that prove a bug, but that Maelstrom's rules overlook. They do not affect `validity`. */
  readonly overlooked?: readonly AnomalyExample[];
  /** Observations that weaken the verdict without making the run invalid. */
  readonly caveats?: readonly string[];
  /** The explanation to show if the verdict is unknown. */
  readonly unknownText?: string | undefined;
  /** True if the checker gave up on some of the history. */
  readonly isOutOfBudget?: boolean | undefined;
  /** The explanation to show if the run fails a check that Maelstrom does not have. */
  readonly stricterText?: string;
  /** Per-value results. Only set workloads (broadcast, g-set) have them. */
  readonly values?: ValuesVerdict;
  /** Returns the map under `:workload` in results.edn. */
  toEdn(): EdnMap;
}

/** A dependency cycle: each transaction precedes the next, and the last precedes the first. */
export type Cycle = readonly {
  readonly process: number;
  /**
   * `from` and `to` are the positions of this transaction's invocation and completion in a list
   * that holds all the cycle's invocations and completions, sorted by time.
   */
  readonly from: number;
  readonly to: number;
  /** The label of the edge to the next transaction: `rw key 2: 1`. */
  readonly reason: string;
}[];

/** An anomaly in a transaction or log history. `type` is its name in Elle or Jepsen. */
export interface Anomaly extends Pick<Reason, "atFault"> {
  readonly type: string;
  /** Returns the anomaly's entry in results.edn. */
  readonly toEdn: () => Edn;
  /** Returns an explanation for people: a one-line summary, optionally followed by details. */
  readonly describe: () => string;
  /** The operations that prove the anomaly. */
  readonly calls: readonly Call[];
}

/** The type of anomaly in which a read returns a value that no client had written. */
export const GARBAGE_READ = "garbage-read";

/** The type of anomaly in which a read contradicts its own transaction's earlier write. */
export const OWN_WRITE = "own-write";

/** The type of anomaly in which a reply does not repeat the requested micro-operations. */
export const MISMATCHED_REPLY = "mismatched-reply";

/** Reported if the dependency graph has no edges, in which case the cycle search proves nothing. */
export const EMPTY_GRAPH: Anomaly = {
  type: "empty-transaction-graph",
  toEdn: () => true,
  calls: [],
  describe: () => "no operation depends on another, so there is nothing to check",
};

/** The combined results of Jepsen's set-full checker and eddy's extra checks. */
export interface ValuesVerdict extends SetFullVerdict, ExtraResults {}
