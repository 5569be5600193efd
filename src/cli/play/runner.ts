/** Runs one test of a user's node for the playground: in virtual time if that works, otherwise in real time. */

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
  /** Network events that never reached the journal. */
  readonly omittedEvents: number;
}

/** Only real-time runs report their progress, and fill the journal as they go. */
export interface RunListener {
  readonly journal: EventJournal;
  onFallback(fallback: Fallback): void;
  onRealTimeStart(): void;
  onInitialized(node: string): void;
  onLoad(): void;
}

/** If virtual time takes this long to be abandoned, it is not worth trying again after every save. */
const COSTLY_FALLBACK_MS = 8000;

/** The user is waiting, so abandon a virtual run that has fallen this far behind real time. */
const MAX_LAG_MS = 4000;

export class PlayRunner {
  /** Set if the last virtual run finished, but took longer than real time would have. */
  #pendingFallback: Fallback | undefined;

  /** Resolves with undefined if aborted, once the nodes have stopped. */
  async run(
    command: TestCommand,
    clock: ClockKind,
    signal: AbortSignal,
    listener: RunListener,
  ): Promise<FinishedRun | undefined> {
    if (clock === "virtual") {
      const trial = this.#pendingFallback ? undefined : await this.#runVirtual(command, signal);
      if (trial !== undefined) return replay(trial, listener.journal);
      if (this.#pendingFallback !== undefined) listener.onFallback(this.#pendingFallback);
      this.#pendingFallback = undefined;
    }
    if (signal.aborted) return undefined;
    return runInRealTime(withClock(command, "real"), signal, listener);
  }

  /**
   * Resolves with undefined if aborted, or if the pool falls back to real time. Every run gets a new pool, because
   * a worker would keep the version of the node that it first loaded.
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

/** Writes a finished trial to the journal. */
function replay(trial: Trial, journal: EventJournal): FinishedRun {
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
