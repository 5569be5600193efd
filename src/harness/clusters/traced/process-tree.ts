/** Tracks the processes and threads of one node through fork, clone, exec and exit. */

import { SYS } from "./arch/index.ts";
import { SIGKILL } from "./linux/constants.ts";
import { syscall } from "./linux/libc.ts";
import { listThreads } from "./linux/procfs.ts";
import {
  createdThreadId,
  isStopped,
  NO_SUCH_THREAD,
  pollThread,
  reap,
  reapGroup,
  STILL_RUNNING,
  waitUninterrupted,
} from "./linux/ptrace.ts";
import { wakeChangedFutexes } from "./syscalls/futex.ts";
import { type TimerTable } from "./timer-table.ts";
import { Process, Thread } from "./tracee.ts";

export class ProcessTree {
  /** The live threads in order of creation, so that scheduling does not depend on thread IDs. */
  threads: Thread[] = [];
  readonly processes: Set<Process> = new Set();
  readonly root: Process;
  /** The wait status of the root process, once that process has exited. */
  exitStatus: number | undefined;

  readonly #timers: TimerTable;

  /** Takes ownership of a process. It must be in a ptrace stop, and be a process group leader. */
  constructor(pid: number, timers: TimerTable) {
    this.#timers = timers;
    this.root = this.#addProcess(pid, undefined);
  }

  /**
   * Adds the new thread or process after `creator` has reported a fork, vfork or clone event.
   * Returns the process that the new thread belongs to, or undefined if `creator` or the new thread
   * has already been killed.
   */
  addCreatedBy(creator: Thread): Process | undefined {
    const tid = createdThreadId(creator.tid);
    if (tid === undefined || !isStopped(waitUninterrupted(tid))) return undefined;
    const { process } = creator;
    // Signal 0 is never delivered. The call succeeds only if `tid` is a thread of `process`.
    const isSibling = syscall(SYS.tgkill, process.pid, tid, 0) === 0;
    if (!isSibling) return this.#addProcess(tid, process);
    this.threads.push(new Thread(tid, process));
    return process;
  }

  /**
   * Replaces a process's threads after an exec, and returns the new thread. An exec leaves only one
   * thread, whose ID is the process ID.
   */
  replaceThreads(process: Process): Thread {
    this.#removeThreads((thread) => thread.process === process);
    const leader = new Thread(process.pid, process);
    this.threads.push(leader);
    return leader;
  }

  /** Handles a thread that has terminated, alone or with its whole process. */
  threadEnded(thread: Thread, status: number): void {
    const { process } = thread;
    this.#removeThreads((each) => each === thread);
    this.#expectParentDeathSignals(process);
    const hasSiblings = this.threads.some((each) => each.process === process);
    if (thread.exiting === "thread" && hasSiblings) wakeChangedFutexes(this.threads);
    else this.reapProcess(process, thread.isLeader ? status : undefined);
  }

  /**
   * Reaps the dead threads of `survivor`'s process, other than the leader. Until the tracer has
   * reaped those threads, the kernel neither reports the leader's exit nor completes an exec.
   */
  reapDeadSiblings(survivor: Thread): void {
    this.#removeThreads((thread) => {
      if (thread.process !== survivor.process || thread === survivor || thread.isLeader)
        return false;
      const status = pollThread(thread.tid);
      return status !== STILL_RUNNING && !isStopped(status);
    });
  }

  /** Reaps a process that is exiting or has received SIGKILL. */
  reapProcess(process: Process, leaderStatus?: number): void {
    this.#removeThreads((thread) => thread.process === process);
    this.processes.delete(process);
    this.#timers.deleteAll(process);
    // Listing the threads in /proc needs a file descriptor. First close the descriptors that eddy
    // holds for this process, so that one is free even if eddy has reached its limit on open files.
    process.close();
    const status = leaderStatus ?? reapThreadGroup(process.pid);
    this.#expectParentDeathSignals(process);
    if (process.parent !== undefined) process.parent.mayHaveSignals = true;
    else this.exitStatus = status === NO_SUCH_THREAD ? SIGKILL : status;
  }

  killAll(): void {
    for (const { pid } of this.processes) syscall(SYS.kill, pid, SIGKILL);
    for (const process of this.processes) this.reapProcess(process);
    // A process that is killed during a fork never reports its child to the tracer, so the child is
    // not in `processes`. Killing the process group kills such a child too.
    reapGroup(this.root.pid);
  }

  /** With PR_SET_PDEATHSIG, a child gets a signal when the thread that created it ends. */
  #expectParentDeathSignals(parent: Process): void {
    for (const child of parent.children) child.mayHaveSignals = true;
  }

  #addProcess(pid: number, parent: Process | undefined): Process {
    let process: Process;
    try {
      process = new Process(pid, parent);
    } catch (error) {
      syscall(SYS.kill, pid, SIGKILL);
      reap(pid);
      throw error;
    }
    this.processes.add(process);
    this.threads.push(new Thread(pid, process));
    return process;
  }

  #removeThreads(isRemoved: (thread: Thread) => boolean): void {
    this.threads = this.threads.filter((thread) => {
      if (!isRemoved(thread)) return true;
      thread.unpark();
      return false;
    });
  }
}

/**
 * Reaps every thread of a process, and returns the leader's wait status. The leader is reaped last,
 * because the kernel reports the leader's exit only after the other threads have been reaped. The
 * thread IDs come from /proc rather than from the tracer's own list, because the process may have
 * died before reporting its newest thread to the tracer.
 */
function reapThreadGroup(pid: number): number {
  for (const tid of listThreads(pid)) if (tid !== pid) reap(tid);
  return reap(pid);
}
