/**
 * Builds the `eddy test` command that reproduces the failure of a shrunk run. The command should
 * fail while the bug is present, and pass once the bug is fixed.
 */

import { type FailedAttempt, withControlOperations, type Minimal } from "../../tester/tester.ts";
import { ExitCode, exitCodeFor } from "../exit.ts";
import { type Trial } from "../search/pool.ts";
import { type TestCommand } from "../test/settings.ts";
import { planCommand, testArgs } from "./plan-command.ts";

/** The highest acceptable probability that the command passes although the bug is still present. */
const MAX_MISS_PROBABILITY = 0.02;

const MAX_TEST_COUNT = 30;

export interface Reproduction {
  readonly command: TestCommand;
  /**
   * The command's arguments, starting with "test". If the failure is flaky, the arguments include
   * `--test-count`.
   */
  readonly args: readonly string[];
}

/** Returns the exit code that `eddy test` would have returned for this run. */
export function trialExitCode({ outcome, checked }: Trial): number {
  const hasExitedEarly = outcome.violations.some(({ kind }) => kind === "early-exit");
  return hasExitedEarly ? ExitCode.failed : exitCodeFor(checked.summary.validity);
}

export function makeReproduction(
  minimal: Minimal<Trial>,
  shown: FailedAttempt<Trial>,
): Reproduction {
  const { plan, run, failure, isRejected } = shown;
  // Under Maelstrom's rules, a request without a reply is indeterminate and does not fail the test.
  // So `eddy test` may exit with 0 (`isRejected` is false) even though a node hangs. To make the
  // command fail in that case, require every request to succeed.
  const needsAvailability = !isRejected && failure.kind === "hang";
  const base = needsAvailability ? { ...run.command, availability: "total" as const } : run.command;
  // Maelstrom's checkers reject some very small runs even if the node is correct. The control
  // operations are extra requests that let such a run pass once the bug is fixed.
  const command = planCommand(base, withControlOperations(plan));
  const count = testCountFor(
    needsAvailability ? { ...minimal, rejectedCount: minimal.failedCount } : minimal,
  );
  const countArgs = count > 1 ? ["--test-count", `${count}`] : [];
  return { command, args: testArgs(command).toSpliced(1, 0, ...countArgs) };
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
export function testCountFor({
  rerunCount,
  failedCount,
  rejectedCount,
}: Pick<Minimal<unknown>, "rerunCount" | "failedCount" | "rejectedCount">): number {
  if (failedCount === rerunCount) return 1;
  // The sample is small, so estimate the failure rate conservatively: add 2 to the denominator.
  const rate = Math.max(rejectedCount, 1) / (rerunCount + 2);
  return Math.min(MAX_TEST_COUNT, Math.ceil(Math.log(MAX_MISS_PROBABILITY) / Math.log(1 - rate)));
}
