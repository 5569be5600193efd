/**
 * Emulates futex(2), on which every runtime builds its locks, condition variables and thread joins.
 */

import { TracerLimit } from "../limit.ts";
import { EAGAIN, EINTR, ETIMEDOUT } from "../linux/constants.ts";
import { BadAddress } from "../linux/memory.ts";
import { MIN_STEP_NS, type NodeClock } from "../node-clock.ts";
import { type Completion, PASS_THROUGH, type Thread, type Wait } from "../tracee.ts";
import { type Handlers, type NodeContext } from "./handler.ts";
import {
  CLOCK_MONOTONIC,
  CLOCK_REALTIME,
  clockOrigin,
  readTime,
  TIMESPEC,
} from "./time-structs.ts";

const FUTEX_WAIT = 0;
const FUTEX_WAKE = 1;
const FUTEX_REQUEUE = 3;
const FUTEX_CMP_REQUEUE = 4;
const FUTEX_UNLOCK_PI = 7;
const FUTEX_WAIT_BITSET = 9;
const FUTEX_WAKE_BITSET = 10;
const FUTEX_PRIVATE_FLAG = 128;
const FUTEX_CLOCK_REALTIME = 256;
const FUTEX_BITSET_MATCH_ANY = -1;

// The positions of the system call's arguments. VALUE_3 is `val3` in futex(2).
const ADDRESS = 0;
const OPERATION = 1;
const VALUE = 2;
const TIMEOUT = 3;
const VALUE_3 = 5;

export const FUTEX_HANDLERS: Handlers = { futex };

function futex(thread: Thread, node: NodeContext): Completion | Wait {
  const { registers, process } = thread;
  const { clock } = node;
  const flags = registers.intArgument(OPERATION);
  const operation = flags & ~(FUTEX_PRIVATE_FLAG | FUTEX_CLOCK_REALTIME);
  switch (operation) {
    case FUTEX_WAIT: {
      const timeoutNs = readTime(process.memory, registers.argument(TIMEOUT), TIMESPEC);
      return wait(thread, clock, clock.deadlineAfter(timeoutNs), FUTEX_BITSET_MATCH_ANY);
    }
    case FUTEX_WAIT_BITSET: {
      const origin = clockOrigin(flags & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC);
      const deadlineNs = readTime(process.memory, registers.argument(TIMEOUT), TIMESPEC, origin);
      return wait(thread, clock, deadlineNs, registers.intArgument(VALUE_3));
    }
    case FUTEX_WAKE:
      return wake(thread, node, registers.intArgument(VALUE), FUTEX_BITSET_MATCH_ANY);
    case FUTEX_WAKE_BITSET:
      return wake(thread, node, registers.intArgument(VALUE), registers.intArgument(VALUE_3));
    case FUTEX_REQUEUE:
    case FUTEX_CMP_REQUEUE:
      if (operation === FUTEX_CMP_REQUEUE && !holds(thread, VALUE_3)) return -EAGAIN;
      // Wake every waiter instead of requeueing. This is correct, because requeueing is only an
      // optimisation and futex users must tolerate spurious wake-ups.
      return wake(thread, node, Infinity, FUTEX_BITSET_MATCH_ANY);
    case FUTEX_UNLOCK_PI:
      // glibc uses this operation to detect support for priority-inheritance futexes. The operation
      // never blocks, so the kernel can execute it.
      return PASS_THROUGH;
    default:
      throw new TracerLimit(`uses futex operation ${operation}, which is not supported`);
  }
}

/** True if the futex holds the value of the argument at `index`. */
function holds({ registers, process }: Thread, index: number): boolean {
  return process.memory.readInt32(registers.argument(ADDRESS)) === registers.intArgument(index);
}

function wait(thread: Thread, clock: NodeClock, deadlineNs: number, bitset: number): number | Wait {
  if (!holds(thread, VALUE)) return -EAGAIN;
  const address = thread.registers.argument(ADDRESS);
  const expected = thread.registers.intArgument(VALUE);

  // A wait whose deadline has already passed is really a poll. Repeated polls are delayed more and
  // more, so that a busy-wait loop cannot keep virtual time from advancing.
  const hasExpired = deadlineNs <= clock.nowNs;
  if (!hasExpired) thread.busyWait.reset();
  return {
    deadlineNs: hasExpired
      ? clock.nowNs + Math.max(MIN_STEP_NS, thread.busyWait.nextPollDelayNs())
      : deadlineNs,
    futex: { address, expected, bitset },
    onTimeout: timedOut,
    // When a signal arrives, an untimed wait is passed through to the kernel, which then decides
    // whether to restart it. A timed wait cannot be passed through, because the kernel would
    // measure the virtual deadline against the real clock. A timed wait therefore fails with EINTR,
    // as it would in the kernel.
    onSignal: deadlineNs === Infinity ? passThrough : interrupted,
  };
}

const timedOut = (): Completion => -ETIMEDOUT;
const interrupted = (): Completion => -EINTR;
const passThrough = (): Completion => PASS_THROUGH;

function wake(waker: Thread, node: NodeContext, maxCount: number, bitset: number): number {
  const address = waker.registers.argument(ADDRESS);
  const waiters = node.threads.filter(
    ({ process, wait }) =>
      process === waker.process &&
      wait?.futex?.address === address &&
      (wait.futex.bitset & bitset) !== 0,
  );
  // The kernel does not guarantee which waiters it wakes, so the tracer picks them at random.
  const woken =
    waiters.length > maxCount
      ? node.random.shuffle(waiters).slice(0, Math.max(1, maxCount))
      : waiters;
  for (const thread of woken) thread.returnFromSyscall(0);

  // Another process may map a shared futex at a different address, so waiters in other processes
  // cannot be found by address. Instead, wake each such waiter if its futex's value has changed.
  const isShared = (waker.registers.intArgument(OPERATION) & FUTEX_PRIVATE_FLAG) === 0;
  if (!isShared) return woken.length;
  const others = node.threads.filter(({ process }) => process !== waker.process);
  return woken.length + wakeChangedFutexes(others);
}

/**
 * Wakes each thread whose futex no longer has the value that the thread expected, and returns the
 * number woken. Use this function when the tracer does not know which address to wake. For example,
 * when a thread exits, the kernel itself wakes a futex, so the tracer sees no futex call.
 */
export function wakeChangedFutexes(threads: readonly Thread[]): number {
  const woken = threads.filter(hasFutexChanged);
  for (const thread of woken) thread.returnFromSyscall(0);
  return woken.length;
}

function hasFutexChanged({ process, wait }: Thread): boolean {
  if (wait?.futex === undefined) return false;
  try {
    return process.memory.readInt32(wait.futex.address) !== wait.futex.expected;
  } catch (error) {
    if (error instanceof BadAddress) return false;
    throw error;
  }
}
