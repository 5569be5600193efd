/** What the checker of a workload is given, and what it says of the history. */

import { type Edn, type EdnMap } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type NetCounts } from "../run/network.ts";
import { type StaleRead } from "../run/services.ts";
import { type Call } from "../history/calls.ts";
import { type Extras } from "./sets/extras.ts";
import { type SetFullVerdict } from "./sets/set-full.ts";
import { type Validity } from "./validity.ts";

/** What a history doesn't say. */
export interface Circumstances {
  /** Names in the order of the test; without them each worker counts as a node of its own. */
  readonly nodes?: readonly string[] | undefined;
  /** Inferred from the history where it is not given. */
  readonly concurrency?: number | undefined;
  /** Counts of messages, without which results have no `:net`. */
  readonly net?: NetCounts | undefined;
  /**
   * Whether the nodes promised to lose nothing with a node; if not, such a loss is excused.
   * Undefined for a run of a real Maelstrom: there every loss counts.
   */
  readonly isDurable?: boolean | undefined;
  /** The models that transactions must satisfy: strict serializability by default. */
  readonly consistencyModels?: readonly string[] | undefined;
  /** Reads of nodes from a service that was answered from an older state. */
  readonly staleReads?: readonly StaleRead[] | undefined;
}

export interface WorkloadInput extends Circumstances {
  readonly calls: readonly Call[];
  /** With what the nemesis did. */
  readonly history: readonly Operation[];
}

export interface Reason {
  readonly text: string;
  /** The operations that it names, which a page shows. */
  readonly calls?: readonly Call[] | undefined;
  /** The cycle that is drawn below it. */
  readonly cycle?: Cycle | undefined;
}

export interface WorkloadVerdict {
  readonly validity: Validity;
  /** What Maelstrom would say, where that differs. */
  readonly maelstromValidity?: Validity;
  /** Why Maelstrom has no verdict, if its checker breaks. */
  readonly breaks?: string | undefined;
  /** By what it was judged, if nothing says what the test asked for: "strong-serializable". */
  readonly assumed?: string | undefined;
  /** What a valid run has shown: "none of 87 values was lost". */
  readonly proof: string;
  /** Why the run is invalid, the cause first. */
  readonly reasons: readonly Reason[];
  /** What puts the verdict in doubt without making the run invalid. */
  readonly doubts?: readonly string[];
  /** Why the verdict is unknown, if it is. */
  readonly unknown?: string | undefined;
  /** Why it matters what Maelstrom does not look for. */
  readonly stricter?: string;
  /** Figures that only this workload has, each with its name. */
  readonly rows?: readonly (readonly [name: string, text: string])[];
  /** Only of a workload whose clients add values to a set. */
  readonly values?: ValuesVerdict;
  /** `:workload` in results.edn. */
  toEdn(): EdnMap;
}

/** Transactions of which each comes before the next, and the last before the first. */
export type Cycle = readonly {
  readonly process: number;
  /** When it began and ended, as indices among all these moments. */
  readonly from: number;
  readonly to: number;
  /** Why it comes before the next: `rw key 2: 1`. */
  readonly reason: string;
}[];

/** What is wrong in a history of transactions or logs, by the names of Elle and Jepsen. */
export interface Anomaly {
  readonly type: string;
  /** As results.edn has it. */
  readonly toEdn: () => Edn;
  /** For people; the first line is a sentence. */
  readonly tell: () => string;
  /** The operations that it tells of. */
  readonly calls?: readonly Call[];
}

export const NOTHING_TO_JUDGE: Anomaly = {
  type: "empty-transaction-graph",
  toEdn: () => true,
  tell: () => "no operation depends on another, so there is nothing to check",
};

/** What became of the values of a set, by Maelstrom's checker and by our own. */
export interface ValuesVerdict extends SetFullVerdict, Extras {}
