/**
 * Emulates alarm, interval timers, POSIX timers and timerfd on the node's virtual clock. The
 * kernel's own timers are never armed.
 */

import { SYS } from "../arch/index.ts";
import { TracerLimit } from "../limit.ts";
import {
  EINVAL,
  POLLIN,
  SIGALRM,
  SIGEV_NONE,
  SIGEV_THREAD_ID,
  SIGEVENT,
  TIME_BYTES,
  WORD_BYTES,
} from "../linux/constants.ts";
import { close, isAnyReady } from "../linux/files.ts";
import { allocate, syscall, writeInt64 } from "../linux/libc.ts";
import { isEventFile } from "../linux/procfs.ts";
import { MIN_STEP_NS, type NodeClock } from "../node-clock.ts";
import { type KernelTimer, type TimerTable } from "../timer-table.ts";
import { PASS_THROUGH, type Process, type Thread } from "../tracee.ts";
import { type Handler, type Handlers } from "./handler.ts";
import {
  CLOCK_MONOTONIC,
  clockOrigin,
  readTime,
  type TimeFormat,
  TIMER_ABSTIME,
  TIMESPEC,
  TIMEVAL,
  writeTime,
} from "./time-structs.ts";

const ITIMER_REAL = 0;
const SI_TIMER = -2;

/** Layout of siginfo_t for a timer's signal. */
const SIGINFO = { bytes: 128, signal: 0, code: 8, timerId: 16, value: 24 };

const ALARM_KEY = "alarm";
const POSIX_PREFIX = "posix ";
const posixKey = (id: number): string => `${POSIX_PREFIX}${id}`;
const fileKey = (fd: number): string => `fd ${fd}`;

export const TIMER_HANDLERS: Handlers = {
  alarm({ registers, process }, { clock, timers }) {
    const timer = alarmTimer(process, timers);
    const remainingNs = remainingTime(timer, clock);
    const seconds = registers.intArgument(0) >>> 0;
    timer.dueNs = seconds === 0 ? Infinity : clock.nowNs + seconds * 1e9;
    timer.intervalNs = 0;
    return remainingNs === 0 ? 0 : Math.max(1, Math.round(remainingNs / 1e9));
  },

  setitimer({ registers, process }, { clock, timers }) {
    // Interval timers other than ITIMER_REAL count CPU time. They never fire, because computation
    // takes no virtual time.
    if (registers.intArgument(0) !== ITIMER_REAL) return 0;
    const timer = alarmTimer(process, timers);
    writeSetting(timer, clock, registers.argument(2), TIMEVAL);
    const address = registers.argument(1);
    if (address !== 0) {
      arm(timer, clock, address, TIMEVAL, false);
    } else {
      timer.dueNs = Infinity;
      timer.intervalNs = 0;
    }
    return 0;
  },

  getitimer({ registers, process }, { clock, timers }) {
    if (registers.intArgument(0) !== ITIMER_REAL) return PASS_THROUGH;
    writeSetting(alarmTimer(process, timers), clock, registers.argument(1), TIMEVAL);
    return 0;
  },

  // Let the kernel run this call, to validate the arguments and allocate the timer's ID.
  timer_create({ registers, process }, { timers }) {
    const clockId = registers.intArgument(0);
    const eventAddress = registers.argument(1);
    const idAddress = registers.argument(2);
    return {
      onReturn(result) {
        if (result < 0) return;
        const id = process.memory.readInt32(idAddress);
        timers.add(posixTimer(process, id, clockId, eventAddress));
      },
    };
  },
  timer_settime: setTime(findPosixTimer),
  timer_gettime: getTime(findPosixTimer),
  timer_delete({ registers, process }, { timers }) {
    timers.delete(process, posixKey(registers.intArgument(0)));
    return PASS_THROUGH;
  },

  // The node gets an eventfd instead of a timerfd. An eventfd takes the same flags and behaves the
  // same when it is read or polled, and the tracer can write to it when the timer fires.
  timerfd_create(thread, { timers }) {
    const clockId = thread.registers.intArgument(0);
    thread.registers.replaceSyscall(SYS.eventfd2);
    thread.registers.setArgument(0, 0);
    thread.storeRegisters();
    return {
      onReturn(fd) {
        restoreFirstArgument(thread, clockId);
        if (fd >= 0) timers.add(fileTimer(thread.process, fd, clockId));
      },
    };
  },
  timerfd_settime: setTime(findFileTimer),
  timerfd_gettime: getTime(findFileTimer),
  close({ registers, process }, { timers }) {
    timers.delete(process, fileKey(registers.intArgument(0)));
    return PASS_THROUGH;
  },
};

/** An exec deletes a process's POSIX timers, but keeps its alarm. */
export function deletePosixTimers(process: Process, timers: TimerTable): void {
  timers.deleteAll(process, (key) => key.startsWith(POSIX_PREFIX));
}

type TimerFinder = (timers: TimerTable, process: Process, id: number) => KernelTimer | undefined;

function findPosixTimer(timers: TimerTable, process: Process, id: number): KernelTimer | undefined {
  return timers.get(process, posixKey(id));
}

/**
 * Finds a timerfd by the process that created it and by the descriptor that timerfd_create
 * returned. The tracer does not follow a timerfd through dup or fork, so this function throws a
 * TracerLimit for such a copy. Timerfds are emulated with eventfds, so a copy shows up as an
 * eventfd that has no timer.
 */
function findFileTimer(timers: TimerTable, process: Process, fd: number): KernelTimer | undefined {
  const timer = timers.get(process, fileKey(fd));
  if (timer === undefined && isEventFile(process.pid, fd)) {
    throw new TracerLimit("uses a duplicated or inherited timerfd, which is not supported");
  }
  return timer;
}

