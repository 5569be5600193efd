/** Chooses which of a node's threads runs next, and advances the node's clock. */

import { type Random } from "../../random.ts";
import { isAnyReady } from "./linux/files.ts";
import { type NodeClock } from "./node-clock.ts";
import { type ProcessTree } from "./process-tree.ts";
import { findSignalledThread } from "./syscalls/signals.ts";
import { type TimerTable } from "./timer-table.ts";
import { type Thread } from "./tracee.ts";

/** How far a node's clock may run ahead of the test's before the other nodes get their turn. */
const MAX_TURN_NS = 1e6;

/** Shorter sleeps end within the turn. Go's monitor thread takes several for every message. */
const MAX_SLEEP_WITHIN_TURN_NS = 200_000;

/** The chance that a thread that could continue gives way to another, at each stop. */
const PREEMPTION_PROBABILITY = 1 / 8;

/**
 * System calls cost virtual time only when a node makes many without going idle. Otherwise threads
 * that keep waking each other would stop the clock. The cost doubles with every batch, up to about
 * what a traced call really takes, so such a node runs no slower than real time.
 */
const STOPS_PER_BATCH = 256;
const MIN_STOP_NS = 250;
const MAX_STOP_NS = 32_000;
const MIN_BATCH_NS = STOPS_PER_BATCH * MIN_STOP_NS;
const MAX_BATCH_NS = STOPS_PER_BATCH * MAX_STOP_NS;

export interface Choice {
  readonly thread: Thread;
  /** Why a parked thread was chosen. */
  readonly reason: "runnable" | "timeout" | "ready" | "signal";
}

export class Scheduler {
  readonly #tree: ProcessTree;
  readonly #clock: NodeClock;
  readonly #timers: TimerTable;
  readonly #random: Random;
  #previous: Thread | undefined;
  #turnEndNs = 0;
  #isTurnStart = false;
  #busyStops = 0;
  #batchNs = MIN_BATCH_NS;

  constructor(tree: ProcessTree, clock: NodeClock, timers: TimerTable, random: Random) {
    this.#tree = tree;
    this.#clock = clock;
    this.#timers = timers;
    this.#random = random;
  }

  /** When the node needs its next turn if no input arrives. Infinity if it only waits for input. */
  get nextTurnNs(): number {
    return this.isIdle ? this.#nextDeadlineNs() : this.#clock.nowNs;
  }

  /** After a turn: true if it ended because every thread is waiting, not because its time was up. */
  get isIdle(): boolean {
    return this.#clock.nowNs < this.#turnEndNs;
  }

  startTurn(timeNs: number): void {
    this.#clock.advanceTo(timeNs);
    this.#turnEndNs = this.#clock.nowNs + MAX_TURN_NS;
    this.#isTurnStart = true;
  }

  /**
   * Returns undefined when the turn is over. The chosen thread must run before any other, because
   * another could consume the input or the signal that it was woken for.
   */
  next(): Choice | undefined {
    const clock = this.#clock;
    while (clock.nowNs < this.#turnEndNs) {
      const choice = this.#choose();
      if (choice !== undefined) {
        this.#previous = choice.thread;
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
    this.#timers.fireDue(this.#clock.nowNs);
    // Polling files costs system calls, so it normally waits until no thread can run. Doing it first
    // at the start of a turn keeps a busy thread from starving the one that reads the input.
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
      if (thread !== undefined) return { thread, reason: isReady(thread) ? "ready" : "signal" };
    }
    return undefined;
  }

  #findReady(): Choice | undefined {
    const thread = this.#pick(this.#tree.threads.filter(isReady));
    return thread && { thread, reason: "ready" };
  }

  #findRunnable(): Choice | undefined {
    const { nowNs } = this.#clock;
    const runnable = this.#tree.threads.filter(
      ({ wait }) => wait === undefined || wait.deadlineNs <= nowNs,
    );
    const previous = this.#previous;
    const continues =
      runnable.length > 1 &&
      previous !== undefined &&
      runnable.includes(previous) &&
      !this.#random.chance(PREEMPTION_PROBABILITY);
    const thread = continues ? previous : this.#pick(runnable);
    if (thread === undefined) return undefined;
    if (thread.wait === undefined) return { thread, reason: "runnable" };
    return { thread, reason: isReady(thread) ? "ready" : "timeout" };
  }

  #pick(threads: readonly Thread[]): Thread | undefined {
    return threads.length > 1 ? this.#random.pick(threads) : threads[0];
  }

  #chargeForStop(): void {
    if (++this.#busyStops % STOPS_PER_BATCH !== 0) return;
    this.#clock.advanceBy(this.#batchNs);
    this.#batchNs = Math.min(MAX_BATCH_NS, 2 * this.#batchNs);
  }

  #nextDeadlineNs(): number {
    let deadlineNs = this.#timers.nextDueNs;
    for (const { wait } of this.#tree.threads) {
      deadlineNs = Math.min(deadlineNs, wait?.deadlineNs ?? this.#clock.nowNs);
    }
    return deadlineNs;
  }
}

function isReady({ wait }: Thread): boolean {
  if (wait === undefined) return false;
  return (wait.files !== undefined && isAnyReady(wait.files)) || wait.isReady?.() === true;
}
