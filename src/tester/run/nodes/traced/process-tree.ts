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
  /** The wait status of the first process, once it has exited. */
  exitStatus: number | undefined;

  readonly #timers: TimerTable;

  /** Takes ownership of a process, which must be in a ptrace stop and lead a process group. */
  constructor(pid: number, timers: TimerTable) {
    this.#timers = timers;
    this.root = this.#addProcess(pid, undefined);
  }

  /**
   * Adds the thread or process that a fork, vfork or clone event reports, and returns its process.
   * Returns undefined if the creator or the new thread has already been killed.
   */
  addCreatedBy(creator: Thread): Process | undefined {
    const tid = createdThreadId(creator.tid);
    if (tid === undefined || !isStopped(waitUninterrupted(tid))) return undefined;
    const { process } = creator;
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
    const hasSiblings = this.threads.some((each) => each.process === process);
    if (thread.exiting === "thread" && hasSiblings) wakeChangedFutexes(this.threads);
    else this.reapProcess(process, thread.isLeader ? status : undefined);
  }

  /**
   * Reaps the dead threads of `survivor`'s process, other than the leader. Until the tracer has
   * reaped them, the kernel neither reports the leader's exit nor completes an exec.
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
    if (process.parent !== undefined) process.parent.mayHaveSignals = true;
    else this.exitStatus = status === NO_SUCH_THREAD ? SIGKILL : status;
  }

  killAll(): void {
    for (const { pid } of this.processes) syscall(SYS.kill, pid, SIGKILL);
    for (const process of this.processes) this.reapProcess(process);
    // If a process is killed during a fork, it never reports its child, so the child is not in
    // `processes`. Killing the process group catches such a child.
    reapGroup(this.root.pid);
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
 * Reaps every thread of a process, and returns the leader's wait status. The leader comes last,
 * because the kernel reports its exit only after the other threads have been reaped. The thread IDs
 * come from /proc, because the process may have died before reporting its newest thread.
 */
function reapThreadGroup(pid: number): number {
  for (const tid of listThreads(pid)) if (tid !== pid) reap(tid);
  return reap(pid);
}
