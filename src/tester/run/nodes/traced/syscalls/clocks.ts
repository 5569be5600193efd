/** System calls that read a clock or sleep. */

import { EINTR } from "../linux/constants.ts";
import { MIN_STEP_NS, type NodeClock, REALTIME_ORIGIN_SECONDS } from "../node-clock.ts";
import { type Thread, type Wait } from "../tracee.ts";
import { type Handlers } from "./handler.ts";
import {
  clockOrigin,
  readTime,
  TIMER_ABSTIME,
  TIMESPEC,
  TIMEVAL,
  writeTime,
} from "./time-structs.ts";

export const CLOCK_HANDLERS: Handlers = {
  clock_gettime(thread, { clock }) {
    const { registers, process } = thread;
    const origin = clockOrigin(registers.intArgument(0));
    // A clock cell is a word in the process's own memory, where the tracer stores the time (see
    // vdso.ts). If the process has a clock cell, most clock reads use the cell. The process then
    // makes this system call only after many reads in a row, which suggests a busy-wait.
    if (process.hasClockCell) clock.advanceBy(thread.busyWait.nextPollDelayNs());
    writeTime(process.memory, registers.argument(1), TIMESPEC, readTrappedClock(clock), origin);
    return 0;
  },

  gettimeofday(thread, { clock }) {
    const { registers, process } = thread;
    const nowNs = readTrappedClock(clock);
    writeTime(process.memory, registers.argument(0), TIMEVAL, nowNs, REALTIME_ORIGIN_SECONDS);
    return 0;
  },

  time(thread, { clock }) {
    const seconds = REALTIME_ORIGIN_SECONDS + Math.floor(readTrappedClock(clock) / 1e9);
    const address = thread.registers.argument(0);
    if (address !== 0) thread.process.memory.writeWord(address, seconds);
    return seconds;
  },

  nanosleep(thread, { clock }) {
    const { registers } = thread;
    return sleepFor(thread, clock, registers.argument(0), registers.argument(1));
  },

  clock_nanosleep(thread, { clock }) {
    const { registers, process } = thread;
    if ((registers.intArgument(1) & TIMER_ABSTIME) === 0) {
      return sleepFor(thread, clock, registers.argument(2), registers.argument(3));
    }
    const origin = clockOrigin(registers.intArgument(0));
    const deadlineNs = readTime(process.memory, registers.argument(2), TIMESPEC, origin);
    return { deadlineNs: atLeastOneStep(thread, clock, deadlineNs), onSignal: () => -EINTR };
  },

  sched_yield: (thread, { clock }) => ({
    deadlineNs: atLeastOneStep(thread, clock, clock.nowNs),
    onSignal: () => 0,
  }),
};

/**
 * Serves a clock read that has trapped into the tracer: advances the clock by the smallest step,
 * and returns the new time. This function adds no busy-wait delay, because a program that reads the
 * clock often is not necessarily waiting. For example, that delay would add a whole second to a
 * loop that calls `Date.now()` for each of a thousand items.
 */
export function readTrappedClock(clock: NodeClock): number {
  clock.advanceBy(MIN_STEP_NS);
  return clock.nowNs;
}

function sleepFor(
  thread: Thread,
  clock: NodeClock,
  durationAddress: number,
  remainderAddress: number,
): Wait {
  const { memory } = thread.process;
  const deadlineNs = clock.deadlineAfter(readTime(memory, durationAddress, TIMESPEC));
  return {
    deadlineNs: atLeastOneStep(thread, clock, deadlineNs),
    onSignal() {
      writeTime(memory, remainderAddress, TIMESPEC, clock.remainingTimeout(deadlineNs));
      return -EINTR;
    },
  };
}

/**
 * Returns the time at which a sleep with this deadline ends. If the deadline has already passed,
 * the sleep is really a yield. Such a sleep counts as busy-waiting, and lasts at least MIN_STEP_NS.
 */
function atLeastOneStep(thread: Thread, clock: NodeClock, deadlineNs: number): number {
  if (deadlineNs <= clock.nowNs)
    return clock.nowNs + Math.max(MIN_STEP_NS, thread.busyWait.nextPollDelayNs());
  thread.busyWait.reset();
  return deadlineNs;
}
