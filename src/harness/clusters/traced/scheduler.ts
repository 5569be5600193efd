/**
 * Chooses which of a node's threads runs next, and advances the node's clock.
 *
 * One thread runs at a time, until its next ptrace stop. A thread whose system call would block is
 * parked: the tracer leaves it stopped until the call can return. A node runs in turns, each of
 * which is one event on the test's clock. A turn lasts until all of the node's threads are parked,
 * or until the node's clock has advanced by MAX_TURN_NS.
 */

import { type Random } from "../../run/random.ts";
import { findReadyFiles, type WatchedFile } from "./linux/files.ts";
import { type NodeClock } from "./node-clock.ts";
import { type ProcessTree } from "./process-tree.ts";
import { findSignalledThread } from "./syscalls/signals.ts";
import { type TimerTable } from "./timer-table.ts";
import { type Thread } from "./tracee.ts";

/** How far a node's clock may run ahead of the test's before the other nodes get their turn. */
const MAX_TURN_NS = 1e6;

/**
 * If every thread is parked and the next deadline is at most this far away, the clock skips ahead
 * to that deadline and the turn continues. This saves many turns for Go, whose monitor thread takes
 * several short sleeps for every message.
 */
const MAX_SLEEP_WITHIN_TURN_NS = 200_000;

/**
 * Timer coalescing: a timeout can be delayed by up to this much, so that it shares a turn with
 * another thread's timeout. This saves turns for Go, which rounds the wait for each timer down to
 * whole milliseconds. Without coalescing, a Go node would wake up once just before a timer is due,
 * and once more to run the timer.
 */
const MAX_COALESCING_NS = 1_100_000;

/** Coalescing never lengthens a sleep by more than this fraction, so short sleeps stay accurate. */
const MAX_COALESCING_FRACTION = 0.1;

/**
 * The probability, at each stop, that the next thread is picked at random even though the current
 * one could continue.
 */
const PREEMPTION_PROBABILITY = 1 / 8;

/**
 * Stops take virtual time only when a node makes many of them without going idle: the clock
 * advances after each batch of STOPS_PER_BATCH stops. If stops never took any time, threads that
 * keep waking each other would prevent the clock from ever advancing.
 *
 * The time per stop starts at MIN_STOP_NS and doubles with every batch, up to MAX_STOP_NS. The
 * maximum is about the real duration of a traced call, so the clock of a node that stays busy
 * advances about as fast as real time.
 */
const STOPS_PER_BATCH = 256;
const MIN_STOP_NS = 250;
const MAX_STOP_NS = 32_000;
const MIN_BATCH_NS = STOPS_PER_BATCH * MIN_STOP_NS;
const MAX_BATCH_NS = STOPS_PER_BATCH * MAX_STOP_NS;

export interface Choice {
  readonly thread: Thread;
  /**
   * Why the thread can run. It is "runnable" if the thread was not parked. Otherwise it names the
   * event that ends the thread's wait.
   */
  readonly reason: "runnable" | "timeout" | "ready" | "signal";
}

export class Scheduler {
  readonly #tree: ProcessTree;
  readonly #clock: NodeClock;
  readonly #timers: TimerTable;
  readonly #random: Random;
  /**
   * Scratch space for the threads to choose from. It is reused to avoid allocating an array at
   * every stop.
   */
  readonly #candidates: Thread[] = [];
  #previous: Thread | undefined;
  #turnEndNs = 0;
  #isTurnStart = false;
  /** The number of stops since every thread was last parked. */
  #busyStops = 0;
  #batchNs = MIN_BATCH_NS;
  /**
   * The cached result of polling the files that parked threads wait for. It is reset to undefined
   * when a file may have become ready: when a turn starts, a thread runs or a timer fires.
   */
  #readyFiles: readonly WatchedFile[] | undefined;

  constructor(tree: ProcessTree, clock: NodeClock, timers: TimerTable, random: Random) {
    this.#tree = tree;
    this.#clock = clock;
    this.#timers = timers;
    this.#random = random;
  }

  /**
   * The time at which the node needs its next turn if no input arrives. Infinity if the node is
   * only waiting for input.
   */
  get nextTurnNs(): number {
    return this.isIdle ? this.#nextWakeUpNs() : this.#clock.nowNs;
  }

  /**
   * True if the last turn ended because every thread was parked, and false if the turn ended
   * because it reached MAX_TURN_NS. The value is meaningful only between turns.
   */
  get isIdle(): boolean {
    return this.#clock.nowNs < this.#turnEndNs;
  }

  /** Starts a turn at this time on the test's clock. */
  startTurn(timeNs: number): void {
    this.#readyFiles = undefined;
    this.#clock.advanceTo(timeNs);
    this.#turnEndNs = this.#clock.nowNs + MAX_TURN_NS;
    this.#isTurnStart = true;
  }

