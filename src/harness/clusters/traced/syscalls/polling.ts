/**
 * Handlers for poll, select and epoll. The tracer waits in virtual time until a file is ready, and
 * then lets the kernel run the call and fill in the results.
 */

import { POLLFD, POLLIN, POLLOUT, POLLPRI, WORD_BYTES } from "../linux/constants.ts";
import { close, isAnyReady, type WatchedFile } from "../linux/files.ts";
import { type ProcessMemory, transferBuffer } from "../linux/memory.ts";
import { type NodeClock } from "../node-clock.ts";
import { type Completion, PASS_THROUGH, type Thread, type Wait } from "../tracee.ts";
import { type Handlers, InvalidArgument } from "./handler.ts";
import { readSignalSet } from "./signals.ts";
import {
  readTime,
  readUnnormalisedTimeval,
  type TimeFormat,
  TIMESPEC,
  TIMEVAL,
  writeTime,
} from "./time-structs.ts";

/** The kernel's default limit on open files per process. */
const MAX_FILES = 1024 * 1024;

/** The event that each of select's three descriptor sets (arguments 1 to 3) waits for. */
const SELECT_EVENTS = [POLLIN, POLLOUT, POLLPRI];

interface Timeout {
  readonly durationNs: number;
  /**
   * Writes the remaining time to the caller's timeout struct. Defined only for ppoll, select and
   * pselect6, because the other calls do not report the remaining time.
   */
  readonly update?: (remainingNs: number) => void;
}

interface PollRequest {
  /** The files to wait for. The descriptor numbers are those of the node, not of the tracer. */
  readonly files: readonly WatchedFile[];
  readonly timeout: Timeout;
  readonly signalMaskAddress: number;
  /** Marks every file as not ready in the call's output. */
  readonly clearResults?: () => void;
}

export const POLLING_HANDLERS: Handlers = {
  poll: (thread, { clock }) => poll(thread, clock, millisecondTimeout(thread, 2), 0),
  ppoll: (thread, { clock }) =>
    poll(thread, clock, updatedTimeout(thread, 2, TIMESPEC), thread.registers.argument(3)),

  select: (thread, { clock }) => select(thread, clock, updatedTimeout(thread, 4, TIMEVAL), 0),
  pselect6(thread, { clock }) {
    // The last argument points to a struct whose first field points to the signal mask.
    const indirect = thread.registers.argument(5);
    const maskAddress = indirect === 0 ? 0 : thread.process.memory.readWord(indirect);
    return select(thread, clock, updatedTimeout(thread, 4, TIMESPEC), maskAddress);
  },

  epoll_wait: (thread, { clock }) => epoll(thread, clock, millisecondTimeout(thread, 3), 0),
  epoll_pwait: (thread, { clock }) =>
    epoll(thread, clock, millisecondTimeout(thread, 3), thread.registers.argument(4)),
  epoll_pwait2(thread, { clock }) {
    const { registers, process } = thread;
    const durationNs = readTime(process.memory, registers.argument(3), TIMESPEC);
    return epoll(thread, clock, { durationNs }, registers.argument(4));
  },
};

function millisecondTimeout({ registers }: Thread, index: number): Timeout {
  const timeoutMs = registers.intArgument(index);
  return { durationNs: timeoutMs < 0 ? Infinity : timeoutMs * 1e6 };
}

/** Reads the timeout of a call that, on return, overwrites its timeout with the remaining time. */
function updatedTimeout(thread: Thread, index: number, format: TimeFormat): Timeout {
  const { memory } = thread.process;
  const address = thread.registers.argument(index);
  const durationNs =
    format === TIMEVAL
      ? readUnnormalisedTimeval(memory, address)
      : readTime(memory, address, format);
  if (durationNs === 0 || durationNs === Infinity) return { durationNs };
  return { durationNs, update: (remainingNs) => writeTime(memory, address, format, remainingNs) };
}

function poll(
  thread: Thread,
  clock: NodeClock,
  timeout: Timeout,
  signalMaskAddress: number,
): Completion | Wait {
  const { memory } = thread.process;
  const address = thread.registers.argument(0);
  const byteCount = fileCount(thread, 1) * POLLFD.bytes;
  const entries = memory.read(address, byteCount);
  const files: WatchedFile[] = [];
  for (let offset = 0; offset < byteCount; offset += POLLFD.bytes) {
    const fd = entries.readInt32LE(offset + POLLFD.fd);
    if (fd >= 0) files.push({ fd, events: entries.readUInt16LE(offset + POLLFD.events) });
  }
  const clearResults = (): void => clearReturnedEvents(memory, address, byteCount);
  return waitForFiles(thread, clock, { files, timeout, signalMaskAddress, clearResults });
}

