/**
 * Signals. The kernel still queues and delivers them. The tracer only has to notice when one should
 * interrupt a parked thread.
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

  // Polling a signalfd reports the signals of whoever polls, so the tracer cannot wait on one.
  signalfd4() {
    throw new TracerLimit("uses signalfd, which is not supported");
  },
};

function send(_sender: Thread, { threads }: NodeContext): Observe {
  return {
    onReturn() {
      for (const { process } of threads) process.mayHaveSignals = true;
    },
  };
}

/** Returns undefined for a null pointer. */
export function readSignalSet(memory: ProcessMemory, address: number): bigint | undefined {
  return address === 0 ? undefined : memory.read(address, WORD_BYTES).readBigUInt64LE(0);
}

/**
 * Finds a parked thread of this process whose wait a pending signal should end. Clears the process's
 * `mayHaveSignals` once nothing is pending.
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
    // A traced process also queues the signals that it ignores. They must not end a wait.
    const effective = pending & ~ignored & (caught | ~IGNORED_BY_DEFAULT);
    if ((effective | (pending & blocked)) !== 0n) isAnyPending = true;
    if (wait === undefined) continue;
    const deliverable = effective & ~(wait.signalMask ?? blocked);
    if ((deliverable | (pending & (wait.awaitedSignals ?? 0n))) !== 0n) return thread;
  }
  process.mayHaveSignals = isAnyPending;
  return undefined;
}
