/** Measures the progress of a worker's virtual run (see speed.ts). */

import { readDescendantsCpuMs } from "../clusters/traced/linux/procfs.ts";
import { type Phase } from "../run/observer.ts";
import { type Clock } from "../run/time.ts";
import { type Progress } from "./speed.ts";

const REPORT_INTERVAL_MS = 500;

/** Reports from the start of the load, because starting the nodes is slow on either clock. */
export class ProgressMeter implements Disposable {
  readonly #onProgress: (progress: Progress, isFinal: boolean) => void;
  #clock: Clock | undefined;
  #previous: Progress | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(onProgress: (progress: Progress, isFinal: boolean) => void) {
    this.#onProgress = onProgress;
  }

  watch(clock: Clock): void {
    this.#clock = clock;
  }

  enter(phase: Phase): void {
    if (phase === "load") {
      this.#report(false);
      this.#timer = setInterval(() => this.#report(false), REPORT_INTERVAL_MS);
    } else if (phase === "end" && this.#timer !== undefined) {
      clearInterval(this.#timer);
      this.#report(true);
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #report(isFinal: boolean): void {
    const current = { virtualMs: this.#clock?.now() ?? 0, cpuMs: readCpuMs() };
    const previous = this.#previous ?? current;
    this.#previous = current;
    // The total drops when a thread ends.
    const cpuMs = Math.max(0, current.cpuMs - previous.cpuMs);
    this.#onProgress({ virtualMs: current.virtualMs - previous.virtualMs, cpuMs }, isFinal);
  }
}

/** Only a traced node has processes of its own in virtual time, and only Linux has tracing. */
function readCpuMs(): number {
  const { user, system } = process.cpuUsage();
  const nodesMs = process.platform === "linux" ? readDescendantsCpuMs(process.pid) : 0;
  return (user + system) / 1000 + nodesMs;
}
