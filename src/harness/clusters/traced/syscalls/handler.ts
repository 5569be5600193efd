/** The interface between the scheduler and the system call handlers. */

import { type Random } from "../../../run/random.ts";
import { type SyscallName } from "../arch/architecture.ts";
import { type NodeClock } from "../node-clock.ts";
import { type TimerTable } from "../timer-table.ts";
import { type Completion, type Thread, type Wait } from "../tracee.ts";

/** The state of one node, shared by all its processes. */
export interface NodeContext {
  readonly clock: NodeClock;
  /** The source of the node's random bytes. */
  readonly random: Random;
  readonly timers: TimerTable;
  readonly threads: readonly Thread[];
}

/**
 * Handles a system call before the kernel executes it. The call's arguments are in
 * `thread.registers`. The handler returns a Completion if the call can end now, or a Wait if the
 * call would block. To fail the call, the handler throws BadAddress or InvalidArgument. To end the
 * test because virtual time does not support the call, the handler throws TracerLimit.
 */
export type Handler = (thread: Thread, node: NodeContext) => Completion | Wait;

export type Handlers = Readonly<Partial<Record<SyscallName, Handler>>>;

/** Fails the current system call with EINVAL. */
export class InvalidArgument extends Error {
  override readonly name = "InvalidArgument";
}
