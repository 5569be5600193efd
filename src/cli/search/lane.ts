/** A lane runs trials for the pool on one kind of clock, real or virtual. */

import { type TestCommand } from "../test/settings.ts";
import { type LaneOptions, type Recording } from "./trial.ts";

export interface Lane {
  /** The number of runs that are worth submitting at once. */
  readonly concurrency: number;
  /** True if the command can start now without overloading the machine. */
  hasRoomFor(command: TestCommand): boolean;
  /** Reserves capacity synchronously. Resolves with undefined if aborted. */
  run(command: TestCommand, options: LaneOptions): Promise<Recording | undefined>;
  /** Call only after every run has ended. */
  close(): Promise<void>;
}