  /**
   * Returns the thread to run next, or undefined when the turn is over. The caller must run the
   * chosen thread before any other. Otherwise, another thread could consume the input or the signal
   * that woke the chosen thread.
   */
  next(): Choice | undefined {
    const clock = this.#clock;
    while (clock.nowNs < this.#turnEndNs) {
      const choice = this.#choose();
      if (choice !== undefined) {
        this.#previous = choice.thread;
        this.#readyFiles = undefined;
        this.#chargeForStop();
        return choice;
      }
      this.#busyStops = 0;
      this.#batchNs = MIN_BATCH_NS;
      const deadlineNs = this.#nextDeadlineNs();
      if (deadlineNs - clock.nowNs > MAX_SLEEP_WITHIN_TURN_NS) break;
      clock.advanceTo(deadlineNs);
    }
    return undefined;
  }

  #choose(): Choice | undefined {
    if (this.#timers.fireDue(this.#clock.nowNs)) this.#readyFiles = undefined;
    // Polling files takes a system call, so it is normally done only when no thread can run. At the
    // start of a turn, however, the files are polled first, so that a busy thread cannot starve the
    // thread that reads the input.
    const pollsFirst = this.#isTurnStart;
    this.#isTurnStart = false;
    return (
      this.#findSignalled() ??
      (pollsFirst ? this.#findReady() : undefined) ??
      this.#findRunnable() ??
      (pollsFirst ? undefined : this.#findReady())
    );
  }

  #findSignalled(): Choice | undefined {
    for (const process of this.#tree.processes) {
      if (!process.mayHaveSignals) continue;
      const thread = findSignalledThread(process, this.#tree.threads);
      if (thread === undefined) continue;
      return { thread, reason: this.#isReady(thread) ? "ready" : "signal" };
    }
    return undefined;
  }

  #findReady(): Choice | undefined {
    const candidates = this.#candidates;
    let count = 0;
    for (const thread of this.#tree.threads) {
      if (this.#isReady(thread)) candidates[count++] = thread;
    }
    return count === 0 ? undefined : { thread: this.#pickCandidate(count), reason: "ready" };
  }

  #findRunnable(): Choice | undefined {
    const { nowNs } = this.#clock;
    const candidates = this.#candidates;
    let count = 0;
    let previous: Thread | undefined;
    for (const thread of this.#tree.threads) {
      if (thread.wait !== undefined && thread.wait.deadlineNs > nowNs) continue;
      candidates[count++] = thread;
      if (thread === this.#previous) previous = thread;
    }
    if (count === 0) return undefined;
    const thread =
      previous !== undefined && (count === 1 || !this.#random.chance(PREEMPTION_PROBABILITY))
        ? previous
        : this.#pickCandidate(count);
    if (thread.wait === undefined) return { thread, reason: "runnable" };
    return { thread, reason: this.#isReady(thread) ? "ready" : "timeout" };
  }

  /** True if the thread is parked, and the file or the condition that it waits for is ready. */
  #isReady({ wait }: Thread): boolean {
    if (wait === undefined) return false;
    const { files } = wait;
    if (files !== undefined) {
      const ready = (this.#readyFiles ??= this.#pollFiles());
      if (ready.some((file) => files.includes(file))) return true;
    }
    return wait.isReady?.() === true;
  }

  /** Polls the files of all parked threads with one system call. */
  #pollFiles(): readonly WatchedFile[] {
    const files: WatchedFile[] = [];
    for (const { wait } of this.#tree.threads) {
      if (wait?.files !== undefined) for (const file of wait.files) files.push(file);
    }
    return findReadyFiles(files);
  }

  /** Picks one of the first `count` candidates at random. */
  #pickCandidate(count: number): Thread {
    return this.#candidates[count === 1 ? 0 : this.#random.below(count)]!;
  }

  /** Counts a stop, and advances the clock if that completes a batch. See STOPS_PER_BATCH. */
  #chargeForStop(): void {
    if (++this.#busyStops % STOPS_PER_BATCH !== 0) return;
    this.#clock.advanceBy(this.#batchNs);
    this.#batchNs = Math.min(MAX_BATCH_NS, 2 * this.#batchNs);
  }

  /**
   * Returns the time at which an idle node wakes up. This is its earliest deadline, unless timer
   * coalescing postpones the wake-up to another thread's slightly later deadline.
   */
  #nextWakeUpNs(): number {
    const earliestNs = this.#nextDeadlineNs();
    const sleepNs = earliestNs - this.#clock.nowNs;
    const limitNs = earliestNs + Math.min(MAX_COALESCING_NS, MAX_COALESCING_FRACTION * sleepNs);
    let wakeUpNs = earliestNs;
    for (const { wait } of this.#tree.threads) {
      if (wait === undefined || wait.deadlineNs > limitNs) continue;
      wakeUpNs = Math.max(wakeUpNs, wait.deadlineNs);
    }
    return wakeUpNs;
  }

  #nextDeadlineNs(): number {
    let deadlineNs = this.#timers.nextDueNs;
    for (const { wait } of this.#tree.threads) {
      deadlineNs = Math.min(deadlineNs, wait?.deadlineNs ?? this.#clock.nowNs);
    }
    return deadlineNs;
  }
}
