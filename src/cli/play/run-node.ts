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

/** Runs the test. If `signal` aborts, waits for the nodes to stop and resolves with undefined. */
export async function runNode(
  spec: RunSpec,
  clock: ClockKind,
  signal: AbortSignal,
  { observer, onRealTimeStart }: RunListener,
): Promise<Trial | undefined> {
  const startMs = performance.now();
  let fallback: Fallback | undefined;
  // Every run gets a new pool, because a worker loads the node's source only once and would miss
  // the user's later edits.
  await using pool = await openPool(spec, {
    isRealTime: clock === "real",
    jobs: 1,
    limits: JOURNAL_LIMITS,
    onFallback: (text) => {
      const isCostly = performance.now() - startMs >= COSTLY_FALLBACK_MS;
      fallback = { text, isCostly };
    },
  });
  const onStart = (chosen: ClockKind): void => {
    if (chosen === "real") onRealTimeStart(fallback);
  };
  return await pool.run(spec, signal, { observer, onStart });
}
