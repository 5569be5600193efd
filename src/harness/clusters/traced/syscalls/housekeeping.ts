/**
 * Housekeeping calls are system calls that the tracer intercepts but lets through at once, without
 * switching threads. The number of such calls that a program makes can depend on the real file
 * system. For example, a JVM cleans up the files that earlier JVMs left behind. A call that goes
 * through the scheduler can take virtual time and advance the random generator. Housekeeping calls
 * must do neither, or runs would not be deterministic.
 */

import { SYS } from "../arch/index.ts";
import { type Registers } from "../arch/registers.ts";
import { LOCK_NB } from "../linux/constants.ts";

/**
 * After this many housekeeping calls in a row, the thread is assumed to be polling. Its further
 * calls go through the scheduler like any others, so that virtual time can pass.
 */
export const MAX_HOUSEKEEPING_CALLS = 10_000;

export function isHousekeeping(registers: Registers): boolean {
  switch (registers.syscallNumber) {
    case SYS.close:
    case SYS.connect:
    case SYS.listen:
    case SYS.setsockopt:
      return true;
    case SYS.flock:
      return (registers.intArgument(1) & LOCK_NB) !== 0;
    case SYS.kill:
      // Signal 0 only checks that the process exists.
      return registers.intArgument(1) === 0;
    default:
      return false;
  }
}
