import { availableParallelism, totalmem } from "node:os";
import { type Backend } from "../clusters/backend.ts";
import { type TestOptions } from "../workloads/test-options.ts";

/**
 * The maximum number of node processes in concurrent runs. The nodes are limited to half of the
 * machine's memory, at an estimated 50 MB each. The cap of 192 leaves enough file descriptors for
 * the nodes' pipes, even on a system with a low descriptor limit.
 */
export const MAX_NODES: number = Math.floor(
  Math.min(48 * availableParallelism(), 192, totalmem() / 2 / 50e6),
);

/**
 * The maximum number of node processes in one run. On a small machine it exceeds `MAX_NODES`, and
 * such a run executes alone.
 */
export const MAX_NODES_IN_RUN: number = Math.max(MAX_NODES, 100);

/**
 * A backend that runs several tests at once, and knows how many the machine can sustain. `run`
 * reserves capacity synchronously, so the next call of `hasRoomFor` takes that run into account.
 */
export interface PooledBackend extends Backend {
  /** Roughly how many runs can execute at once. */
  readonly capacity: number;
  /** True if the run can start now without overloading the machine. */
  hasRoomFor(options: TestOptions): boolean;
  /** Releases the backend's resources. Call it only after every run has ended. */
  close(): Promise<void>;
}
