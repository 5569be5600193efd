/** A node's kernel timers (alarms, POSIX timers and timerfds), emulated in virtual time. */

import { type Process } from "./tracee.ts";

export interface KernelTimer {
  readonly process: Process;
  /** Identifies the timer within its process. */
  readonly key: string;
  readonly clockId: number;
  /** The time of the next expiry, or Infinity while the timer is disarmed. */
  dueNs: number;
  /** The period, or zero for a one-shot timer. */
  intervalNs: number;
  fire(expirationCount: number): void;
  /** Discards expirations that the node has not read yet. */
  reset?(): void;
  /** Releases the timer's resources. Called when the timer is deleted. */
  close?(): void;
}

export class TimerTable {
  #timers: KernelTimer[] = [];

  get nextDueNs(): number {
    let dueNs = Infinity;
    for (const timer of this.#timers) dueNs = Math.min(dueNs, timer.dueNs);
    return dueNs;
  }

  add(timer: KernelTimer): KernelTimer {
    this.delete(timer.process, timer.key);
    this.#timers.push(timer);
    return timer;
  }

  get(process: Process, key: string): KernelTimer | undefined {
    return this.#timers.find((timer) => timer.process === process && timer.key === key);
  }

  delete(process: Process, key: string): void {
    this.deleteAll(process, (each) => each === key);
  }

  /** Deletes a process's timers. If `isMatch` is given, deletes only those with a matching key. */
  deleteAll(process: Process, isMatch: (key: string) => boolean = () => true): void {
    this.#timers = this.#timers.filter((timer) => {
      const matches = timer.process === process && isMatch(timer.key);
      if (matches) timer.close?.();
      return !matches;
    });
  }

  /** Fires the timers that have expired. Returns true if there were any. */
  fireDue(nowNs: number): boolean {
    let hasFired = false;
    for (const timer of this.#timers) {
      if (timer.dueNs > nowNs) continue;
      const isPeriodic = timer.intervalNs > 0;
      const count = isPeriodic ? 1 + Math.floor((nowNs - timer.dueNs) / timer.intervalNs) : 1;
      timer.dueNs = isPeriodic ? timer.dueNs + count * timer.intervalNs : Infinity;
      timer.fire(count);
      hasFired = true;
    }
    return hasFired;
  }
}
