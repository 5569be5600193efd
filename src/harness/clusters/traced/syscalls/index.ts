/** All system call handlers, by number. The seccomp filter lets all other calls run untraced. */

import { SYS } from "../arch/index.ts";
import { PASS_THROUGH } from "../tracee.ts";
import { CHILD_HANDLERS } from "./children.ts";
import { CLOCK_HANDLERS } from "./clocks.ts";
import { CPU_HANDLERS } from "./cpus.ts";
import { FUTEX_HANDLERS } from "./futex.ts";
import { type Handler, type Handlers } from "./handler.ts";
import { IO_HANDLERS } from "./io.ts";
import { POLLING_HANDLERS } from "./polling.ts";
import { RANDOM_HANDLERS } from "./random.ts";
import { SIGNAL_HANDLERS } from "./signals.ts";
import { TCP_HANDLERS } from "./tcp.ts";
import { TIMER_HANDLERS } from "./timers.ts";

const BY_NAME: Handlers = {
  ...CHILD_HANDLERS,
  ...CLOCK_HANDLERS,
  ...CPU_HANDLERS,
  ...FUTEX_HANDLERS,
  ...IO_HANDLERS,
  ...POLLING_HANDLERS,
  ...RANDOM_HANDLERS,
  ...SIGNAL_HANDLERS,
  ...TCP_HANDLERS,
  ...TIMER_HANDLERS,
  exit(thread) {
    thread.exiting = "thread";
    return PASS_THROUGH;
  },
  exit_group(thread) {
    thread.exiting = "process";
    return PASS_THROUGH;
  },
};

const NUMBERS = new Map(Object.entries(SYS));

export const HANDLERS: ReadonlyMap<number, Handler> = new Map(
  Object.entries(BY_NAME).flatMap(([name, handler]) => {
    const number = NUMBERS.get(name);
    return number === undefined ? [] : [[number, handler] as const];
  }),
);
