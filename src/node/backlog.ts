/**
 * Tracks the input that queued up while the process was stalled, for example by SIGSTOP.
 *
 * After a long stall, the clients that sent this input have timed out and left the network. The
 * node must not reply to those clients, because a reply to a client that has left makes Maelstrom
 * stop reading the node's output. Messages carry no timestamps, so the node cannot tell old input
 * from new. It therefore treats all input as stale for a short time after the stall. That short
 * time is called the window.
 */

/**
 * The shortest stall that opens the window. Maelstrom's clients time out after 5 s, so after any
 * shorter stall the node still has at least 500 ms to reply to the oldest request.
 */
export const MIN_STALL_MS = 4500;

/**
 * How long the window stays open after a stall. The period starts again whenever a read from stdin
 * fills the read buffer. That is needed because a pipe holds only 64 KiB, so a large backlog
 * arrives in several chunks as the sender refills the pipe.
 */
const WINDOW_MS = 200;

/**
 * The window closes after this long even under sustained input, so that clients are served again.
 */
const MAX_WINDOW_MS = 5000;

/**
 * While the window is open, a gap of this length (see `noteGap`) means that the process has stalled
 * again, perhaps before reading any of the backlog. The gap therefore extends the window. This
 * constant must lie between BACKLOG_TICK_MS and WINDOW_MS.
 */
const MIN_REPEAT_STALL_MS = 100;

/** While the window is open, a running process must call `noteGap` at this interval. */
export const BACKLOG_TICK_MS = 50;

export class Backlog {
  #closesAtMs = -Infinity;
  /** The time beyond which the window cannot be extended. */
  #latestCloseMs = -Infinity;

  /**
   * Records a gap: the interval between two consecutive times at which the process is known to have
   * been running.
   */
  noteGap(fromMs: number, toMs: number): void {
    const gapMs = toMs - fromMs;
    if (gapMs >= MIN_STALL_MS) {
      this.#latestCloseMs = toMs + MAX_WINDOW_MS;
      this.#extend(toMs);
    } else if (gapMs >= MIN_REPEAT_STALL_MS && this.isOpen(fromMs)) {
      this.#extend(toMs);
    }
  }

  /** Records that a read from stdin filled the buffer, which suggests that more input is queued. */
  noteFullRead(nowMs: number): void {
    if (this.isOpen(nowMs)) this.#extend(nowMs);
  }

  /** True if input read at `nowMs` may have queued up during a stall. */
  isOpen(nowMs: number): boolean {
    return nowMs < this.#closesAtMs;
  }

  #extend(nowMs: number): void {
    this.#closesAtMs = Math.min(nowMs + WINDOW_MS, this.#latestCloseMs);
  }
}
