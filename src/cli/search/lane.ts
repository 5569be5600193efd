/**
 * A pool (see pool.ts) runs many tests in parallel. A lane is the part of a pool that runs tests on
 * one kind of clock, real or virtual. The lane also decides how many tests the machine can run at
 * once.
 */

import { type TestCommand } from "../test/settings.ts";
import { type LaneOptions, type Recording } from "./trial.ts";

export interface Lane {
  /** Roughly how many runs the lane can execute at once. */
  readonly concurrency: number;
  /** True if the command can start now without overloading the machine. */
  hasRoomFor(command: TestCommand): boolean;
  /**
   * Runs a test and records it. Resolves with undefined if the run is aborted. Capacity is reserved
   * synchronously, so the next call of `hasRoomFor` takes this run into account.
   */
  run(command: TestCommand, options: LaneOptions): Promise<Recording | undefined>;
  /** Releases the lane's resources. Call it only after every run has ended. */
  close(): Promise<void>;
}

/** Thrown if a node cannot run in virtual time. It does not indicate a bug in the node. */
export class VirtualTimeFailure extends Error {
  override readonly name = "VirtualTimeFailure";
  /** The cause, as a clause that can be embedded in another message. */
  readonly reason: string;

  constructor(reason: string, message = `virtual time cannot run this node: ${reason}`) {
    super(message);
    this.reason = reason;
  }
}
