/**
 * `eddy fuzz`: runs many short tests with varied settings in search of a failure, and shrinks the
 * first failure that it can confirm.
 */

import { join } from "node:path";
import { fuzz, type FuzzResult } from "../harness/fuzz/fuzz.ts";
import { openPool, type Trial } from "../harness/pool/pool.ts";
import { reportFailure, type Command } from "./command.ts";
import { abortOnSignal, ExitCode, reraiseSigintOnExit } from "./exit.ts";
import { FUZZ_OPTIONS, parseFuzzArgs, type FuzzCommand } from "./fuzz/command.ts";
import { describeTrial, fuzzExitCode, printResult, toJson } from "./fuzz/output.ts";
import { formatOptions } from "./options.ts";
import { storeTrial } from "./run/store.ts";
import { openInBrowser, printErr, printOut, redraw, stderr, stdout } from "./terminal.ts";
import { rejectUnservedWorkload } from "./spec/examples.ts";
import { type StoreOptions } from "./spec/settings.ts";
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

export const fuzzCommand: Command = async (args) => {
  try {
    const command = parseFuzzArgs(args);
    if (command === undefined) {
      printOut(HELP);
      return ExitCode.valid;
    }
    const { output, notes, space } = command;
    for (const text of notes) printErr(`eddy fuzz: ${text}`);
    rejectUnservedWorkload(space.base);
    const signal = abortOnSignal();
    reraiseSigintOnExit();
    const result = await search(command, signal).finally(() => redraw(""));
    const path = result.conclusion && store(result.conclusion.trial, output.store);
    const report = { ...result, command, path, signalExitCode: signal.reason };
    printResult(output.isJson ? stderr : stdout, report);
    if (output.isJson) printOut(JSON.stringify(toJson(report)));
    if (output.opensReport && path !== undefined) openInBrowser(join(path, "report.html"));
    return fuzzExitCode(report);
  } catch (error) {
    return reportFailure("fuzz", error);
  }
};

async function search(command: FuzzCommand, signal: AbortSignal): Promise<FuzzResult> {
  const { space, output, isRealTime, jobs } = command;
  await using pool = await openPool(space.base, {
    isRealTime,
    isVirtualOnly: space.base.clock === "virtual",
    jobs,
    onFallback: note,
    onWarning: (text) => note(`eddy fuzz: ${text}`),
  });
  (output.isJson ? stderr : stdout).print(`Seed ${space.base.seed}`);
  return await fuzz(command, pool, signal, {
    onTrial(...trial) {
      if (output.isVerbose) note(describeTrial(...trial));
    },
    onStatus: redraw,
    onShrinkError(error) {
      redraw("");
      reportFailure("fuzz", error);
    },
  });
}

/**
 * Saves a run in the store and returns the run's directory. If saving fails, prints the error and
 * returns undefined, so that the search's finding can still be reported.
 */
function store(trial: Trial, options: StoreOptions): string | undefined {
  try {
    return storeTrial(trial, options);
  } catch (error) {
    reportFailure("fuzz", error);
    return undefined;
  }
}

/** Clears the status line, then prints a line on stderr. */
function note(line: string): void {
  redraw("");
  printErr(line);
}
