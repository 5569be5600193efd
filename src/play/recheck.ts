/**
 * The playground's runs of a user's node are short and have few operations, so their verdicts can mislead.
 * This file recognises those cases, and describes a second run that settles each of them.
 */

import { FULL_RECOVERY_SECONDS } from "../tester/tester.ts";
import { type Run } from "../view/run/run.ts";
import { type Experiment } from "./experiment.ts";
import { hasAutomaticRecovery, isRequestStep } from "./steps.ts";
import { type OwnNode, type OwnRun } from "./own-node.ts";

export interface Recheck {
  readonly experiment: Experiment;
  /** Shown while the second run is in progress. */
  readonly progress: string;
  /** True if the second run contradicts the first, and is shown instead. */
  overrules(second: OwnRun): boolean;
  /** Explains why the second run is shown. */
  readonly note: string;
  /** Returns a further check, if the second run is inconclusive. */
  next?(second: OwnRun): Recheck | undefined;
}

/** Long enough for a few rounds of leader election with the timeouts of Maelstrom's Raft tutorial. */
const WARM_UP_SECONDS = 10;

/** Returns undefined if the run's verdict can be trusted. */
export function chooseRecheck(
  own: OwnNode,
  experiment: Experiment,
  run: OwnRun,
): Recheck | undefined {
  if (run.details.isShrunk) return undefined;
  if (mayNeedLongerRecovery(experiment, run)) {
    const isAutomatic = !own.hasFixedRecovery && hasAutomaticRecovery(experiment);
    return isAutomatic ? withFullRecovery(experiment) : undefined;
  }
  if (experiment.rate > 0 || run.details.failures.length > 0) return undefined;
  if (run.record.verdict.validity === "valid") {
    return isNeverQuiet(run, experiment) ? withoutLatency(experiment, run) : undefined;
  }
  const mayLackLeader = own.workload === "lin-kv" && experiment.steps.every(isRequestStep);
  return mayLackLeader ? afterWarmUp(experiment) : undefined;
}

/** Returns a caveat for a failure that may only be due to a short recovery period that the user chose. */
export function describeShortRecovery(experiment: Experiment, run: OwnRun): string | undefined {
  if (run.details.isShrunk || !mayNeedLongerRecovery(experiment, run)) return undefined;
  return (
    `The nodes had only ${formatSeconds(experiment.recoverySeconds)} to converge before the final reads, ` +
    `whereas eddy test allows ${FULL_RECOVERY_SECONDS} s. If your node syncs less often, increase Recovery in Settings.`
  );
}

function mayNeedLongerRecovery({ recoverySeconds }: Experiment, { details }: OwnRun): boolean {
  const isOnlyMissing = details.failures.length === 1 && details.failures[0] === "missing";
  return isOnlyMissing && recoverySeconds < FULL_RECOVERY_SECONDS;
}

function withFullRecovery(experiment: Experiment): Recheck {
  const short = formatSeconds(experiment.recoverySeconds);
  return {
    experiment: { ...experiment, recoverySeconds: FULL_RECOVERY_SECONDS },
    progress: `The nodes had not converged after ${short}. Retrying with ${FULL_RECOVERY_SECONDS} s…`,
    overrules: ({ details }) => !details.failures.includes("missing"),
    note: `The nodes had not converged after ${short} of recovery, so this run allows ${FULL_RECOVERY_SECONDS} s, as eddy test does.`,
  };
}

/** Timer-driven gossip sends about as much without latency as with it. A chain reaction sends far more. */
const SURGE_FACTOR = 4;

/** Latency throttles a message storm, which can keep it below the harness's threshold. */
function withoutLatency(experiment: Experiment, first: Run): Recheck {
  const recheck: Recheck = {
    experiment: { ...experiment, latencyMs: 0 },
    progress: "The nodes were still sending when the run ended. Checking for a message storm…",
    overrules: ({ details }) => details.failures.includes("crash"),
    note: `The nodes never stopped sending at ${experiment.latencyMs} ms of latency, so this run has none, as in eddy test.`,
  };
  // A storm that passes one message back and forth needs more time to reach the threshold. On a slow
  // machine it never does, so the longer run is shown whatever its verdict.
  const longer: Recheck = {
    ...recheck,
    experiment: { ...recheck.experiment, recoverySeconds: FULL_RECOVERY_SECONDS },
    overrules: () => true,
  };
  const surgeThreshold = SURGE_FACTOR * first.messages.length;
  return {
    ...recheck,
    next: ({ messages }) => (messages.length > surgeThreshold ? longer : undefined),
  };
}

function afterWarmUp(experiment: Experiment): Recheck {
  const steps = experiment.steps.map((step) => {
    return { ...step, atMs: step.atMs + WARM_UP_SECONDS * 1000 };
  });
  const timeLimitSeconds = experiment.timeLimitSeconds + WARM_UP_SECONDS;
  return {
    experiment: { ...experiment, steps, timeLimitSeconds },
    progress: `The requests failed. Retrying after ${WARM_UP_SECONDS} s, in case the nodes need to elect a leader…`,
    overrules: ({ record }) => record.verdict.validity === "valid",
    note: `The requests failed right after startup, so this run first gives the nodes ${WARM_UP_SECONDS} s to elect a leader.`,
  };
}

/** The number of consecutive one-way delays, at the end of a run, that must each contain a message. */
const BUSY_WINDOWS = 4;

/** True if the nodes kept sending to each other until the end, as fast as a chain reaction would. */
function isNeverQuiet({ messages, nodes, endMs }: Run, { latencyMs }: Experiment): boolean {
  if (latencyMs === 0) return false;
  // Allow for processing time, and for latency that varies.
  const windowMs = 1.5 * latencyMs;
  const busyWindows = new Set(
    messages
      .filter(({ src, dest }) => nodes.includes(src) && nodes.includes(dest))
      .map(({ sendMs }) => Math.floor((endMs - sendMs) / windowMs))
      .filter((index) => index < BUSY_WINDOWS),
  );
  return busyWindows.size === BUSY_WINDOWS;
}

function formatSeconds(seconds: number): string {
  return `${Number(seconds.toFixed(1))} s`;
}
