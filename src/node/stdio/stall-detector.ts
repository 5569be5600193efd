/**
 * Detects stalls of this process, caused for example by SIGSTOP or a slow disk. The detector reads
 * the clock on every chunk of input and on a periodic tick, so a long gap between readings means a
 * stall. Input that queues up during a stall is called the backlog. The node must not reply to the
 * client requests in the backlog, because the clients may have timed out (see backlog.ts).
 */

import { Backlog, BACKLOG_TICK_MS, MIN_STALL_MS } from "../backlog.ts";

/**
 * The tick interval while there is no backlog. When the process is paused, the gap between two
 * clock readings also includes up to one interval from before the pause. A pause as short as
 * MIN_STALL_MS minus IDLE_TICK_MS can therefore count as a stall. A shorter interval would be more
 * precise, but an idle process would use more CPU.
 */
const IDLE_TICK_MS = 250;

/** The most that Bun reads from a pipe at once. */
const FULL_CHUNK_BYTES = 64 * 1024;

export class StallDetector {
  readonly #now: () => number;
  readonly #backlog = new Backlog();
  /** The time of the last clock reading, when the process was last known to be running. */
  #lastSeenMs: number;

  constructor(now: () => number) {
    this.#now = now;
    this.#lastSeenMs = now();
  }

  /** Starts the periodic tick. Its timer does not keep the process alive. */
  start(): void {
    this.#tick();
  }

  /** Records a chunk of input. Returns true if the chunk may have queued up during a stall. */
  observeInput(byteCount: number): boolean {
    const nowMs = this.#observe();
    if (byteCount >= FULL_CHUNK_BYTES) this.#backlog.noteFullRead(nowMs);
    return this.#backlog.isOpen(nowMs);
  }

  /** True if the event loop has been blocked for so long that clients may have timed out. */
  isStalled(): boolean {
    return this.#now() - this.#lastSeenMs >= MIN_STALL_MS;
  }

  #tick(): void {
    const nowMs = this.#observe();
    const delayMs = this.#backlog.isOpen(nowMs) ? BACKLOG_TICK_MS : IDLE_TICK_MS;
    setTimeout(() => this.#tick(), delayMs).unref();
  }

  /** Records that the process is running, and returns the current time. */
  #observe(): number {
    const nowMs = this.#now();
    this.#backlog.noteGap(this.#lastSeenMs, nowMs);
    this.#lastSeenMs = nowMs;
    return nowMs;
  }
}
