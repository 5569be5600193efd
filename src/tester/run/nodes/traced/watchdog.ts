/** Decides when a node that has not gone back to waiting never will. */

import { syscallName } from "./arch/index.ts";
import { TracerLimit } from "./limit.ts";
import { HEARTBEAT_MS } from "./linux/heartbeat.ts";
import { readBlockingSyscall } from "./linux/procfs.ts";

/** Measured in CPU time, so a busy machine cannot trigger it. */
const MAX_SPIN_MS = 4000;

/** A node may have to compile itself first. In real time, this much work would miss `init` anyway. */
const MAX_STARTUP_LAG_MS = 30_000;

/** Counted in heartbeats, so suspending eddy cannot trigger it. */
const MAX_BLOCKED_MS = 3000;

/** The running thread, as a heartbeat found it. */
export interface Sample {
  readonly tid: number;
  readonly cpuMs: number;
  /** "writing" means blocked on a full stdout or stderr pipe, which the tracer has now drained. */
  readonly activity: "running" | "writing" | "blocked";
  /** The CPU time that eddy has just spent on the drained output. */
  readonly drainMs: number;
  /** The node's clock. */
  readonly nowMs: number;
}

export class Watchdog {
  // Since the running thread's last stop.
  #startCpuMs: number | undefined;
  #writingMs = 0;
  #blockedMs = 0;

  // Since the node was last idle.
  readonly #cpuMsByThread = new Map<number, number>();
  #previousNowMs = 0;
  /**
   * CPU time in excess of the virtual time that has passed. It exposes a loop that does reach stops,
   * such as one that allocates and so wakes a garbage collector.
   */
  #lagMs = 0;
  #maxLagMs = MAX_STARTUP_LAG_MS;

  onStop(): void {
    this.#startCpuMs = undefined;
    this.#writingMs = 0;
    this.#blockedMs = 0;
  }

  onIdle(): void {
    if (this.#cpuMsByThread.size > 0) this.#cpuMsByThread.clear();
    this.#lagMs = 0;
  }

  /** Call when the node has written to stdout. The first time, that ends its start-up. */
  onOutput(): void {
    if (this.#maxLagMs === MAX_SPIN_MS) return;
    this.#maxLagMs = MAX_SPIN_MS;
    this.onIdle();
  }

  /** Throws a TracerLimit once the node counts as stuck. */
  check(sample: Sample): void {
    const { tid, cpuMs, activity } = sample;
    this.#startCpuMs ??= cpuMs;
    if (cpuMs - this.#startCpuMs >= MAX_SPIN_MS) throw busyLoop(MAX_SPIN_MS);
    this.#updateLag(sample);
    if (this.#lagMs >= this.#maxLagMs) throw busyLoop(this.#maxLagMs);

    if (activity === "writing") this.#writingMs += HEARTBEAT_MS + sample.drainMs;
    if (this.#writingMs >= MAX_BLOCKED_MS) {
      throw new TracerLimit(
        `has a thread that wrote output for ${MAX_BLOCKED_MS / 1000} s without sleeping or waiting for input`,
      );
    }

    if (activity === "blocked") this.#blockedMs += HEARTBEAT_MS;
    if (this.#blockedMs >= MAX_BLOCKED_MS) {
      const number = readBlockingSyscall(tid);
      const call = number === undefined ? "a system call" : `system call ${syscallName(number)}`;
      throw new TracerLimit(`is blocked in ${call}, which is not supported`);
    }
  }

  #updateLag({ tid, cpuMs, nowMs }: Sample): void {
    const usedMs = cpuMs - (this.#cpuMsByThread.get(tid) ?? cpuMs);
    this.#lagMs = Math.max(0, this.#lagMs + usedMs - (nowMs - this.#previousNowMs));
    this.#cpuMsByThread.set(tid, cpuMs);
    this.#previousNowMs = nowMs;
  }
}

function busyLoop(durationMs: number): TracerLimit {
  return new TracerLimit(
    `has a thread that ran for ${durationMs / 1000} s without sleeping or waiting for input, as a busy loop does`,
  );
}
