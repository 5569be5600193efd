import { type Backend } from "../clusters/backend.ts";
import { type TestOptions } from "../workloads/test-options.ts";

/**
 * A backend that runs several tests at once, and knows how many the machine can sustain. `run`
 * reserves capacity synchronously, so the next call of `hasRoomFor` takes that run into account.
 */
export interface PooledBackend extends Backend {
  /** Roughly how many runs can execute at once. */
  readonly concurrency: number;
  /** True if the run can start now without overloading the machine. */
  hasRoomFor(options: TestOptions): boolean;
  /** Releases the backend's resources. Call it only after every run has ended. */
  close(): Promise<void>;
}
