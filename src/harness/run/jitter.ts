/**
 * Simulates the scheduling delays of a real machine in virtual time. For each receiver, Maelstrom
 * runs one thread, called a "network thread" here. That thread sleeps until the next message is
 * due, and then delivers the message.
 */

import { makeRandoms } from "./random.ts";

/** Mean time by which a network thread oversleeps. */
const MEAN_OVERSLEEP_MS = 1;

/** Time from a message's arrival until the network thread reads the clock. */
const DEQUEUE_MS = 0.02;

/** Mean time to schedule a node and receive its reply. */
const MEAN_SCHEDULING_MS = 0.4;

/**
 * The CPU time to process one line of input. It is based on Maelstrom's throughput of about 70,000
 * messages per second.
 */
const LINE_MS = 0.015;

/**
 * The number of nodes that share a simulated core. It equals the size of the cluster on which the
 * two mean delays above were measured.
 */
const NODES_PER_CORE = 25;

/** The delays that a machine adds on top of the configured network latency. */
export interface Delays {
  /** Time for a receiver's network thread to dequeue a message and read the clock. */
  readonly dequeueMs: number;
  /** Time by which the receiver's network thread oversleeps when it waits for a message. */
  oversleepMs(receiver: string): number;
  /** Time from when a core schedules the node until the node reads its input. */
  schedulingMs(node: string): number;
  /** Time for which each line of input occupies the node's core. */
  readonly lineMs: number;
  readonly nodesPerCore: number;
}

/** An ideal machine, on which only network latency takes time. */
export const NO_DELAYS: Delays = {
  dequeueMs: 0,
  oversleepMs: () => 0,
  schedulingMs: () => 0,
  lineMs: 0,
  nodesPerCore: Infinity,
};

/**
 * Seeded delays that make a virtual run about as noisy as one with real processes. Each receiver
 * and each node has its own random stream.
 *
 * The constants come from `eddy test` journals of 25 processes on two cores (latency 100 ms, rate
 * 100). In those journals:
 *
 * - Messages arrived up to 1 ms before they were due, because sleeps are truncated to whole
 *   milliseconds. Messages could also be late: by 0.9 ms at p90, and by 5 ms at p99.
 * - On an idle machine, a node replied in 0.5 ms at p50.
 * - When 24 nodes received a message in the same millisecond, they replied one after another. A
 *   reply then took 5 ms at p50 and 10 ms at p90.
 *
 * In the model, nodes therefore share a core, and each time slice takes about 0.4 ms.
 */
export function makeJitter(seed: number, lineMs: number = LINE_MS): Delays {
  const randomFor = makeRandoms(seed);
  return {
    dequeueMs: DEQUEUE_MS,
    lineMs,
    nodesPerCore: NODES_PER_CORE,
    oversleepMs: (receiver) => randomFor(`timer ${receiver}`).exponential(MEAN_OVERSLEEP_MS),
    schedulingMs: (node) => randomFor(`turn ${node}`).exponential(MEAN_SCHEDULING_MS),
  };
}
