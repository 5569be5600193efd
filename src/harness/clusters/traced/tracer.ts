/**
 * Runs one node's threads under ptrace. The tracer resumes one thread at a time, and waits for that
 * thread's next ptrace stop. If a thread makes a system call that would block, the thread is
 * parked: it stays stopped until the call can return.
 *
 * The node runs in turns. A turn is one event on the test's clock, and normally ends when every
 * thread is parked.
 */

import { type Random } from "../../run/random.ts";
import { ARCH, SYS } from "./arch/index.ts";
import { prepareProgram } from "./exec.ts";
import { TracerLimit } from "./limit.ts";
import { EFAULT, EINVAL, SIGSEGV, SIGTRAP } from "./linux/constants.ts";
import { BadAddress } from "./linux/memory.ts";
import { readBlockingSyscall, readThreadState } from "./linux/procfs.ts";
import * as ptrace from "./linux/ptrace.ts";
import { type SpawnOptions, spawnTraced } from "./linux/spawn.ts";
import { MIN_STEP_NS, NodeClock } from "./node-clock.ts";
import { ProcessTree } from "./process-tree.ts";
import { type Choice, Scheduler } from "./scheduler.ts";
import { InvalidArgument, type NodeContext } from "./syscalls/handler.ts";
import { isHousekeeping, MAX_HOUSEKEEPING_CALLS } from "./syscalls/housekeeping.ts";
import { HANDLERS } from "./syscalls/index.ts";
import { deletePosixTimers } from "./syscalls/timers.ts";
import { TimerTable } from "./timer-table.ts";
import { type Completion, PASS_THROUGH, type Thread, type Wait } from "./tracee.ts";
import { Watchdog } from "./watchdog.ts";

export interface TracerOptions extends Omit<SpawnOptions, "syscalls"> {
  /** The source of the node's random bytes. It also decides the order in which threads run. */
  readonly random: Random;
  /** Empties the node's stdout and stderr pipes. Returns false if they were empty already. */
  readonly drainOutput: () => boolean;
}

export class Tracer {
  readonly #tree: ProcessTree;
  readonly #scheduler: Scheduler;
  readonly #context: NodeContext;
  readonly #drainOutput: () => boolean;
  readonly #watchdog = new Watchdog();
  /** The thread that has been resumed and has not stopped yet. */
  #running: Thread | undefined;
  /**
   * Set once the heartbeat, a periodic signal, has interrupted the tracer's wait for a thread
   * during this turn.
   */
  #isLongTurn = false;
  /** The number of consecutive system calls for which `isHousekeeping` was true. */
  #housekeepingCalls = 0;

