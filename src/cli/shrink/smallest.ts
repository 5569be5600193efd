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
import { parseWords } from "../options.ts";
import { parseTestArgs } from "../test/command.ts";
import { OPTIONS as TEST_OPTIONS } from "../test/options.ts";
import { judgedRunOf, oneTest } from "../test/one-test.ts";
import { makeRunner, type Runner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { UsageError } from "../option-values.ts";

export interface Shrunk extends Smallest {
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
  judged: Omit<JudgedRun, "summary">,
  seconds: number,
  signal: AbortSignal,
  progress: (text: string) => void,
): Promise<Shrunk | string> {
  const failures = failuresIn(judged);
  const kinds = new Set(failures.map(({ kind }) => kind));
  const values = failures.flatMap(({ value }) =>
    typeof value === "number" || typeof value === "string" ? value : [],
  );
  const run = { ...command, history: judged.history, values };
  const startMs = performance.now();
  const after = (fraction: number): AbortSignal =>
    AbortSignal.any([signal, AbortSignal.timeout(seconds * 1000 * fraction)]);
  const [hurry, timeIsUp] = [after(HURRY_FRACTION), after(END_FRACTION)];
  let tryCount = 0;
  let isSlow = false;
  const spent = (): string => {
    return `${count(tryCount, "attempt")}, ${Math.ceil((performance.now() - startMs) / 1000)} s`;
  };
  for (const way of waysToRun(command)) {
    const runner = await makeRunner(way).catch((error: unknown) => {
      // Most programs run as processes only.
      if (way !== command && error instanceof UsageError) return undefined;
      throw error;
    });
    if (runner === undefined) continue;
    const smallest = await findSmallest({
      run,
      shortRecoverySeconds: Math.min(way.recoverySeconds, SHORT_RECOVERY_SECONDS),
      fullRecoverySeconds: Math.max(way.recoverySeconds, FAIR_RECOVERY_SECONDS),
      nodesAtOnce: way.isVirtual ? 1 : NODES_AT_ONCE,
      hurry,
      signal: timeIsUp,
      async attempt(one, signal) {
        tryCount++;
        progress(`${spent()}, now trying ${count(one.nodes.length, "node")}`);
        const { judged, events } = await attempt(testOf(way, one), runner, signal);
        const failure = failuresIn(judged).find(({ kind }) => kinds.has(kind));
        return { one, failure, isInvalid: judged.summary.validity !== true, events };
      },
    });
    if (typeof smallest === "object") {
      const { one } = smallest;
      const hasFaults = one.scenario.some(({ action }) => action !== "broadcast");
      // After a fault a mended node may send again only every few seconds.
      const command = testOf(way, hasFaults ? { ...one, recoverySeconds: 5 } : one);
      return { ...smallest, command, runner, paragraphs: describe(smallest, spent()) };
    }
    isSlow ||= smallest === "slow";
  }
  const why = isSlow
    ? MAYBE_SLOW
    : hurry.aborted
      ? `Use --time ${5 * seconds} to search for longer.`
      : TRIED;
  return `No smaller run failed in the same way (${spent()}). ${why}`;
}

/** As processes the tries that confirm a result take some ten seconds, and the last run a few. */
const HURRY_FRACTION = 0.6;
const END_FRACTION = 0.92;

const SHORT_RECOVERY_SECONDS = 2;
const FAIR_RECOVERY_SECONDS = 10;

/** Nodes mostly wait. On two cores eight tries of two nodes run, and two that look for a smaller run. */
const NODES_AT_ONCE = 10 * navigator.hardwareConcurrency;

const MAYBE_SLOW =
  `Smaller runs fail only when the recovery period is under ${FAIR_RECOVERY_SECONDS} s, so the nodes ` +
  "may be slow rather than incorrect.";

const TRIED =
  "The search covered 1 to 5 nodes, single and multiple values, the run's faults, and subsets of the original run.";

/** What a person is told of the smallest run. */
function describe(
  { one, headline, cause, failedCount, tryCount }: Smallest,
  spent: string,
): readonly string[] {
  // What a node wrote against the protocol has lines of its own.
  const parting = headline.includes("\n") ? "\n\nW" : ", w";
  const steps = one.scenario.map(
    (step) => `${`${step.atMs} ms`.padStart(8)}   ${formatAction(step)}`,
  );
  const certainty =
    failedCount < 2
      ? "Time ran out before the failure could be confirmed as reproducible."
      : failedCount < tryCount
        ? `The failure is flaky (${failedCount} of ${tryCount} attempts), which suggests a race.`
        : "";
  return [
    `${headline}${parting}ith ${count(one.nodes.length, "node")} (${spent}):`,
    steps.join("\n"),
    ...[cause, certainty].filter((text) => text !== ""),
  ];
}

/** In virtual time tries take no time, and repeat; but what goes wrong in a process may not do so there. */
function waysToRun(command: TestCommand): readonly TestCommand[] {
  const { isVirtual, isDurable, bin, shellCommand } = command;
  const mayBeVirtual = shellCommand === undefined && !(isDurable && bin !== undefined);
  return isVirtual || !mayBeVirtual ? [command] : [{ ...command, isVirtual: true }, command];
}

/** The options of the failed test that a try has as well. */
const KEPT = new Set(["bin", "command", "durable", "workload", "store", "topology"]);

/** A try as `eddy test` runs it, by arguments that repeat it. */
function testOf({ repeatArgs, isVirtual, nodeArgs }: TestCommand, one: Try): TestCommand {
  const { nodes, scenario, timeLimitSeconds, recoverySeconds, latencyMs, seed } = one;
  const kept = parseWords(repeatArgs, TEST_OPTIONS).filter(({ name }) => KEPT.has(name));
  const own = {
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
  return parseArgs([
    ...kept.flatMap(({ args }) => args),
    ...(isVirtual ? ["--virtual"] : []),
    ...Object.entries(own).flatMap(([name, value]) => [`--${name}`, `${value}`]),
    "--",
    ...nodeArgs,
  ]);
}

/** The arguments of a test that was run before. */
export function parseArgs(args: readonly string[]): TestCommand {
  const command = parseTestArgs(args);
  if (command === undefined) throw new Error("Unexpected --help in a recorded command line");
  return command;
}

async function attempt(command: TestCommand, runner: Runner, signal: AbortSignal) {
  const events: NetworkEvent[] = [];
  using folder = mkdtempDisposableSync(join(tmpdir(), "eddy-shrink-"));
  const outcome = await runner.run(command, {
    folder: folder.path,
    signal,
    observer: {
      network: (type, packet, timeMs) => void events.push({ ...packet, type, timeMs }),
    },
  });
  const judged = judgedRunOf(oneTest(command, 1), outcome);
  // It may name a log, which is soon gone; the run that is stored has one as well.
  const reason = judged.run.reason?.replaceAll(`${folder.path}/`, "");
  return { judged: { ...judged, run: { ...judged.run, reason } }, events };
}
