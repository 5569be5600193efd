/**
 * Makes every TCP socket send at once. Nagle's algorithm and TCP_CORK hold data back until a kernel
 * timer fires. That timer runs in real time, so the virtual clock would skip far past it.
 */

import { SYS } from "../arch/index.ts";
import { close } from "../linux/files.ts";
import { allocate, syscall } from "../linux/libc.ts";
import { type Completion, PASS_THROUGH, type Thread } from "../tracee.ts";
import { type Handlers } from "./handler.ts";

const IPPROTO_TCP = 6;
const TCP_NODELAY = 1;
const TCP_CORK = 3;

const ENABLED = allocate(Int32Array.BYTES_PER_ELEMENT);
ENABLED.bytes.writeInt32LE(1);

export const TCP_HANDLERS: Handlers = {
  connect: prepareSocket,
  // An accepted socket inherits the option from the listening socket.
  listen: prepareSocket,

  setsockopt(thread) {
    const level = thread.registers.intArgument(1);
    const option = thread.registers.intArgument(2);
    const controlsDelay = level === IPPROTO_TCP && (option === TCP_NODELAY || option === TCP_CORK);
    return controlsDelay && setNoDelay(thread) ? 0 : PASS_THROUGH;
  },
};

function prepareSocket(thread: Thread): Completion {
  setNoDelay(thread);
  return PASS_THROUGH;
}

/** Sets TCP_NODELAY on the call's first argument. Returns false if that is not a TCP socket. */
function setNoDelay({ registers, process }: Thread): boolean {
  const copy = process.copyFile(registers.intArgument(0));
  if (copy === undefined) return false;
  const { address, bytes } = ENABLED;
  const result = syscall(SYS.setsockopt, copy, IPPROTO_TCP, TCP_NODELAY, address, bytes.length);
  close(copy);
  return result === 0;
}
