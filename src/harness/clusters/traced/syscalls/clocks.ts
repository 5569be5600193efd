/** System calls that read a clock or sleep. */

import { EINTR } from "../linux/constants.ts";
import { MIN_STEP_NS, type NodeClock, REALTIME_ORIGIN_SECONDS } from "../node-clock.ts";
import { type Thread, type Wait } from "../tracee.ts";
import { type Handlers } from "./handler.ts";
import {
  clockOrigin,
  isCpuClock,
  readTime,
  TIMER_ABSTIME,
  TIMESPEC,
  TIMEVAL,
  writeTime,
} from "./time-structs.ts";

/**
 * Computation takes no virtual time, so a CPU clock advances only when it is read. The step is about
 * the real duration of a traced call, so that a loop that waits for this clock ends on time.
 */
const CPU_NS_PER_READ = 32_000;

export const CLOCK_HANDLERS: Handlers = {
  clock_gettime(thread, { clock }) {
    const { registers, process } = thread;
    const clockId = registers.intArgument(0);
    const address = registers.argument(1);
    if (isCpuClock(clockId)) {
      process.cpuTimeNs += CPU_NS_PER_READ;
      writeTime(process.memory, address, TIMESPEC, process.cpuTimeNs);
    } else {
      writeTime(process.memory, address, TIMESPEC, readClock(thread, clock), clockOrigin(clockId));
    }
    return 0;
  },

  gettimeofday(thread, { clock }) {
    const { registers, process } = thread;
    const nowNs = readClock(thread, clock);
    writeTime(process.memory, registers.argument(0), TIMEVAL, nowNs, REALTIME_ORIGIN_SECONDS);
    const zoneAddress = registers.argument(1);
    if (zoneAddress !== 0) process.memory.writeWord(zoneAddress, 0);
    return 0;
  },

  time(thread, { clock }) {
    const seconds = REALTIME_ORIGIN_SECONDS + Math.floor(readClock(thread, clock) / 1e9);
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
 * Serves a system call that reads the clock. If a clock stub made the call, it stands for a whole
 * batch of reads (see vdso.ts), and the thread may be busy-waiting.
 */
function readClock({ registers, process, busyWait }: Thread, clock: NodeClock): number {
  const isBatch = registers.argument(2) === process.clockCellAddress;
  clock.advanceBy(isBatch ? busyWait.nextClockDelayNs() : MIN_STEP_NS);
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
