/** Decides when a thread that has not reached its next stop never will. */

import { syscallName } from "./arch/index.ts";
import { TracerLimit } from "./limit.ts";
import { HEARTBEAT_MS } from "./linux/heartbeat.ts";
import { readBlockingSyscall, type ThreadState } from "./linux/procfs.ts";

/** Measured in the thread's CPU time, so a busy machine cannot trigger it. */
const MAX_SPIN_MS = 4000;

/** Counted in heartbeats, so suspending eddy cannot trigger it. */
const MAX_BLOCKED_MS = 3000;

/** Watches one thread from the first heartbeat that interrupts the wait for it. */
export class Watchdog {
  readonly #tid: number;
  #startCpuMs: number | undefined;
  #blockedMs = 0;

  constructor(tid: number) {
    this.#tid = tid;
  }

  /** Call on every heartbeat. Throws a TracerLimit once the thread counts as stuck. */
  check({ cpuMs }: ThreadState, isBlocked: boolean): void {
    this.#startCpuMs ??= cpuMs;
    if (cpuMs - this.#startCpuMs >= MAX_SPIN_MS) {
      throw new TracerLimit(
        `has a thread that ran for ${MAX_SPIN_MS / 1000} s without sleeping or waiting for input, as a busy loop does`,
      );
    }
    if (isBlocked) this.#blockedMs += HEARTBEAT_MS;
    if (this.#blockedMs >= MAX_BLOCKED_MS) {
      const number = readBlockingSyscall(this.#tid);
      const call = number === undefined ? "a system call" : `system call ${syscallName(number)}`;
      throw new TracerLimit(`is blocked in ${call}, which is not supported`);
    }
  }
}
