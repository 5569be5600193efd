/**
 * Builds the test that reproduces a failure. It should fail while the bug is present, and pass once
 * the bug is fixed.
 */

import { hasPassed, type RunResult } from "../execute.ts";
import { type RunSpec } from "../spec.ts";
import { withControlOperations } from "./control.ts";
import { type Failure } from "../workloads/failure.ts";
import { minDurationMs, toSpec } from "./plan.ts";
import { type FailedAttempt, type Minimal } from "./search.ts";

export interface Reproduction {
  readonly spec: RunSpec;
  /** How many consecutive seeds to try, starting at the spec's. */
  readonly testCount: number;
}

type Reruns = Pick<Minimal<unknown>, "rerunCount" | "failedCount" | "rejectedCount">;

/** The highest acceptable probability that the test passes although the bug is still present. */
const MAX_MISS_PROBABILITY = 0.02;

const MAX_TEST_COUNT = 30;

/**
 * A real-time test is repeated for about this long, even if it has failed every time so far. The
 * search loaded the machine heavily, and a race may be rarer without that load.
 */
const REPEAT_MS = 20_000;
const MIN_REPEATS = 3;
const MAX_REPEATS = 10;

/** `reruns` says how often the failure recurred with other seeds, if that was measured. */
export function reproduce(result: RunResult, failure: Failure, reruns?: Reruns): Reproduction {
  // Under Maelstrom's rules, a request without a reply is indeterminate and does not fail the test.
  // To make a hang fail it, require every request to succeed.
  const needsAvailability = failure.kind === "hang" && hasPassed(result);
  const spec: RunSpec = needsAvailability ? { ...result.spec, availability: "total" } : result.spec;
  const testCount =
    reruns === undefined
      ? 1
      : testCountFor(needsAvailability ? { ...reruns, rejectedCount: reruns.failedCount } : reruns);
  if (testCount > 1 || spec.clock === "virtual") return { spec, testCount };
  const repeatsThatFit = Math.floor(REPEAT_MS / minDurationMs(spec));
  return { spec, testCount: Math.max(MIN_REPEATS, Math.min(MAX_REPEATS, repeatsThatFit)) };
}

/** Like `reproduce`, but adds the control operations that a very small run needs in order to pass. */
export function reproduceShrunk(
  { plan, run, failure }: FailedAttempt<RunResult>,
  reruns: Reruns,
): Reproduction {
  return reproduce(
    { ...run, spec: toSpec(withControlOperations(plan), run.spec) },
    failure,
    reruns,
  );
}

/**
 * Returns how many tests the command must run so that at least one is likely to fail. The shrunk
 * plan was rerun `rerunCount` times, and the failure occurred in `failedCount` of those reruns.
 * `eddy test` would have exited with a non-zero code for `rejectedCount` of the failed reruns.
 *
 * A flaky failure needs several tests even in virtual time, where runs are deterministic. That is
 * because any change to the node can alter the schedule that a seed produces. A seed that used to
 * fail could then pass by luck, with the bug still present.
 */
export function testCountFor({ rerunCount, failedCount, rejectedCount }: Reruns): number {
  if (failedCount === rerunCount) return 1;
  // The sample is small, so estimate the failure rate conservatively: add 2 to the denominator.
  const rate = Math.max(rejectedCount, 1) / (rerunCount + 2);
  return Math.min(MAX_TEST_COUNT, Math.ceil(Math.log(MAX_MISS_PROBABILITY) / Math.log(1 - rate)));
}
