/**
 * Runs one test of a user's node for the playground. The test runs in virtual time if that works,
 * and otherwise falls back to real time.
 */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClockKind, type Fallback } from "../../play/own-node.ts";
import { failuresIn, type CheckedRun, type Failure } from "../../tester/tester.ts";
import { type EventJournal } from "../../tester/system.ts";
import { openPool, withClock, type Trial } from "../search/pool.ts";
import { checkOutcome, makeInstance } from "../test/instance.ts";
import { makeRunner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";

export interface FinishedRun {
  /** The command as it ran, with the clock that was used. */
  readonly command: TestCommand;
  readonly checked: CheckedRun;
  readonly failures: readonly Failure[];
  /** The number of network events that were left out of the journal because of its size limit. */
  readonly omittedEvents: number;
}

/**
 * Receives the events of a run. A real-time run reports its progress and writes to the journal as
 * it goes. A virtual-time run reports no progress, and writes to the journal only when it ends.
 */
export interface RunListener {
  readonly journal: EventJournal;
  onFallback(fallback: Fallback): void;
  onRealTimeStart(): void;
  onInitialized(node: string): void;
  onLoad(): void;
}

/**
 * After a fallback to real time, the playground's page tries virtual time again whenever the user
 * saves the node's source. The page does not try again if the failed attempt took at least this
 * long.
 */
const COSTLY_FALLBACK_MS = 8000;

/** The user is waiting, so abandon a virtual-time run that falls this far behind real time. */
const MAX_LAG_MS = 4000;

export class PlayRunner {
  /**
   * A fallback to real time that the playground's page has not been told about yet. The worker pool
   * can decide to fall back just as a virtual-time run finishes, if the run was slower than real
   * time. That run's result is still used, so this field stays set until the next run, which then
   * skips virtual time.
   */
  #pendingFallback: Fallback | undefined;

  /** Runs the test. If `signal` aborts, waits for the nodes to stop and resolves with undefined. */
  async run(
    command: TestCommand,
    clock: ClockKind,
    signal: AbortSignal,
    listener: RunListener,
  ): Promise<FinishedRun | undefined> {
    if (clock === "virtual") {
      const trial = this.#pendingFallback ? undefined : await this.#runVirtual(command, signal);
      if (trial !== undefined) return copyToJournal(trial, listener.journal);
      if (this.#pendingFallback !== undefined) listener.onFallback(this.#pendingFallback);
      this.#pendingFallback = undefined;
    }
    if (signal.aborted) return undefined;
    return runInRealTime(withClock(command, "real"), signal, listener);
  }

  /**
   * Runs the test in virtual time. Resolves with undefined if the run is aborted, or if the worker
   * pool falls back to real time before the run finishes. Every run gets a new pool, because a
   * worker loads the node's source only once and would miss the user's later edits.
   */
  async #runVirtual(command: TestCommand, signal: AbortSignal): Promise<Trial | undefined> {
    const startMs = performance.now();
    const abandoned = new AbortController();
    const pool = await openPool(command, {
      jobs: 1,
      onFallback: (text) => {
        const isCostly = performance.now() - startMs >= COSTLY_FALLBACK_MS;
        this.#pendingFallback = { text, isCostly };
        abandoned.abort();
      },
    });
    try {
      return await pool.run(command, AbortSignal.any([signal, abandoned.signal]), {
        isDetailed: true,
        maxLagMs: MAX_LAG_MS,
      });
    } finally {
      await pool.close();
    }
  }
}

/** Copies the events, logs and violations of a finished virtual-time run into the journal. */
function copyToJournal(trial: Trial, journal: EventJournal): FinishedRun {
  const { command, checked, outcome, events, logs, omittedEvents } = trial;
  for (const event of events) journal.recordEvent(event.type, event, event.timeMs);
  for (const { node, text, timeMs } of logs) journal.log(node, text, timeMs);
  journal.recordViolations(outcome.violations);
  return { command, checked, failures: failuresIn(checked, outcome.violations), omittedEvents };
}

async function runInRealTime(
  command: TestCommand,
  signal: AbortSignal,
  { journal, onRealTimeStart, onInitialized, onLoad }: RunListener,
): Promise<FinishedRun | undefined> {
  using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-play-"));
  const runner = await makeRunner(command);
  onRealTimeStart();
  const outcome = await runner.run(command, {
    directory: directory.path,
    signal,
    onLog: journal.log,
    observer: {
      phase(phase) {
        if (phase === "load") onLoad();
      },
      network(event, packet, timeMs) {
        if (packet.content["type"] === "init_ok") onInitialized(packet.src);
        journal.recordEvent(event, packet, timeMs);
      },
    },
  });
  if (outcome.end === "aborted") return undefined;
  journal.recordViolations(outcome.violations);
  const checked = checkOutcome(makeInstance(command, 1), outcome);
  return { command, checked, failures: failuresIn(checked, outcome.violations), omittedEvents: 0 };
}
