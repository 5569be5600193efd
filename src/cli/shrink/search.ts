/** Connects the shrinker to `eddy test`: each candidate runs as an ordinary test command. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  pluralize,
  findSmallest,
  formatAction,
  formatScenario,
  type CheckedRun,
  type NetworkEvent,
  type Smallest,
  type Try,
} from "../../tester/tester.ts";
import { setFailuresIn as failuresIn } from "../../tester/shrink/index.ts";
import { tokenize } from "../options.ts";
import { parseTestArgs } from "../test/command.ts";
import { OPTIONS as TEST_OPTIONS } from "../test/options.ts";
import { checkOutcome, makeInstance } from "../test/instance.ts";
import { makeRunner, type Runner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { UsageError } from "../option-values.ts";

export interface ShrinkResult extends Smallest {
  /** The test to run to verify a fix. */
  readonly command: TestCommand;
  readonly runner: Runner;
  /**
   * The explanation for the user: the failure, the steps, the cause, and how reproducible it is.
   */
  readonly paragraphs: readonly string[];
}

/**
 * Searches for a minimal failing run for at most `seconds`. If aborted, returns the smallest found
 * so far. `progress` receives a status line before each attempt. If no smaller run fails, returns
 * an explanation.
 */
export async function shrinkTest(
  command: TestCommand,
  checked: Omit<CheckedRun, "summary">,
  seconds: number,
  signal: AbortSignal,
  progress: (text: string) => void,
): Promise<ShrinkResult | string> {
  const failures = failuresIn(checked);
  const kinds = new Set(failures.map(({ kind }) => kind));
  const values = failures.flatMap(({ value }) =>
    typeof value === "number" || typeof value === "string" ? value : [],
  );
  const run = { ...command, history: checked.history, values };
  const startMs = performance.now();
  const deadlineAt = (fraction: number): AbortSignal =>
    AbortSignal.any([signal, AbortSignal.timeout(seconds * 1000 * fraction)]);
  const hurry = deadlineAt(HURRY_FRACTION);
  const deadline = deadlineAt(END_FRACTION);
  let attemptCount = 0;
  let isSlow = false;
  const effort = (): string => {
    const elapsedSeconds = Math.ceil((performance.now() - startMs) / 1000);
    return `${pluralize(attemptCount, "attempt")}, ${elapsedSeconds} s`;
  };
  for (const variant of variantsToTry(command)) {
    const runner = await makeRunner(variant).catch((error: unknown) => {
      // Most programs cannot run in virtual time; fall through to real time.
      if (variant !== command && error instanceof UsageError) return undefined;
      throw error;
    });
    if (runner === undefined) continue;
    const smallest = await findSmallest({
      run,
      shortRecoverySeconds: Math.min(variant.recoverySeconds, SHORT_RECOVERY_SECONDS),
      fullRecoverySeconds: Math.max(variant.recoverySeconds, FULL_RECOVERY_SECONDS),
      nodesAtOnce: variant.isVirtual ? 1 : MAX_CONCURRENT_NODES,
      hurry,
      signal: deadline,
      async attempt(candidate, signal) {
        attemptCount++;
        progress(`${effort()}, now trying ${pluralize(candidate.nodes.length, "node")}`);
        const { checked, events } = await runAttempt(
          toTestCommand(variant, candidate),
          runner,
          signal,
        );
        const failure = failuresIn(checked).find(({ kind }) => kinds.has(kind));
        return { one: candidate, failure, isInvalid: checked.summary.validity !== true, events };
      },
    });
    if (typeof smallest === "object") {
      const { one: minimal } = smallest;
      const hasFaults = minimal.scenario.some(({ action }) => action !== "broadcast");
      // After a fault, a correct node may retransmit only every few seconds.
      const command = toTestCommand(
        variant,
        hasFaults ? { ...minimal, recoverySeconds: 5 } : minimal,
      );
      return { ...smallest, command, runner, paragraphs: describeResult(smallest, effort()) };
    }
    isSlow ||= smallest === "slow";
  }
  const advice = isSlow
    ? SLOW_RECOVERY_ADVICE
    : hurry.aborted
      ? `Use --time ${5 * seconds} to search for longer.`
      : SEARCH_COVERAGE;
  return `No smaller run failed in the same way (${effort()}). ${advice}`;
}

/**
 * Fractions of the time budget at which the search starts to wrap up, and at which it is aborted.
 * In real time, confirming a result takes about ten seconds, and storing the final run a few more.
 */
const HURRY_FRACTION = 0.6;
const END_FRACTION = 0.92;