function clearReturnedEvents(memory: ProcessMemory, address: number, byteCount: number): void {
  const entries = memory.read(address, byteCount);
  for (let offset = 0; offset < byteCount; offset += POLLFD.bytes) {
    entries.writeUInt16LE(0, offset + POLLFD.revents);
  }
  memory.write(address, byteCount);
}

function select(
  thread: Thread,
  clock: NodeClock,
  timeout: Timeout,
  signalMaskAddress: number,
): Completion | Wait {
  const { memory } = thread.process;
  const fdLimit = fileCount(thread, 0);
  const byteCount = Math.ceil(fdLimit / (8 * WORD_BYTES)) * WORD_BYTES;
  const sets = SELECT_EVENTS.map((events, index) => ({
    events,
    address: thread.registers.argument(index + 1),
  })).filter(({ address }) => address !== 0);

  const files: WatchedFile[] = [];
  for (const { events, address } of sets) {
    const bits = memory.read(address, byteCount);
    for (let fd = 0; fd < fdLimit; fd++) {
      if ((bits[fd >> 3]! & (1 << (fd & 7))) !== 0) files.push({ fd, events });
    }
  }
  function clearResults(): void {
    transferBuffer(byteCount).fill(0, 0, byteCount);
    for (const { address } of sets) memory.write(address, byteCount);
  }
  return waitForFiles(thread, clock, { files, timeout, signalMaskAddress, clearResults });
}

function fileCount({ registers }: Thread, index: number): number {
  const count = registers.intArgument(index);
  if (count < 0 || count > MAX_FILES) throw new InvalidArgument();
  return count;
}

/** Waits for the epoll descriptor itself, which is readable whenever it has events to report. */
function epoll(
  thread: Thread,
  clock: NodeClock,
  timeout: Timeout,
  signalMaskAddress: number,
): Completion | Wait {
  const files = [{ fd: thread.registers.intArgument(0), events: POLLIN }];
  return waitForFiles(thread, clock, { files, timeout, signalMaskAddress });
}

function waitForFiles(thread: Thread, clock: NodeClock, request: PollRequest): Completion | Wait {
  const { process } = thread;
  const { timeout, clearResults } = request;
  const signalMask = readSignalSet(process.memory, request.signalMaskAddress);
  const deadlineNs = clock.deadlineAfter(timeout.durationNs);

  function enterKernel(): Completion {
    thread.busyWait.reset();
    const { update } = timeout;
    if (update === undefined) return PASS_THROUGH;
    // The kernel computes the remaining time from the real clock. Overwrite the kernel's result
    // with the remaining virtual time.
    return { onReturn: () => update(clock.remainingTimeout(deadlineNs)) };
  }

  function onTimeout(): number {
    clearResults?.();
    timeout.update?.(0);
    return 0;
  }

  // Copy the node's descriptors into the tracer, so that the tracer can poll the files itself.
  const files: WatchedFile[] = [];
  try {
    for (const { fd, events } of request.files) {
      const copy = process.copyFile(fd);
      if (copy !== undefined) files.push({ fd: copy, events });
    }
  } catch (error) {
    for (const { fd } of files) close(fd);
    throw error;
  }
  // If a descriptor could not be copied, it is not open in the node. Such a descriptor counts as
  // ready, because the kernel reports it without blocking.
  const isReady = files.length < request.files.length || isAnyReady(files);
  const isNonBlocking = timeout.durationNs === 0;
  const delayNs = isNonBlocking && !isReady ? thread.busyWait.nextPollDelayNs() : 0;
  if (isReady || (isNonBlocking && delayNs === 0)) {
    for (const { fd } of files) close(fd);
    return isReady ? enterKernel() : onTimeout();
  }
  if (!isNonBlocking) thread.busyWait.reset();
  return {
    deadlineNs: deadlineNs + delayNs,
    files,
    signalMask,
    onTimeout,
    onReady: enterKernel,
    onSignal: enterKernel,
  };
}
