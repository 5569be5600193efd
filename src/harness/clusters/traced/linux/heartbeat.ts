/**
 * The heartbeat is a periodic signal that interrupts the tracer's `wait4`, which has no timeout of
 * its own. Setting a timer for each wait would also work, but would add system calls to the hot
 * path.
 */

import { SYS } from "../arch/index.ts";
import { SIGEV_THREAD_ID, SIGEVENT, TIME_BYTES, WORD_BYTES } from "./constants.ts";
import { allocate, check, libc, syscall, writeInt64 } from "./libc.ts";

/**
 * The period of the signal. The tracer drains a node's full output pipe at each heartbeat, so the
 * period also bounds how long a node stays blocked on that pipe.
 */
export const HEARTBEAT_MS = 10;

/** A real-time signal that neither glibc nor Bun uses. */
const HEARTBEAT_SIGNAL = 47;

const CLOCK_MONOTONIC = 1;
const SIGACTION_BYTES = 152;

export class Heartbeat {
  readonly #timerId: number;
  /** A `struct itimerspec`: the timer's period, followed by the delay until it first fires. */
  readonly #schedule = allocate(2 * TIME_BYTES);

  constructor() {
    installHandler();
    const event = allocate(SIGEVENT.bytes);
    event.bytes.writeInt32LE(HEARTBEAT_SIGNAL, SIGEVENT.signal);
    event.bytes.writeInt32LE(SIGEV_THREAD_ID, SIGEVENT.notify);
    event.bytes.writeInt32LE(syscall(SYS.gettid), SIGEVENT.tid);
    const id = allocate(WORD_BYTES);
    check("timer_create", syscall(SYS.timer_create, CLOCK_MONOTONIC, event.address, id.address));
    this.#timerId = id.bytes.readInt32LE(0);
  }

  /**
   * Runs `work` with the signal turned on. The signal is off at all other times, so that it never
   * interrupts the rest of eddy.
   */
  during<Result>(work: () => Result): Result {
    this.#setPeriod(HEARTBEAT_MS);
    try {
      return work();
    } finally {
      this.#setPeriod(0);
    }
  }

  close(): void {
    syscall(SYS.timer_delete, this.#timerId);
  }

  #setPeriod(periodMs: number): void {
    const { bytes, address } = this.#schedule;
    writeInt64(bytes, WORD_BYTES, periodMs * 1e6);
    writeInt64(bytes, TIME_BYTES + WORD_BYTES, periodMs * 1e6);
    syscall(SYS.timer_settime, this.#timerId, 0, address);
  }
}

/**
 * Installs a signal handler that has no effect. A handler must be native code, so libc's harmless
 * `getpid` serves as one. SA_RESTART is not set, so the signal makes a blocked call fail with
 * EINTR.
 */
function installHandler(): void {
  const action = Buffer.alloc(SIGACTION_BYTES);
  writeInt64(action, 0, Number(libc.dlsym(null, Buffer.from("getpid\0"))));
  libc.sigaction(HEARTBEAT_SIGNAL, action, null);
}
