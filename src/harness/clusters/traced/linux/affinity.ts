/**
 * Pins the tracer to one core. The tracer is the thread that starts the nodes and controls them
 * with ptrace, and the nodes inherit its pin. The tracer and the nodes never run at the same time,
 * so one core is enough. Pinning saves time, because a context switch within a core is several
 * times faster than waking another core.
 */

import { SYS } from "../arch/index.ts";
import { allocate, libc, type NativeBuffer, syscall } from "./libc.ts";
import { listThreads } from "./procfs.ts";

const CPU_SET_BYTES = 128;

export class CorePin {
  readonly #tid = syscall(SYS.gettid);
  /** The cores that the thread was allowed to use before it was pinned. */
  readonly #allowed = allocate(CPU_SET_BYTES);

  /**
   * Pins this thread to one core. `index` selects from the cores that the thread is allowed to use.
   * Without `index`, the thread is pinned to its current core.
   */
  constructor(index?: number) {
    const { bytes, address } = this.#allowed;
    syscall(SYS.sched_getaffinity, this.#tid, CPU_SET_BYTES, address);
    const cores = Array.from({ length: 8 * CPU_SET_BYTES }, (_, core) => core).filter(
      (core) => (bytes[core >> 3]! & (1 << (core & 7))) !== 0,
    );
    const core = index === undefined ? libc.sched_getcpu() : cores[index % cores.length];
    if (core === undefined) return;
    const pinned = allocate(CPU_SET_BYTES);
    pinned.bytes[core >> 3] = 1 << (core & 7);
    setAffinity(this.#tid, pinned);
  }

  /**
   * Unpins every other thread of this process. Bun starts its JIT and GC threads on demand, and a
   * thread inherits the pin if the pinned thread starts it. If those threads stayed pinned, they
   * would take a fifth of the core's time during a short run.
   */
  releaseOtherThreads(): void {
    for (const tid of listThreads(process.pid)) {
      if (tid !== this.#tid) setAffinity(tid, this.#allowed);
    }
  }

  release(): void {
    setAffinity(this.#tid, this.#allowed);
    this.releaseOtherThreads();
  }
}

/** Ignores a failure, because pinning is only an optimisation. */
function setAffinity(tid: number, cores: NativeBuffer): void {
  syscall(SYS.sched_setaffinity, tid, CPU_SET_BYTES, cores.address);
}
