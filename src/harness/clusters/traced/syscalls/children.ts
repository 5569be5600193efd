/** Handlers for the system calls that wait for a child process. */

import { SYS } from "../arch/index.ts";
import { WNOHANG } from "../linux/constants.ts";
import { syscall } from "../linux/libc.ts";
import { readPidfdTarget } from "../linux/procfs.ts";
import { type NodeClock } from "../node-clock.ts";
import { type Completion, PASS_THROUGH, type Process, type Thread, type Wait } from "../tracee.ts";
import { type Handlers } from "./handler.ts";

// The ID types of waitid.
const P_PID = 1;
const P_PIDFD = 3;

export const CHILD_HANDLERS: Handlers = {
  wait4(thread, { clock }) {
    const { registers } = thread;
    const pid = registers.intArgument(0);
    return waitForChild(thread, clock, pid > 0 ? pid : undefined, registers.intArgument(2));
  },

  waitid(thread, { clock }) {
    const { registers, process } = thread;
    const idType = registers.intArgument(0);
    const id = registers.intArgument(1);
    const options = registers.intArgument(3);
    if (idType !== P_PIDFD) {
      return waitForChild(thread, clock, idType === P_PID ? id : undefined, options);
    }
    // Look up the pidfd's process, because that process might not be a child, and then the call
    // must not block. For example, a Go program detects pidfd support by waiting for itself.
    const pid = readPidfdTarget(process.pid, id);
    return pid === undefined ? PASS_THROUGH : waitForChild(thread, clock, pid, options);
  },
};

/**
 * Waits for the child with this `pid`, or for any child if `pid` is undefined. A wait for a process
 * group is treated as a wait for any child.
 */
function waitForChild(
  thread: Thread,
  clock: NodeClock,
  pid: number | undefined,
  options: number,
): Completion | Wait {
  const isReady = (): boolean => canReturn(thread.process, pid);
  if (isReady()) return PASS_THROUGH;
  if ((options & WNOHANG) === 0) return { deadlineNs: Infinity, isReady };
  return {
    deadlineNs: clock.nowNs + thread.busyWait.nextPollDelayNs(),
    isReady,
    onTimeout: () => PASS_THROUGH,
  };
}

/** True if a wait can return now: a matching child has exited, or no matching child is left. */
function canReturn(parent: Process, pid: number | undefined): boolean {
  let hasRunningChild = false;
  for (const child of parent.children) {
    if (pid !== undefined && child.pid !== pid) continue;
    if (!child.hasExited) hasRunningChild = true;
    else if (isUnreaped(child)) return true;
    else parent.children.delete(child);
  }
  return !hasRunningChild;
}

/**
 * True if an exited child is still a zombie. Signal 0 sends nothing, and only checks that the
 * process exists.
 */
function isUnreaped(child: Process): boolean {
  return syscall(SYS.kill, child.pid, 0) === 0;
}
