/**
 * Calls that the tracer intercepts, but that are not scheduling points. How often a program makes them
 * can depend on the real file system: a JVM, for example, cleans up after every earlier JVM. If they
 * cost virtual time or advanced the random generator, runs would not repeat.
 */

import { SYS } from "../arch/index.ts";
import { type Registers } from "../arch/registers.ts";
import { LOCK_NB } from "../linux/constants.ts";

/** Beyond this many in a row, the thread is polling and must let time pass. */
export const MAX_HOUSEKEEPING_CALLS = 10_000;

export function isHousekeeping(registers: Registers): boolean {
  switch (registers.syscallNumber) {
    case SYS.close:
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
