/**
 * A trial is a test run that is recorded in memory and checked, but not stored. Fuzzing and
 * shrinking run many trials, and store only the one that they report.
 */

import {
  type CheckedRun,
  type NetworkEvent,
  type Outcome,
  type StoredRun,
} from "../../tester/tester.ts";
import { checkOutcome, makeInstance } from "../test/instance.ts";
import { type Runner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";

export type ClockKind = "real" | "virtual";

export interface LogLine {
  readonly node: string;
  readonly text: string;
  readonly timeMs: number;
}

/** Everything that was observed during a run. */
export interface Recording {
  readonly outcome: Outcome;
  readonly events: readonly NetworkEvent[];
  readonly logs: readonly LogLine[];
  /** The number of network events that were left out because `events` had reached its limit. */
  readonly omittedEvents: number;
}

export interface Trial extends Recording {
  /** The command as it actually ran. Its `isVirtual` and `repeatArgs` agree with `clock`. */
  readonly command: TestCommand;
  readonly clock: ClockKind;
  readonly checked: CheckedRun & { readonly run: StoredRun };
}

/**
 * The options that a lane takes for one run. A lane (see lane.ts) executes runs either all in real
 * time or all in virtual time.
 */
export interface LaneOptions {
  /** An empty directory for the nodes' logs and data. */
  readonly directory: string;
  readonly signal: AbortSignal;
  /** If true, more events and log lines are recorded. See `DETAILED_LIMITS`. */
  readonly isDetailed?: boolean | undefined;
  /** Called periodically with the time on the run's clock, once the workload has started. */
  readonly onProgress?: ((reachedMs: number) => void) | undefined;
}

interface RecordOptions extends LaneOptions {
  /** Selects the CPU core to which the run is pinned, if its nodes run under ptrace. */
  readonly coreIndex?: number;
  /** Called when every node has started and the workload begins. */
  readonly onLoad?: () => void;
}

/**
 * Events and log lines beyond these limits are dropped, because many trials are in memory at once.
 */
const LIMITS = { events: 200_000, logCharacters: 4_000_000 } as const;

/** The limits if `isDetailed` is set. They equal the limits on a stored run's journal. */
const DETAILED_LIMITS = { events: 1_000_000, logCharacters: 17_000_000 } as const;

const PROGRESS_INTERVAL_MS = 500;

/** Runs a test, and collects its network events and log lines in memory. */
export async function record(
  runner: Runner,
  command: TestCommand,
  { directory, signal, coreIndex, isDetailed, onLoad, onProgress }: RecordOptions,
): Promise<Recording> {
  const events: NetworkEvent[] = [];
  const logs: LogLine[] = [];
  const limits = isDetailed ? DETAILED_LIMITS : LIMITS;
  let logCharacters = 0;
  let omittedEvents = 0;
  let nextProgressMs = Infinity;
  const outcome = await runner.run(command, {
    directory,
    signal,
    coreIndex,
    onLog(node, text, timeMs) {
      logCharacters += text.length + 1;
      if (logCharacters <= limits.logCharacters) logs.push({ node, text, timeMs });
    },
    observer: {
      phase(phase) {
        if (phase !== "load") return;
        nextProgressMs = 0;
        onLoad?.();
      },
      network(type, packet, timeMs) {
        if (events.length < limits.events) events.push({ ...packet, type, timeMs });
        else omittedEvents++;
        if (timeMs < nextProgressMs) return;
        nextProgressMs = timeMs + PROGRESS_INTERVAL_MS;
        onProgress?.(timeMs);
      },
    },
  });
  // Violation messages contain the paths of node logs. Make the paths relative to `directory`,
  // which is temporary, so that they are still correct if the trial is later stored elsewhere.
  const violations = outcome.violations.map((violation) => ({
    ...violation,
    message: violation.message.replaceAll(`${directory}/`, ""),
  }));
  return { outcome: { ...outcome, violations }, events, logs, omittedEvents };
}

/** Checks a recorded run. */
export function toTrial(command: TestCommand, recording: Recording): Trial {
  const checked = checkOutcome(makeInstance(command, 1), recording.outcome);
  return { ...recording, command, clock: command.isVirtual ? "virtual" : "real", checked };
}

/** Flags that only make sense in virtual time. */
const VIRTUAL_FLAGS: ReadonlySet<string> = new Set(["--virtual", "--no-jitter"]);

/** Returns the command, adjusted to run on the given clock. */
export function withClock(command: TestCommand, clock: ClockKind): TestCommand {
  const isVirtual = clock === "virtual";
  if (isVirtual === command.isVirtual) return command;
  if (isVirtual) return { ...command, isVirtual, repeatArgs: [...command.repeatArgs, "--virtual"] };
  const repeatArgs = command.repeatArgs.filter((arg) => !VIRTUAL_FLAGS.has(arg));
  return { ...command, isVirtual, hasJitter: true, repeatArgs };
}
