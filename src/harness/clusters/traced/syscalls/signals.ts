/**
 * Handlers for the system calls that send or wait for signals. The tracer does not emulate signals:
 * the kernel queues and delivers them all. The tracer only has to notice when a signal should
 * interrupt a parked thread. A thread is parked if the tracer keeps it stopped because its system
 * call would block.
 */

import { TracerLimit } from "../limit.ts";
import { EAGAIN, SIGCHLD, SIGCONT, SIGURG, SIGWINCH, WORD_BYTES } from "../linux/constants.ts";
import { type ProcessMemory } from "../linux/memory.ts";
import { readSignalState } from "../linux/procfs.ts";
import { type Observe, PASS_THROUGH, type Process, type Thread } from "../tracee.ts";
import { type Handlers, type NodeContext } from "./handler.ts";
import { readTime, TIMESPEC } from "./time-structs.ts";

const IGNORED_BY_DEFAULT = [SIGCHLD, SIGCONT, SIGURG, SIGWINCH]
  .map((signal) => 1n << BigInt(signal - 1))
  .reduce((set, bit) => set | bit);

export const SIGNAL_HANDLERS: Handlers = {
  // Signal 0 only checks that the target exists, and sends nothing.
  kill: (thread, node) =>
    thread.registers.intArgument(1) === 0 ? PASS_THROUGH : send(thread, node),
  tkill: send,
  tgkill: send,
  rt_sigqueueinfo: send,
  rt_tgsigqueueinfo: send,
  pidfd_send_signal: send,

  pause: () => ({ deadlineNs: Infinity }),

  rt_sigsuspend: ({ registers, process }) => ({
    deadlineNs: Infinity,
    signalMask: readSignalSet(process.memory, registers.argument(0)),
  }),

  rt_sigtimedwait({ registers, process }, { clock }) {
    const timeoutNs = readTime(process.memory, registers.argument(2), TIMESPEC);
    return {
      deadlineNs: clock.deadlineAfter(timeoutNs),
      awaitedSignals: readSignalSet(process.memory, registers.argument(0)) ?? 0n,
      onTimeout: () => -EAGAIN,
    };
  },

  // The tracer cannot wait on a signalfd on the node's behalf. A signalfd reports the signals of
  // whichever process polls it, so the tracer would see its own signals instead of the node's.
  signalfd4() {
    throw new TracerLimit("uses signalfd, which is not supported");
  },
};

/**
 * Lets the kernel send the signal, then marks each of the node's processes as a possible recipient.
 */
function send(_sender: Thread, { threads }: NodeContext): Observe {
  return {
    onReturn() {
      for (const { process } of threads) process.mayHaveSignals = true;
    },
  };
}

/** Reads a `sigset_t` as a bit mask. Returns undefined if `address` is a null pointer. */
export function readSignalSet(memory: ProcessMemory, address: number): bigint | undefined {
  return address === 0 ? undefined : memory.read(address, WORD_BYTES).readBigUInt64LE(0);
}

/**
 * Returns one of this process's parked threads that should wake because of a pending signal, if
 * there is such a thread. Clears the process's `mayHaveSignals` once no signal is pending.
 */
export function findSignalledThread(
  process: Process,
  threads: readonly Thread[],
): Thread | undefined {
  let isAnyPending = false;
  for (const thread of threads) {
    if (thread.process !== process) continue;
    const { pending, blocked, ignored, caught } = readSignalState(thread.tid);
    const { wait } = thread;
    // The kernel queues even ignored signals for a traced process. Such signals must not end a
    // wait.
    const effective = pending & ~ignored & (caught | ~IGNORED_BY_DEFAULT);
    if ((effective | (pending & blocked)) !== 0n) isAnyPending = true;
    if (wait === undefined) continue;
    const deliverable = effective & ~(wait.signalMask ?? blocked);
    if ((deliverable | (pending & (wait.awaitedSignals ?? 0n))) !== 0n) return thread;
  }
  process.mayHaveSignals = isAnyPending;
  return undefined;
}
