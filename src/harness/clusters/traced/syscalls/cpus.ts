/**
 * Hides the tracer's pin to one core (see linux/affinity.ts), which the node inherits. Runtimes size
 * their thread pools from the affinity mask, and a pool with a single worker deadlocks as soon as
 * one task blocks on stdin.
 */

import { EINVAL, WORD_BYTES } from "../linux/constants.ts";
import { type Handlers } from "./handler.ts";

/** The same on every machine, so that the machine does not affect the run. */
const CPU_COUNT = 2;

export const CPU_HANDLERS: Handlers = {
  sched_getaffinity({ registers, process }) {
    const byteCount = registers.intArgument(1);
    if (byteCount === 0 || byteCount % WORD_BYTES !== 0) return -EINVAL;
    process.memory.writeWord(registers.argument(2), 2 ** CPU_COUNT - 1);
    return WORD_BYTES;
  },

  // The kernel could refuse the reported CPUs, because they need not exist.
  sched_setaffinity: () => 0,
};
