/**
 * `eddy fuzz`: runs many short tests with varied settings in search of a failure, and shrinks the
 * first failure that it can confirm.
 */

import { join } from "node:path";
import { isSelfEvident, pluralize } from "../tester/tester.ts";
import { reportFailure, type Command } from "./command.ts";
import { abortOnSignal, ExitCode, reraiseSigintOnExit } from "./exit.ts";
import { FUZZ_OPTIONS, parseFuzzArgs, type FuzzCommand } from "./fuzz/command.ts";
import { conclude, withoutShrinking, type Conclusion } from "./fuzz/conclude.ts";
import { type Finding, type RerunContext } from "./fuzz/confirm.ts";
import {
  describeTrial,
  fuzzExitCode,
  printResult,
  toJson,
  type FuzzResult,
} from "./fuzz/output.ts";
import { FOLLOW_UP_MS, Search, WIND_DOWN_MS } from "./fuzz/search.ts";
import { formatOptions } from "./options.ts";
import { openPool, type Pool, type Trial } from "./search/pool.ts";
import { storeTrial } from "./shrink/store-trial.ts";
import { openInBrowser, printErr, printOut, redraw, stderr, stdout } from "./terminal.ts";
import { wrap } from "./text.ts";

const HELP = `usage: eddy fuzz [options] [-- node arguments]

  eddy fuzz --challenge 4 --bin ./my-node
  eddy fuzz -w lin-kv --nemesis partition --command 'python3 raft.py' --time 5m

Searches for the bugs that a single test misses. It runs many short tests at
once, varying the load, the latency, the timing of faults and the cluster size.
The first confirmed failure is shrunk, explained and saved in store/. The tests
run in virtual time if possible. Ctrl+C stops the search and prints what it has
found so far.

${formatOptions(FUZZ_OPTIONS, 18)}

${wrap(
  "eddy fuzz also accepts the options of eddy test (see eddy test --help). It does not vary a " +
    "setting that you specify, except that it may lengthen --recovery. It injects the kinds of " +
    "fault that --challenge or --nemesis selects, and adds partitions to challenges 3d and 3e. " +
    "--seed makes the sequence of runs repeatable, --test-count limits the " +
    "number of runs, --virtual prevents any use of real time, and --verbose lists every run.",
)}

exit codes: 0 no failure found, 1 invalid,
            2 the nodes converge slowly, or a failure could not be confirmed,
            3 a node crashed or the search ended with an error, 64 usage error,
            129, 130 or 143 interrupted by a signal
`;

const PROGRESS_INTERVAL_MS = 200;

export const fuzzCommand: Command = async (args) => {
  try {
    const command = parseFuzzArgs(args);
    if (command === undefined) {
      printOut(HELP);
      return ExitCode.valid;
    }
    const { test } = command;
    const out = test.isJson ? stderr : stdout;
    for (const text of test.notes) printErr(`eddy fuzz: ${text}`);
    const signal = abortOnSignal();
    reraiseSigintOnExit();
    const pool = await openPool(test, {
      isRealTime: command.isRealTime,
      isVirtualOnly: test.isVirtual,
      jobs: command.jobs,
      onFallback: note,
    });
    out.print(`Seed ${test.seed}`);
    const result = await fuzz(command, pool, signal).finally(() => {
      redraw("");
      return pool.close();
    });
    printResult(out, result);
    if (test.isJson) printOut(JSON.stringify(toJson(result)));
    if (test.opensReport && result.path !== undefined) {
      openInBrowser(join(result.path, "report.html"));
    }
    return fuzzExitCode(result);
  } catch (error) {
    return reportFailure("fuzz", error);
  }
};

async function fuzz(command: FuzzCommand, pool: Pool, signal: AbortSignal): Promise<FuzzResult> {
  const startMs = performance.now();
  const search = new Search(command, pool, {
    onTrial(...trial) {
      if (command.test.isVerbose) note(describeTrial(...trial));
    },
  });
  const progress = setInterval(() => {
    redraw(describeProgress(command, search, performance.now() - startMs));
  }, PROGRESS_INTERVAL_MS);
  await search.run(signal).finally(() => clearInterval(progress));
  const searchMs = performance.now() - startMs;

  const finding = bestFinding(search);
  const overrunMs = Math.max(0, searchMs - command.seconds * 1000);
  const shrinkSeconds = (FOLLOW_UP_MS - WIND_DOWN_MS - overrunMs) / 1000;
  const conclusion = finding && (await shrink(finding, { command, pool, signal }, shrinkSeconds));
  const path = conclusion && store(conclusion.trial);
  return { command, search, searchMs, conclusion, path, signalExitCode: signal.reason };
}

/**
 * Shrinks the run in which the search found a failure, and shows the progress. If the harness
 * throws an error, prints the error and returns a conclusion for the original run, so that the
 * failure can still be reported.
 */
async function shrink(
  finding: Finding,
  context: RerunContext,
  seconds: number,
): Promise<Conclusion> {
  try {
    return await conclude(finding, context, seconds, (text) => {
      redraw(`Shrinking run ${finding.runNumber} (${finding.failure.title}): ${text}`);
    });
  } catch (error) {
    redraw("");
    reportFailure("fuzz", error);
    return withoutShrinking(finding);
  }
}

/**
 * Saves a run in the store and returns the run's directory. If saving fails, prints the error and
 * returns undefined, so that the search's finding can still be reported.
 */
function store(trial: Trial): string | undefined {
  try {
    return storeTrial(trial);
  } catch (error) {
    redraw("");
    reportFailure("fuzz", error);
    return undefined;
  }
}

/**
 * Chooses the failure to report. The first choice is the search's `finding`, unless that finding
 * only shows that the nodes converge slowly. The second choice is a `pending` failure, which the
 * search had no time to confirm. Such a failure qualifies only if a single occurrence proves a bug,
 * as it does for a wrong result. The last choice is a finding of slow convergence.
 */
function bestFinding({ finding, pending }: Search): Finding | undefined {
  if (finding !== undefined && finding.status !== "slow") return finding;
  const evident = pending.find(({ failure }) => isSelfEvident(failure));
  return evident === undefined ? finding : { ...evident, status: "seen-once" };
}

function describeProgress({ seconds }: FuzzCommand, search: Search, elapsedMs: number): string {
  const [suspect] = search.pending;
  const effort = `${pluralize(search.coverage.runCount, "run")}, ${Math.floor(elapsedMs / 1000)} of ${seconds} s`;
  if (suspect !== undefined) {
    return `${effort}: confirming run ${suspect.runNumber} (${suspect.failure.title})`;
  }
  return search.finding?.status === "slow" ? `${effort}: slow convergence so far` : effort;
}

/** Clears the status line, then prints a line on stderr. */
function note(line: string): void {
  redraw("");
  printErr(line);
}
