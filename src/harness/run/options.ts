/** The options of a run: Maelstrom's, plus eddy's own. */

import { type FaultOptions } from "./faults/kinds.ts";
import { type NetworkOptions } from "./network.ts";
import { type OperationOptions } from "./runnable-workload.ts";

export const TOPOLOGIES = ["grid", "line", "total", "tree", "tree2", "tree3", "tree4"] as const;
export type TopologyName = (typeof TOPOLOGIES)[number];

export type Latency = Pick<NetworkOptions, "latencyMs" | "latencyDistribution">;

/** From `atMs` after the start of the load, the network has this latency. */
export interface Calm extends Latency {
  readonly atMs: number;
  /** The run ends with up to this much time without faults or requests, to wait for late replies. */
  readonly overtimeSeconds?: number | undefined;
  /** If true, a scenario's request is not sent if it is still waiting for its client at `atMs`. */
  readonly dropsQueued?: boolean;
}

export interface RunOptions extends OperationOptions, NetworkOptions, FaultOptions {
  /** Duration of the load, measured from the first operation. */
  readonly timeLimitSeconds: number;
  /** The recovery period between the final heal and the final reads. */
  readonly recoverySeconds: number;
  /** Time allowed for a node to reply to `init`. */
  readonly initTimeoutSeconds: number;
  /**
   * The target number of operations per second across the cluster. A rate of 0 disables the load.
   */
  readonly rate: number;
  /**
   * The number of workers. Worker i sends its requests, one at a time, to node i modulo the number
   * of nodes.
   */
  readonly concurrency: number;
  readonly topology: TopologyName;
  /**
   * Decides what happens when a node violates the protocol. If true, the harness does as Maelstrom
   * does: it ignores the node's further output and continues the run. If false, the run stops.
   */
  readonly isFaithful: boolean;
  /** In virtual time, simulate the scheduling delays of a real machine. */
  readonly hasJitter: boolean;
  /**
   * Internal, and no option sets it. Marks a run that waits to see whether silent nodes recover,
   * which therefore goes on however many requests time out.
   */
  readonly calm?: Calm;
}
