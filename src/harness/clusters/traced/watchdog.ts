/**
 * Detects a traced node that is stuck: it is in a busy loop, prints endlessly, or is blocked in a
 * system call that the tracer does not handle.
 *
 * A thread of a healthy node soon reaches its next ptrace stop, where the tracer regains control.
 * A healthy node also soon goes idle, which means that all its threads are waiting. Until the node
 * goes idle, the tracer samples the node's running thread at every heartbeat (a periodic signal)
 * and passes the sample to the watchdog.
 */

import { syscallName } from "./arch/index.ts";
import { TracerLimit } from "./limit.ts";
import { HEARTBEAT_MS } from "./linux/heartbeat.ts";
import { readBlockingSyscall } from "./linux/procfs.ts";

/**
 * How long a thread may run without a ptrace stop. After start-up, this is also the limit on
 * `#lagMs`. The limit applies to CPU time, so that a busy machine cannot cause a false alarm.
 */
const MAX_SPIN_MS = 4000;

/**
 * The limit on `#lagMs` until the node's first output. It is higher than `MAX_SPIN_MS`, because the
 * node may have to be compiled first. A still higher limit would be pointless: a node that took
 * this long to start would exceed the `init` timeout in a real-time test.
 */
const MAX_STARTUP_LAG_MS = 30_000;

/**
 * How long a thread may stay blocked, or keep writing output, without a ptrace stop. The time is
 * counted in heartbeats rather than read from a clock, so that suspending eddy cannot cause a false
 * alarm.
 */
const MAX_BLOCKED_MS = 3000;

/** The state of the running thread at a heartbeat. */
export interface Sample {
  readonly tid: number;
  readonly cpuMs: number;
  /** "writing" means blocked on a full stdout or stderr pipe, which the tracer has now drained. */
  readonly activity: "running" | "writing" | "blocked";
  /** The CPU time that eddy has just spent draining the node's output. */
  readonly drainMs: number;
  /** The time on the node's virtual clock. */
  readonly nowMs: number;
}

export class Watchdog {
  // These fields are reset at every ptrace stop.
  #startCpuMs: number | undefined;
  #writingMs = 0;
  #blockedMs = 0;

  // These fields track the node since it was last idle.
  readonly #cpuMsByThread = new Map<number, number>();
  #previousNowMs = 0;
  /**
   * The CPU time that the node has used, minus the virtual time that has passed. A growing lag
   * reveals a busy loop even if the loop reaches ptrace stops. For example, a loop that allocates
   * memory reaches a stop whenever it wakes the garbage collector.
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

  /**
   * Call when the node has written to stdout. The first call marks the end of the node's start-up.
   */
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
