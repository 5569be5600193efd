/** The smallest run that fails as a test did: tries are tests of `eddy test` themselves. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  count,
  failuresIn,
  findSmallest,
  formatAction,
  formatScenario,
  type JudgedRun,
  type NetworkEvent,
  type Smallest,
  type Try,
} from "../../tester/tester.ts";
import { tokenize } from "../options.ts";
import { parseTestArgs } from "../test/command.ts";
import { OPTIONS as TEST_OPTIONS } from "../test/options.ts";
import { checkOutcome, makeInstance } from "../test/instance.ts";
import { makeRunner, type Runner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { UsageError } from "../option-values.ts";

export interface ShrinkResult extends Smallest {
  /** The test that shows whether the mistake is mended. */
  readonly command: TestCommand;
  readonly runner: Runner;
  /** What is said of it: what went wrong, the steps, the cause, and how sure that is. */
  readonly paragraphs: readonly string[];
}

/**
 * Takes so many seconds at most; if it is stopped, the smallest run so far counts. `progress` hears at each
 * try: "12 tries, 9 s, now with 2 nodes". If no smaller run fails it returns a sentence that says why.
 */
export async function shrinkTest(
  command: TestCommand,
  checked: Omit<JudgedRun, "summary">,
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
  const [hurry, deadline] = [deadlineAt(HURRY_FRACTION), deadlineAt(END_FRACTION)];
  let attemptCount = 0;
  let isSlow = false;
  const effort = (): string => {
    return `${count(attemptCount, "attempt")}, ${Math.ceil((performance.now() - startMs) / 1000)} s`;
  };
  for (const variant of variantsToTry(command)) {
    const runner = await makeRunner(variant).catch((error: unknown) => {
      // Most programs run as processes only.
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
      async attempt(one, signal) {
        attemptCount++;
        progress(`${effort()}, now trying ${count(one.nodes.length, "node")}`);
        const { judged: checked, events } = await attempt(
          toTestCommand(variant, one),
          runner,
          signal,
        );
        const failure = failuresIn(checked).find(({ kind }) => kinds.has(kind));
        return { one, failure, isInvalid: checked.summary.validity !== true, events };
      },
    });
    if (typeof smallest === "object") {
      const { one } = smallest;
      const hasFaults = one.scenario.some(({ action }) => action !== "broadcast");
      // After a fault a mended node may send again only every few seconds.
      const command = toTestCommand(variant, hasFaults ? { ...one, recoverySeconds: 5 } : one);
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

/** As processes the tries that confirm a result take some ten seconds, and the last run a few. */
const HURRY_FRACTION = 0.6;
const END_FRACTION = 0.92;

const SHORT_RECOVERY_SECONDS = 2;
const FULL_RECOVERY_SECONDS = 10;

/** Nodes mostly wait. On two cores eight tries of two nodes run, and two that look for a smaller run. */
const MAX_CONCURRENT_NODES = 10 * navigator.hardwareConcurrency;

const SLOW_RECOVERY_ADVICE =
  `Smaller runs fail only when the recovery period is under ${FULL_RECOVERY_SECONDS} s, so the nodes ` +
  "may be slow rather than incorrect.";

const SEARCH_COVERAGE =
  "The search covered 1 to 5 nodes, single and multiple values, the run's faults, and subsets of the original run.";

/** What a person is told of the smallest run. */
function describeResult(
  { one, headline, cause, failedCount, tryCount }: Smallest,
  effort: string,
): readonly string[] {
  // What a node wrote against the protocol has lines of its own.
  const parting = headline.includes("\n") ? "\n\nW" : ", w";
  const steps = one.scenario.map(
    (step) => `${`${step.atMs} ms`.padStart(8)}   ${formatAction(step)}`,
  );
  const reproducibility =
    failedCount < 2
      ? "Time ran out before the failure could be confirmed as reproducible."
      : failedCount < tryCount
        ? `The failure is flaky (${failedCount} of ${tryCount} attempts), which suggests a race.`
        : "";
  return [
    `${headline}${parting}ith ${count(one.nodes.length, "node")} (${effort}):`,
    steps.join("\n"),
    ...[cause, reproducibility].filter((text) => text !== ""),
  ];
}

/** In virtual time tries take no time, and repeat; but what goes wrong in a process may not do so there. */
function variantsToTry(command: TestCommand): readonly TestCommand[] {
  const { isVirtual, isDurable, bin, shellCommand } = command;
  const mayBeVirtual = shellCommand === undefined && !(isDurable && bin !== undefined);
  return isVirtual || !mayBeVirtual ? [command] : [{ ...command, isVirtual: true }, command];
}

/** The options of the failed test that a try has as well. */
const INHERITED_OPTIONS = new Set(["bin", "command", "durable", "workload", "store", "topology"]);

/** A try as `eddy test` runs it, by arguments that repeat it. */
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
    // Of a node that forgets what it has shown only the second read lacks it.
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

/** The arguments of a test that was run before. */
export function parseRecordedArgs(args: readonly string[]): TestCommand {
  const command = parseTestArgs(args);
  if (command === undefined) throw new Error("Unexpected --help in a recorded command line");
  return command;
}

async function attempt(command: TestCommand, runner: Runner, signal: AbortSignal) {
  const events: NetworkEvent[] = [];
  using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-shrink-"));
  const outcome = await runner.run(command, {
    directory: directory.path,
    signal,
    observer: {
      network: (type, packet, timeMs) => void events.push({ ...packet, type, timeMs }),
    },
  });
  const checked = checkOutcome(makeInstance(command, 1), outcome);
  // It may name a log, which is soon gone; the run that is stored has one as well.
  const reason = checked.run.reason?.replaceAll(`${directory.path}/`, "");
  return { judged: { ...checked, run: { ...checked.run, reason } }, events };
}
