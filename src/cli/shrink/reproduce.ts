/** Builds the command that reproduces a minimal run's failure, and passes once the bug is fixed. */

import { type FailedAttempt, withControlOperations, type Minimal } from "../../tester/tester.ts";
import { ExitCode, exitCodeFor } from "../exit.ts";
import { type Trial } from "../search/pool.ts";
import { type TestCommand } from "../test/settings.ts";
import { planCommand, testArgs } from "./plan-command.ts";

/** The chance that the command passes although the bug is still there. */
const MAX_MISS_PROBABILITY = 0.02;

const MAX_TEST_COUNT = 30;

export interface Reproduction {
  readonly command: TestCommand;
  /** Starts with "test". Repeats the test if the failure is flaky. */
  readonly args: readonly string[];
}

/** The exit code that `eddy test` gives this run. */
export function trialExitCode({ outcome, checked }: Trial): number {
  const hasExitedEarly = outcome.violations.some(({ kind }) => kind === "early-exit");
  return hasExitedEarly ? ExitCode.failed : exitCodeFor(checked.summary.validity);
}

export function makeReproduction(
  minimal: Minimal<Trial>,
  shown: FailedAttempt<Trial>,
): Reproduction {
  const { plan, run, failure, isRejected } = shown;
  // By Maelstrom's rules, a request without a reply is only indeterminate.
  const needsAvailability = !isRejected && failure.kind === "hang";
  const base = needsAvailability ? { ...run.command, availability: "total" as const } : run.command;
  const command = planCommand(base, withControlOperations(plan));
  const count = testCountFor(
    needsAvailability ? { ...minimal, rejectedCount: minimal.failedCount } : minimal,
  );
  const countArgs = count > 1 ? ["--test-count", `${count}`] : [];
  return { command, args: testArgs(command).toSpliced(1, 0, ...countArgs) };
}

/**
 * A flaky failure needs several tests even in virtual time, because any change to the node can shift
 * the schedule that the first seed produces.
 */
export function testCountFor({
  tryCount,
  failedCount,
  rejectedCount,
}: Pick<Minimal<unknown>, "tryCount" | "failedCount" | "rejectedCount">): number {
  if (failedCount === tryCount) return 1;
  // Underestimate the rate, since the sample is small.
  const rate = Math.max(rejectedCount, 1) / (tryCount + 2);
  return Math.min(MAX_TEST_COUNT, Math.ceil(Math.log(MAX_MISS_PROBABILITY) / Math.log(1 - rate)));
}
