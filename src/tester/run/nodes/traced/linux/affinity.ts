/**
 * Pins the tracer, and so the nodes that it starts, to one core. They only ever run in turn, and a
 * context switch within a core is several times faster than waking another core.
 */

import { readdirSync } from "node:fs";
import { SYS } from "../arch/index.ts";
import { allocate, libc, syscall } from "./libc.ts";

const CPU_SET_BYTES = 128;
const THIS_THREAD = 0;

/**
 * Pins this thread to the `index`th core that it may use, or by default to its current core. Returns a
 * function that undoes it.
 */
export function pinToCore(index?: number): () => void {
  const allowed = allocate(CPU_SET_BYTES);
  if (syscall(SYS.sched_getaffinity, THIS_THREAD, CPU_SET_BYTES, allowed.address) < 0) {
    return () => {};
  }
  const cores = Array.from({ length: 8 * CPU_SET_BYTES }, (_, core) => core).filter(
    (core) => (allowed.bytes[core >> 3]! & (1 << (core & 7))) !== 0,
  );
  const core = index === undefined ? libc.sched_getcpu() : cores[index % cores.length]!;
  const pinned = allocate(CPU_SET_BYTES);
  pinned.bytes[core >> 3] = 1 << (core & 7);
  syscall(SYS.sched_setaffinity, THIS_THREAD, CPU_SET_BYTES, pinned.address);

  return () => {
    // Threads that Bun started in the meantime have inherited the pin.
    for (const tid of readdirSync("/proc/self/task")) {
      syscall(SYS.sched_setaffinity, Number(tid), CPU_SET_BYTES, allowed.address);
    }
  };
}
