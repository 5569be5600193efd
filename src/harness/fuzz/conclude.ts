/**
 * The last stage of `eddy fuzz`. This stage shrinks the finding, which is the failure that will be
 * reported. The stage also works out whether the failure depends on unusual conditions, such as
 * extra latency. A condition is unusual if the fuzzer introduced it and the user's own test never
 * has it. The user's own test is the one that the command line specifies.
 */

import { type Trial } from "../pool/pool.ts";
import { failuresIn, isSameFailure } from "../shrink/failure.ts";
import { shrink, type Shrunk } from "../shrink/shrink.ts";
import { type RunSpec } from "../spec.ts";
import { ordinaryRun, unusualConditions, type Condition } from "./conditions.ts";
import { needsRealTime, showsFailure, type Finding, type RerunContext } from "./confirm.ts";

export interface Conclusion {
  readonly finding: Finding;
  /** The result of shrinking. Undefined if shrinking was skipped or found no usable smaller run. */
  readonly shrunk: Shrunk | undefined;
  /** The run to store and to show. */
  readonly trial: Trial;
  /** The conditions that the failure depends on, and that the user's own test never has. */
  readonly conditions: readonly Condition[];
  /**
   * Whether a failure that was found in virtual time recurred in real time. Undefined if no
   * real-time rerun was completed.
   */
  readonly realTime: Shrunk["realTime"];
}

/** Shrinking is skipped if less time than this is left, because no smaller run could finish. */
const MIN_SHRINK_SECONDS = 2;

/** Returns a conclusion that reports a finding unchanged, as the fuzzer found it. */
export function withoutShrinking(finding: Finding): Conclusion {
  return { finding, shrunk: undefined, trial: finding.trial, conditions: [], realTime: undefined };
}

export async function conclude(
  finding: Finding,
  context: RerunContext,
  seconds: number,
  progress: (text: string) => void,
): Promise<Conclusion> {
  const { pool, signal } = context;
  const { trial, failure } = finding;
  const unshrunk = withoutShrinking(finding);
  if (signal.aborted || seconds < MIN_SHRINK_SECONDS) return unshrunk;

  const deadline = AbortSignal.any([signal, AbortSignal.timeout(Math.floor(seconds * 1000))]);
  const timed = { ...context, signal: deadline };
  const failures = failuresIn(trial).filter((other) => isSameFailure(failure, other));
  const [needed, result] = await Promise.all([
    neededConditions(finding, timed),
    shrink({ ...trial, failures }, { pool, seconds, signal, progress }),
  ]);
  // The status "slow" means that the nodes converge only with a longer recovery period. For such a
  // finding, discard a shrunk run whose recovery period is shorter than the original run's. Even
  // nodes that are fast enough could fail to converge in that shorter period.
  const isUsable =
    "plan" in result &&
    (finding.status !== "slow" ||
      result.plan.options.recoverySeconds >= finding.spec.recoverySeconds);
  if (!isUsable) {
    return { ...unshrunk, conditions: needed, realTime: await replay(finding, timed) };
  }
  // The shrinker may have removed a condition that seemed necessary.
  const remaining = unusualConditions(result.trial.spec, context.options.space);
  const conditions = needed.filter(({ name }) => remaining.some((other) => other.name === name));
  return { finding, shrunk: result, trial: result.trial, conditions, realTime: result.realTime };
}

/**
 * A control is the failing run with one condition removed. In virtual time, each control is tried
 * with up to this many seeds, because a race may not recur with the first seed.
 */
const CONTROL_SEEDS = 3;

/**
 * A control with a large cluster is tried with fewer seeds, so that the number of seeds times the
 * number of nodes stays near this limit.
 */
const MAX_NODES_IN_CONTROLS = 10;

/**
 * Returns the conditions that the failure depends on and that the user's own test never has. Each
 * condition is tested with a control. The condition is needed if the failure disappears in that
 * control. If a short version of the user's own test shows the failure too, none of the conditions
 * is needed, so the result is empty.
 */
export async function neededConditions(
  finding: Finding,
  context: RerunContext,
): Promise<readonly Condition[]> {
  const { spec, failure, status, isReliable } = finding;
  // This failure did not recur even in an exact rerun, so a passing control would prove nothing.
  if (status === "seen-once") return [];
  const { space } = context.options;
  // For a flaky failure, test only the latency and partition conditions. The controls for the other
  // conditions change the cluster or the load. Such a change shifts the timing, and so can hide the
  // failure by chance.
  const conditions = unusualConditions(spec, space).filter(
    ({ name }) => isReliable !== false || name === "latency" || name === "partition",
  );
  if (conditions.length === 0) return [];
  const isRealTime = context.pool.clock === "real" || needsRealTime(finding, context.pool);
  const passes = async (control: RunSpec): Promise<boolean> => {
    const maxCount = isRealTime ? 1 : CONTROL_SEEDS;
    const count = Math.min(maxCount, Math.ceil(MAX_NODES_IN_CONTROLS / control.nodes.length));
    const results = Array.from({ length: count }, (_, offset) =>
      showsFailure({ ...control, seed: spec.seed + offset }, failure, context, { isRealTime }),
    );
    return (await Promise.all(results)).every((hasFailed) => hasFailed === false);
  };
  const controls = [ordinaryRun(space), ...conditions.map(({ control }) => control)];
  const [passesOrdinarily, ...passesWithout] = await Promise.all(controls.map(passes));
  return passesOrdinarily ? conditions.filter((_, index) => passesWithout[index]) : [];
}

/** Reruns a failure that was found in virtual time, to see whether it also occurs in real time. */
async function replay(
  { spec, trial, failure }: Finding,
  context: RerunContext,
): Promise<Conclusion["realTime"]> {
  if (trial.spec.clock === "real" || !context.pool.hasRealTime) return undefined;
  const hasFailed = await showsFailure(spec, failure, context, { isRealTime: true });
  if (hasFailed === undefined) return undefined;
  return hasFailed ? "reproduced" : "not-reproduced";
}
