/** Runs a user's node once for the playground: in virtual time if that works, or else in real time. */

import { type Fallback } from "../../play/own-node.ts";
import { openPool, type Trial } from "../../harness/pool/pool.ts";
import { type RunObserver } from "../../harness/run/observer.ts";
import { type ClockKind, type RunSpec } from "../../harness/spec.ts";
import { JOURNAL_LIMITS } from "../../harness/store/journal.ts";

export interface RunListener {
  readonly observer: RunObserver;
  /** Called when a run starts in real time. `fallback` says why, unless real time was requested. */
  onRealTimeStart(fallback: Fallback | undefined): void;
}

/**
 * After a fallback to real time, the playground's page tries virtual time again whenever the user
 * saves the node's source. The page does not try again if the failed attempt took at least this
 * long.
 */
const COSTLY_FALLBACK_MS = 8000;

/** The user is waiting, so abandon a virtual-time run that falls this far behind real time. */
const MAX_LAG_MS = 4000;

export class PlayedNode {
  /**
   * A fallback to real time that the playground's page has not been told about yet. The worker pool
   * can decide to fall back just as a virtual-time run finishes, if the run was slower than real
   * time. That run's result is still used, so this field stays set until the next run, which then
   * skips virtual time.
   */
  #pendingFallback: Fallback | undefined;

  /** Runs the test. If `signal` aborts, waits for the nodes to stop and resolves with undefined. */
  async run(
    spec: RunSpec,
    clock: ClockKind,
    signal: AbortSignal,
    { observer, onRealTimeStart }: RunListener,
  ): Promise<Trial | undefined> {
    const startMs = performance.now();
    // Every run gets a new pool, because a worker loads the node's source only once and would miss
    // the user's later edits.
    await using pool = await openPool(spec, {
      isRealTime: clock === "real" || this.#pendingFallback !== undefined,
      jobs: 1,
      limits: JOURNAL_LIMITS,
      maxLagMs: MAX_LAG_MS,
      onFallback: (text) => {
        const isCostly = performance.now() - startMs >= COSTLY_FALLBACK_MS;
        this.#pendingFallback = { text, isCostly };
      },
    });
    const onStart = (chosen: ClockKind): void => {
      if (chosen === "virtual") return;
      onRealTimeStart(this.#pendingFallback);
      this.#pendingFallback = undefined;
    };
    return await pool.run(spec, signal, { observer, onStart });
  }
}