const SHORT_RECOVERY_SECONDS = 2;
const FULL_RECOVERY_SECONDS = 10;

/**
 * Nodes are mostly idle. On two cores this allows eight confirmations and two candidates at once,
 * of two nodes each.
 */
const MAX_CONCURRENT_NODES = 10 * navigator.hardwareConcurrency;

const SLOW_RECOVERY_ADVICE =
  `Smaller runs fail only when the recovery period is under ${FULL_RECOVERY_SECONDS} s, so the nodes ` +
  "may be slow rather than incorrect.";

const SEARCH_COVERAGE =
  "The search covered 1 to 5 nodes, single and multiple values, the run's faults, and " +
  "subsets of the original run.";

function describeResult(
  { one: minimal, headline, cause, failedCount, tryCount }: Smallest,
  effort: string,
): readonly string[] {
  // A protocol violation quotes the node's output over several lines, so start a new paragraph
  // after it.
  const connective = headline.includes("\n") ? "\n\nWith" : ", with";
  const steps = minimal.scenario.map(
    (step) => `${`${step.atMs} ms`.padStart(8)}   ${formatAction(step)}`,
  );
  const reproducibility =
    failedCount < 2
      ? "Time ran out before the failure could be confirmed as reproducible."
      : failedCount < tryCount
        ? `The failure is flaky (${failedCount} of ${tryCount} attempts), which suggests a race.`
        : "";
  return [
    `${headline}${connective} ${pluralize(minimal.nodes.length, "node")} (${effort}):`,
    steps.join("\n"),
    ...[cause, reproducibility].filter((text) => text !== ""),
  ];
}

/**
 * Virtual time comes first because it is fast and deterministic, but some failures occur only in
 * real processes.
 */
function variantsToTry(command: TestCommand): readonly TestCommand[] {
  const { isVirtual, isDurable, bin, shellCommand } = command;
  const mayBeVirtual = shellCommand === undefined && !(isDurable && bin !== undefined);
  return isVirtual || !mayBeVirtual ? [command] : [{ ...command, isVirtual: true }, command];
}

/** Options that every attempt inherits from the original test. */
const INHERITED_OPTIONS = new Set(["bin", "command", "durable", "workload", "store", "topology"]);

/**
 * Turns a candidate into an `eddy test` command by way of its arguments, so that it can be
 * reproduced.
 */
function toTestCommand(
  { repeatArgs, isVirtual, nodeArgs }: TestCommand,
  candidate: Try,
): TestCommand {
  const { nodes, scenario, timeLimitSeconds, recoverySeconds, latencyMs, seed } = candidate;
  const inherited = tokenize(repeatArgs, TEST_OPTIONS).filter(({ name }) =>
    INHERITED_OPTIONS.has(name),
  );
  const overrides = {
    "node-count": nodes.length,
    // Catching a single node that forgets a value it already returned takes a second reader.
    ...(nodes.length === 1 && { concurrency: 2 }),
    ...(latencyMs > 0 && { latency: latencyMs }),
    rate: 0,
    "time-limit": timeLimitSeconds,
    recovery: recoverySeconds,
    seed,
    scenario: formatScenario(scenario),
  };
  return parseRecordedArgs([
    ...inherited.flatMap(({ args }) => args),
    ...(isVirtual ? ["--virtual"] : []),
    ...Object.entries(overrides).flatMap(([name, value]) => [`--${name}`, `${value}`]),
    "--",
    ...nodeArgs,
  ]);
}

/** Parses `eddy test` arguments that are known not to contain `--help`. */
export function parseRecordedArgs(args: readonly string[]): TestCommand {
  const command = parseTestArgs(args);
  if (command === undefined) throw new Error("Unexpected --help in a recorded command line");
  return command;
}

interface AttemptResult {
  readonly checked: CheckedRun;
  readonly events: readonly NetworkEvent[];
}

async function runAttempt(
  command: TestCommand,
  runner: Runner,
  signal: AbortSignal,
): Promise<AttemptResult> {
  const events: NetworkEvent[] = [];
  using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-shrink-"));
  const outcome = await runner.run(command, {
    directory: directory.path,
    signal,
    observer: {
      network(type, packet, timeMs) {
        events.push({ ...packet, type, timeMs });
      },
    },
  });
  const checked = checkOutcome(makeInstance(command, 1), outcome);
  // Make log paths relative: this directory is about to be deleted, and the stored run has the same
  // logs.
  const reason = checked.run.reason?.replaceAll(`${directory.path}/`, "");
  return { checked: { ...checked, run: { ...checked.run, reason } }, events };
}
