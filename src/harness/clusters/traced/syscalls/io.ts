/**
 * Handlers for the system calls that block on a single file. Writes are not intercepted, which
 * saves several ptrace stops per message (see ../README.md).
 */

import { SYS } from "../arch/index.ts";
import { EAGAIN, ENOSYS, LOCK_NB, POLLIN, WORD_BYTES } from "../linux/constants.ts";
import { canReadBlock, close, isAnyReady } from "../linux/files.ts";
import { syscall } from "../linux/libc.ts";
import { type NodeClock } from "../node-clock.ts";
import { type Completion, PASS_THROUGH, type Thread, type Wait } from "../tracee.ts";
import { type Handler, type Handlers, type NodeContext } from "./handler.ts";
import { isRandomDevice, writeRandomBytes } from "./random.ts";

const STDERR_FD = 2;
const MSG_DONTWAIT = 0x40;

/**
 * How often a blocked `flock` is retried. The lock may be held by another node, so there is no
 * event that the tracer could wait for.
 */
const LOCK_RETRY_NS = 1e6;

export const IO_HANDLERS: Handlers = {
  read,
  readv,
  accept: (thread, { clock }) => whenReadable(thread, clock, false),
  accept4: (thread, { clock }) => whenReadable(thread, clock, false),
  recvfrom: receive(3),
  recvmsg: receive(2),
  flock: lock,
  // Report io_uring as unavailable, because the kernel would complete io_uring requests in real
  // time, outside the tracer's control. Language runtimes then fall back to epoll.
  io_uring_setup: () => -ENOSYS,
};

function read(thread: Thread, { clock, random }: NodeContext): Completion | Wait {
  const { registers, process } = thread;
  const fd = registers.intArgument(0);
  const byteCount = registers.argument(2);
  const copy = byteCount === 0 ? undefined : process.copyFile(fd);
  if (copy === undefined) return PASS_THROUGH;
  if (fd <= STDERR_FD || !isRandomDevice(copy)) return waitForInput(thread, clock, copy, false);
  close(copy);
  return writeRandomBytes(process.memory, registers.argument(1), byteCount, random);
}

function readv(thread: Thread, { clock, random }: NodeContext): Completion | Wait {
  const { registers, process } = thread;
  const { memory } = process;
  const copy = process.copyFile(registers.intArgument(0));
  if (copy === undefined) return PASS_THROUGH;
  if (!isRandomDevice(copy)) return waitForInput(thread, clock, copy, false);
  close(copy);
  let total = 0;
  for (let index = 0; index < registers.intArgument(2); index++) {
    // A struct iovec is an address and a length.
    const iovec = registers.argument(1) + 2 * WORD_BYTES * index;
    const length = memory.readWord(iovec + WORD_BYTES);
    const count = writeRandomBytes(memory, memory.readWord(iovec), length, random);
    total += count;
    if (count < length) break;
  }
  return total;
}

/** Makes the handler for a call that takes its `MSG_*` flags in the argument at `flagsIndex`. */
function receive(flagsIndex: number): Handler {
  return (thread, { clock }) =>
    whenReadable(thread, clock, (thread.registers.intArgument(flagsIndex) & MSG_DONTWAIT) !== 0);
}

function whenReadable(thread: Thread, clock: NodeClock, neverBlocks: boolean): Completion | Wait {
  const copy = thread.process.copyFile(thread.registers.intArgument(0));
  return copy === undefined ? PASS_THROUGH : waitForInput(thread, clock, copy, neverBlocks);
}

/**
 * Delays a read until it would not block, then lets the kernel execute the read. A non-blocking
 * read is delayed only if the thread is busy-waiting, and then only briefly. `copy` is the tracer's
 * duplicate of the node's descriptor. This function takes ownership of `copy`.
 */
function waitForInput(
  thread: Thread,
  clock: NodeClock,
  copy: number,
  neverBlocks: boolean,
): Completion | Wait {
  const files = [{ fd: copy, events: POLLIN }];
  const isReady = isAnyReady(files);
  if (!isReady && (neverBlocks || !canReadBlock(copy))) {
    const delayNs = thread.busyWait.nextPollDelayNs();
    if (delayNs > 0) {
      return { deadlineNs: clock.nowNs + delayNs, files, onTimeout: () => PASS_THROUGH };
    }
  } else {
    thread.busyWait.reset();
    if (!isReady) return { deadlineNs: Infinity, files };
  }
  close(copy);
  return PASS_THROUGH;
}

/**
 * Emulates a blocking `flock` by retrying a non-blocking one. A lock belongs to the open file
 * description, so the tracer can take the lock for the node through a duplicate of the node's
 * descriptor.
 */
function lock(thread: Thread, node: NodeContext): Completion | Wait {
  const { registers, process } = thread;
  const operation = registers.intArgument(1);
  if ((operation & LOCK_NB) !== 0) return PASS_THROUGH;
  const copy = process.copyFile(registers.intArgument(0));
  if (copy === undefined) return PASS_THROUGH;
  const result = syscall(SYS.flock, copy, operation | LOCK_NB);
  close(copy);
  if (result !== -EAGAIN) return result;
  return { deadlineNs: node.clock.nowNs + LOCK_RETRY_NS, onTimeout: () => lock(thread, node) };
}