  constructor(options: TracerOptions) {
    const { random } = options;
    const clock = new NodeClock();
    const timers = new TimerTable();
    const tree = new ProcessTree(
      spawnTraced({ ...options, syscalls: [...HANDLERS.keys()] }),
      timers,
    );
    this.#tree = tree;
    this.#scheduler = new Scheduler(tree, clock, timers, random);
    this.#drainOutput = options.drainOutput;
    this.#context = {
      clock,
      random,
      timers,
      get threads() {
        return tree.threads;
      },
    };
  }

  /** The wait status of the node's first process. Undefined until that process has exited. */
  get exitStatus(): number | undefined {
    return this.#tree.exitStatus;
  }

  /**
   * False until the shell that launches the node (see linux/spawn.ts) has exec'd the node's
   * program.
   */
  get hasLaunched(): boolean {
    return this.#tree.root.hasExeced;
  }

  /** The time at which the node needs its next turn if no input arrives. */
  get nextTurnMs(): number {
    return this.#scheduler.nextTurnNs / 1e6;
  }

  startTurn(timeMs: number): void {
    this.#scheduler.startTurn(timeMs * 1e6);
    this.#isLongTurn = false;
  }

  /** Call after a turn in which the node wrote to stdout. */
  onOutput(): void {
    this.#watchdog.onOutput();
  }

  /**
   * Runs the turn, and returns true when the turn is over. During a long turn this method returns
   * false early, so that the caller can handle Ctrl+C and then call `run` again. A Heartbeat must
   * be running, because only its periodic signal interrupts the tracer's wait for a thread.
   */
  run(): boolean {
    while (this.exitStatus === undefined) {
      const thread = this.#running;
      if (thread === undefined) {
        const choice = this.#scheduler.next();
        if (choice === undefined) break;
        this.#resume(choice);
        continue;
      }
      const status = ptrace.waitForThread(thread.tid);
      if (status !== ptrace.STILL_RUNNING) {
        this.#running = undefined;
        this.#watchdog.onStop();
        this.#onStatus(thread, status);
      } else if (this.#isLongTurn) {
        this.#inspect(thread);
        return false;
      } else {
        // The heartbeat is not synchronised with turns, so it can interrupt even a short turn once.
        // Only a second interruption shows that the turn is taking long.
        this.#isLongTurn = true;
      }
    }
    if (this.#scheduler.isIdle) this.#watchdog.onIdle();
    return true;
  }

  kill(): void {
    this.#running = undefined;
    this.#tree.killAll();
  }

  #resume({ thread, reason }: Choice): void {
    if (thread.hasNewSyscall || thread.wait !== undefined) {
      const outcome = this.#handle(thread, reason);
      thread.hasNewSyscall = false;
      thread.unpark();
      if (typeof outcome === "number") {
        thread.returnFromSyscall(outcome);
      } else if (outcome !== PASS_THROUGH) {
        if ("deadlineNs" in outcome) {
          thread.wait = outcome;
          return;
        }
        thread.observer = outcome;
      }
    }

    thread.process.publishTime(this.#context.clock.nowNs);
    if (thread.observer !== undefined) ptrace.resumeToSyscall(thread.tid);
    else ptrace.resume(thread.tid, thread.signal);
    thread.signal = 0;
    if (thread.exiting === "process") this.#tree.reapProcess(thread.process);
    else this.#running = thread;
  }

  /**
   * Calls the handler of a new system call. For a parked thread, calls the callback of its `Wait`
   * that corresponds to `reason`.
   */
  #handle(thread: Thread, reason: Choice["reason"]): Completion | Wait {
    const { wait } = thread;
    try {
      if (wait === undefined) {
        const handler = HANDLERS.get(thread.registers.syscallNumber);
        return handler?.(thread, this.#context) ?? PASS_THROUGH;
      }
      if (reason === "timeout") return wait.onTimeout?.() ?? 0;
      return (reason === "signal" ? wait.onSignal : wait.onReady)?.() ?? PASS_THROUGH;
    } catch (error) {
      if (error instanceof BadAddress) return -EFAULT;
      if (error instanceof InvalidArgument) return -EINVAL;
      throw error;
    }
  }

  #onStatus(thread: Thread, status: number): void {
    if (ptrace.isStopped(status)) {
      try {
        this.#onStop(thread, status);
      } catch (error) {
        // If the thread was killed during its stop, its memory can no longer be accessed, so an
        // error is expected. Ignore that error. The next `waitForThread` reports the death.
        if (ptrace.isInStop(thread.tid)) throw error;
      }
    } else if (status === ptrace.NO_SUCH_THREAD && !thread.isLeader) {
      // The thread's ID has disappeared because the thread has exec'd. An exec gives the thread the
      // ID of the leader, which is the process's first thread.
      this.#running = this.#tree.replaceThreads(thread.process);
    } else {
      this.#tree.threadEnded(thread, status);
    }
  }

  #onStop(thread: Thread, status: number): void {
    switch (ptrace.stopEvent(status)) {
      case ptrace.EVENT_SECCOMP:
        thread.loadRegisters();
        thread.hasNewSyscall = true;
        // A housekeeping call, such as `close`, continues at once and bypasses the scheduler.
        if (!isHousekeeping(thread.registers)) this.#housekeepingCalls = 0;
        else if (++this.#housekeepingCalls <= MAX_HOUSEKEEPING_CALLS) {
          this.#resume({ thread, reason: "runnable" });
        }
        break;
      case ptrace.EVENT_FORK:
      case ptrace.EVENT_CLONE:
        this.#tree.addCreatedBy(thread);
        break;
      case ptrace.EVENT_VFORK: {
        // After a vfork, the kernel would block the parent until the child execs or exits, even if
        // a signal arrived. Park the parent for the same period instead.
        const child = this.#tree.addCreatedBy(thread);
        if (child === undefined) break;
        const isReady = (): boolean => child.hasExeced || child.hasExited;
        thread.wait = { deadlineNs: Infinity, isReady, signalMask: ALL_SIGNALS };
        break;
      }
      case ptrace.EVENT_EXEC:
        deletePosixTimers(thread.process, this.#context.timers);
        prepareProgram(this.#tree.replaceThreads(thread.process), this.#context.random);
        break;
      case ptrace.EVENT_STOP:
        // If this event comes with SIGTRAP, the process has merely received SIGCONT. If it comes
        // with any other signal, job control has stopped the process.
        if (ptrace.stopSignal(status) === SIGTRAP) break;
        throw new TracerLimit("was stopped by a signal such as SIGSTOP, which is not supported");
      case ptrace.EVENT_NONE:
        this.#onSignal(thread, ptrace.stopSignal(status));
        break;
    }
  }

  #onSignal(thread: Thread, signal: number): void {
    if (signal === ptrace.SYSCALL_TRAP) {
      const { observer } = thread;
      thread.observer = undefined;
      thread.loadRegisters();
      observer?.onReturn(thread.registers.result);
    } else if (signal !== SIGSEGV || !this.#emulateCycleCounter(thread)) {
      thread.signal = signal;
    }
  }

  /**
   * Runtimes seed random generators from the CPU's cycle counter, so the counter's real value would
   * make a run unrepeatable. The tracer therefore makes every read of the counter raise SIGSEGV.
   * This method emulates such a read. It returns false if the SIGSEGV had another cause.
   */
  #emulateCycleCounter(thread: Thread): boolean {
    const { cycleCounter } = ARCH;
    if (cycleCounter === undefined) return false;
    const { registers, process } = thread;
    const { clock } = this.#context;
    thread.loadRegisters();
    try {
      clock.advanceBy(MIN_STEP_NS);
      const code = process.memory.read(registers.instructionPointer, cycleCounter.instructionBytes);
      if (!cycleCounter.emulate(registers, code, clock.nowNs)) return false;
    } catch (error) {
      if (error instanceof BadAddress) return false;
      throw error;
    }
    thread.storeRegisters();
    return true;
  }

  /** Finds out why the running thread has not stopped, and unblocks it if possible. */
  #inspect(thread: Thread): void {
    this.#tree.reapDeadSiblings(thread);
    const state = readThreadState(thread.tid);
    if (state.isZombie && thread.exiting === "thread") {
      // The leader (the process's first thread) has exited. The kernel does not report that exit
      // while the process has other threads, so the tracer must detect it here.
      const status = ptrace.pollThread(thread.tid);
      this.#running = undefined;
      this.#watchdog.onStop();
      this.#tree.threadEnded(thread, status === ptrace.STILL_RUNNING ? 0 : status);
      return;
    }
    const usageBefore = process.cpuUsage();
    // Drain the pipes only if the thread is blocked in a write. If they were drained while the
    // thread runs, real time would decide whether a non-blocking write finds a pipe full.
    const isDrained = state.isSleeping && isWriting(thread) && this.#drainOutput();
    const { user, system } = process.cpuUsage(usageBefore);
    const sleepingActivity = isDrained ? "writing" : "blocked";
    this.#watchdog.check({
      tid: thread.tid,
      cpuMs: state.cpuMs,
      activity: state.isSleeping ? sleepingActivity : "running",
      drainMs: (user + system) / 1000,
      nowMs: this.#context.clock.nowNs / 1e6,
    });
  }
}

const ALL_SIGNALS = ~0n;

function isWriting(thread: Thread): boolean {
  const number = readBlockingSyscall(thread.tid);
  return (
    number === SYS.write ||
    number === SYS.writev ||
    number === SYS.sendfile ||
    number === SYS.splice
  );
}