/**
 * Restores a system call's first argument after a handler has changed it. This is needed because
 * compilers assume that a system call preserves its argument registers. On arm64, however, the
 * first argument's register receives the result and must be left alone. The registers are therefore
 * stored only if restoring the argument did not overwrite the result.
 */
function restoreFirstArgument(thread: Thread, value: number): void {
  const { registers } = thread;
  const { result } = registers;
  registers.setArgument(0, value);
  if (registers.result === result) thread.storeRegisters();
}

function setTime(find: TimerFinder): Handler {
  return ({ registers, process }, { clock, timers }) => {
    const timer = find(timers, process, registers.intArgument(0));
    if (timer === undefined) return -EINVAL;
    writeSetting(timer, clock, registers.argument(3), TIMESPEC);
    const isAbsolute = (registers.intArgument(1) & TIMER_ABSTIME) !== 0;
    arm(timer, clock, registers.argument(2), TIMESPEC, isAbsolute);
    return 0;
  };
}

function getTime(find: TimerFinder): Handler {
  return ({ registers, process }, { clock, timers }) => {
    const timer = find(timers, process, registers.intArgument(0));
    if (timer === undefined) return -EINVAL;
    writeSetting(timer, clock, registers.argument(1), TIMESPEC);
    return 0;
  };
}

/**
 * Sets a timer from a struct itimerspec or itimerval. The struct holds the interval and then the
 * first expiry. An expiry of zero disarms the timer.
 */
function arm(
  timer: KernelTimer,
  clock: NodeClock,
  address: number,
  format: TimeFormat,
  isAbsolute: boolean,
): void {
  const { memory } = timer.process;
  const expiryAddress = address + TIME_BYTES;
  const expiryNs = readTime(memory, expiryAddress, format);
  timer.intervalNs = readTime(memory, address, format);
  timer.reset?.();
  if (expiryNs === 0) timer.dueNs = Infinity;
  else if (!isAbsolute) timer.dueNs = clock.nowNs + expiryNs + MIN_STEP_NS;
  else timer.dueNs = readTime(memory, expiryAddress, format, clockOrigin(timer.clockId));
}

/**
 * Writes a timer's interval and remaining time to the struct itimerspec or itimerval at `address`.
 * Does nothing if the address is null.
 */
function writeSetting(
  timer: KernelTimer,
  clock: NodeClock,
  address: number,
  format: TimeFormat,
): void {
  if (address === 0) return;
  const { memory } = timer.process;
  writeTime(memory, address, format, timer.intervalNs);
  writeTime(memory, address + TIME_BYTES, format, remainingTime(timer, clock));
}

function remainingTime({ dueNs }: KernelTimer, clock: NodeClock): number {
  return dueNs === Infinity ? 0 : Math.max(1, dueNs - MIN_STEP_NS - clock.nowNs);
}

function alarmTimer(process: Process, timers: TimerTable): KernelTimer {
  return (
    timers.get(process, ALARM_KEY) ??
    timers.add({
      process,
      key: ALARM_KEY,
      clockId: CLOCK_MONOTONIC,
      dueNs: Infinity,
      intervalNs: 0,
      fire() {
        syscall(SYS.kill, process.pid, SIGALRM);
        process.mayHaveSignals = true;
      },
    })
  );
}

function posixTimer(
  process: Process,
  id: number,
  clockId: number,
  eventAddress: number,
): KernelTimer {
  const event = Buffer.alloc(SIGEVENT.bytes);
  if (eventAddress === 0) {
    event.writeInt32LE(SIGALRM, SIGEVENT.signal);
    event.writeInt32LE(id, SIGEVENT.value);
  } else {
    process.memory.read(eventAddress, SIGEVENT.bytes).copy(event);
  }
  const signal = event.readInt32LE(SIGEVENT.signal);
  const notify = event.readInt32LE(SIGEVENT.notify);

  const info = allocate(SIGINFO.bytes);
  info.bytes.writeInt32LE(signal, SIGINFO.signal);
  info.bytes.writeInt32LE(SI_TIMER, SIGINFO.code);
  info.bytes.writeInt32LE(id, SIGINFO.timerId);
  event.copy(info.bytes, SIGINFO.value, SIGEVENT.value, SIGEVENT.value + WORD_BYTES);

  function fire(): void {
    if (notify === SIGEV_NONE) return;
    if (notify === SIGEV_THREAD_ID) {
      const tid = event.readInt32LE(SIGEVENT.tid);
      syscall(SYS.rt_tgsigqueueinfo, process.pid, tid, signal, info.address);
    } else {
      syscall(SYS.rt_sigqueueinfo, process.pid, signal, info.address);
    }
    process.mayHaveSignals = true;
  }
  return { process, key: posixKey(id), clockId, dueNs: Infinity, intervalNs: 0, fire };
}

function fileTimer(process: Process, fd: number, clockId: number): KernelTimer {
  /** The tracer's own descriptor for the eventfd that stands in for the timerfd. */
  const copy = process.copyFile(fd)!;
  const counter = allocate(WORD_BYTES);
  return {
    process,
    key: fileKey(fd),
    clockId,
    dueNs: Infinity,
    intervalNs: 0,
    fire(expirationCount) {
      writeInt64(counter.bytes, 0, expirationCount);
      syscall(SYS.write, copy, counter.address, WORD_BYTES);
    },
    reset() {
      if (!isAnyReady([{ fd: copy, events: POLLIN }])) return;
      syscall(SYS.read, copy, counter.address, WORD_BYTES);
    },
    close: () => close(copy),
  };
}
