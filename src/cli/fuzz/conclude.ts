/** Shrinks a finding, and works out whether it needs conditions that the user's test never has. */

import {
  isSameFailure,
  failuresIn,
  ordinaryRun,
  unusualConditions,
  type Condition,
  type FuzzRun,
} from "../../tester/tester.ts";
import { type Trial } from "../search/pool.ts";
import { shrinkRun, type Shrunk } from "../shrink/shrink-run.ts";
import { showsFailure, type Finding, type RerunContext } from "./confirm.ts";

export interface Conclusion {
  readonly finding: Finding;
  /** Undefined if no smaller run failed in time. */
  readonly shrunk: Shrunk | undefined;
  /** The run to store and to show. */
  readonly trial: Trial;
  readonly conditions: readonly Condition[];
  /** Whether a failure from virtual time recurred in real time. Undefined if it was not replayed. */
  readonly realTime: Shrunk["realTime"];
}

/** With less time than this, not even one smaller run could be tried. */
const MIN_SHRINK_SECONDS = 2;

export async function conclude(
  finding: Finding,
  context: RerunContext,
  seconds: number,
  progress: (text: string) => void,
): Promise<Conclusion> {
  const { pool, signal } = context;
  const { trial, failure } = finding;
  const unshrunk = { finding, shrunk: undefined, trial, conditions: [], realTime: undefined };
  if (signal.aborted || seconds < MIN_SHRINK_SECONDS) return unshrunk;

  const deadline = AbortSignal.any([signal, AbortSignal.timeout(Math.floor(seconds * 1000))]);
  const timed = { ...context, signal: deadline };
  const failures = failuresIn(trial.checked, trial.outcome.violations).filter((other) =>
    isSameFailure(failure, other),
  );
  const [needed, result] = await Promise.all([
    neededConditions(finding, timed),
    shrinkRun({ ...trial, failures }, { pool, seconds, signal, progress }),
  ]);
  // With a shorter recovery period, a run says nothing about how slow the nodes are.
  const isUsable =
    "plan" in result &&
    (finding.status !== "slow" ||
      result.plan.options.recoverySeconds >= finding.run.recoverySeconds);
  if (!isUsable) {
    return { ...unshrunk, conditions: needed, realTime: await replay(finding, timed) };
  }
  // The shrinker may have removed a condition that seemed necessary.
  const remaining = unusualConditions(result.trial.command, context.command.space);
  const conditions = needed.filter(({ name }) => remaining.some((other) => other.name === name));
  return { finding, shrunk: result, trial: result.trial, conditions, realTime: result.realTime };
}

/** A race may need a few seeds to recur. */
const CONTROL_SEEDS = 3;
const MAX_NODES_IN_CONTROLS = 10;

async function neededConditions(
  { run, failure, status, isReliable }: Finding,
  context: RerunContext,
): Promise<readonly Condition[]> {
  // A control proves nothing about a failure that does not recur anyway.
  if (status === "seen-once") return [];
  const { space } = context.command;
  // Another cluster or load shifts the timing, which can hide a flaky failure by chance.
  const conditions = unusualConditions(run, space).filter(
    ({ name }) => isReliable !== false || name === "latency" || name === "partition",
  );
  if (conditions.length === 0) return [];
  const passes = async (control: FuzzRun): Promise<boolean> => {
    const maxCount = context.pool.clock === "virtual" ? CONTROL_SEEDS : 1;
    const count = Math.min(maxCount, Math.ceil(MAX_NODES_IN_CONTROLS / control.nodes.length));
    const results = Array.from({ length: count }, (_, offset) =>
      showsFailure({ ...control, seed: run.seed + offset }, failure, context),
    );
    return (await Promise.all(results)).every((hasFailed) => hasFailed === false);
  };
  const controls = [ordinaryRun(space), ...conditions.map(({ control }) => control)];
  const [passesOrdinarily, ...passesWithout] = await Promise.all(controls.map(passes));
  return passesOrdinarily ? conditions.filter((_, index) => passesWithout[index]) : [];
}

async function replay(
  { run, trial, failure }: Finding,
  context: RerunContext,
): Promise<Conclusion["realTime"]> {
  if (trial.clock === "real" || !context.pool.hasRealTime) return undefined;
  const hasFailed = await showsFailure(run, failure, context, { isRealTime: true });
  if (hasFailed === undefined) return undefined;
  return hasFailed ? "reproduced" : "not-reproduced";
}
