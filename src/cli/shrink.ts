/** `eddy shrink`: reduces a recorded failing run to a minimal one that fails the same way. */

import { existsSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { formatFragment } from "../play/url-fragment.ts";
import { failuresIn, shellQuote } from "../tester/tester.ts";
import { checkFile } from "../tester/system.ts";
import { makeCommand, type Command } from "./command.ts";
import { reraiseSigintOnExit, ExitCode, abortOnSignal } from "./exit.ts";
import { parseNodeArgs } from "./node.ts";
import { formatOptions, defineOption, enable, fieldSetter, type Option } from "./options.ts";
import { formatCommandLine } from "./self.ts";
import { openPool, withClock } from "./search/pool.ts";
import { parseRecordedArgs, testArgs } from "./shrink/plan-command.ts";
import { shrinkRun, type Shrunk } from "./shrink/shrink-run.ts";
import { storeTrial } from "./shrink/store-trial.ts";
import { stdout, redraw, printErr, printOut } from "./terminal.ts";
import { usesBuiltInNode } from "./test/built-in-node.ts";
import { DEFAULTS, type TestCommand } from "./test/settings.ts";
import { wrap } from "./text.ts";
import { number, UsageError } from "./option-values.ts";

interface ShrinkSettings {
  seconds?: number;
  isRealTime?: boolean;
}

const set = fieldSetter<ShrinkSettings>({ seconds: 60 });

const OPTIONS: readonly Option<ShrinkSettings>[] = [
  defineOption(
    "--time SECONDS",
    "time budget for the search",
    set("seconds", number(1, Infinity, "seconds")),
  ),
  defineOption("--real-time", "do not use virtual time", set("isRealTime", enable)),
];

const HELP = `usage: eddy shrink [options] [DIR]

Reduces a failed eddy test run to a minimal run that fails in the same way, with
as few operations, faults and nodes as possible. DIR defaults to the latest run.
Prints the steps of the minimal run, the messages that those steps caused, and a
command that reproduces the failure. Ctrl+C stops the search and reports the
smallest failing run found so far.

${formatOptions(OPTIONS, 18)}

exit codes: 0 success or nothing to shrink, 2 no smaller failing run found,
            3 no recorded run found, or a test ended with an error,
            64 usage error,
            129, 130 or 143 interrupted by a signal
`;

export const shrinkCommand: Command = makeCommand("shrink", HELP, OPTIONS, shrink);

async function shrink(
  { seconds = 60, isRealTime }: ShrinkSettings,
  positionals: readonly string[],
): Promise<number> {
  const [directory = DEFAULTS.storeDir, ...extra] = positionals;
  if (extra.length > 0) throw new UsageError("expected at most one run directory");
  if (positionals.length === 0 && !existsSync(directory)) {
    throw new UsageError(
      `no runs found in ${directory}; pass a run directory, or run eddy test first`,
    );
  }
  reraiseSigintOnExit();
  const originalCwd = process.cwd();
  const check = await checkFile(directory);
  const { test } = check.run;
  if (test === undefined) {
    throw new UsageError(
      `${directory} does not record the test's command line; run the test again with eddy test, ` +
        "then shrink the new run",
    );
  }
  const failures = failuresIn(check);
  if (failures.length === 0) {
    printOut(wrap(NOTHING_TO_SHRINK));
    return ExitCode.valid;
  }
  if (!existsSync(test.folder)) {
    throw new UsageError(`the test's working directory, ${test.folder}, no longer exists`);
  }
  // Change to the test's working directory, because the test's arguments can hold relative paths.
  process.chdir(test.folder);
  const signal = abortOnSignal();
  // Skip the first recorded argument, which is the subcommand, "test".
  const command = parseRecordedArgs(test.args.slice(1));
  const pool = await openPool(command, { isRealTime, onFallback });
  const result = await shrinkRun(
    { command, checked: check, failures },
    { pool, seconds, signal, progress: redraw, onFallback },
  ).finally(() => pool.close());
  redraw("");
  if (!("plan" in result)) {
    printOut(wrap(result.text));
    return signal.reason ?? ExitCode.unknown;
  }
  const { title, summary, paragraphs, trial } = result;
  printOut(stdout.paint("failure", wrap(`Invalid: ${title} (${summary})`)));
  printOut(`\n${paragraphs.map(wrap).join("\n\n")}`);
  printFollowUps(result, storeTrial(trial), originalCwd);
  return signal.reason ?? ExitCode.valid;
}

function onFallback(line: string): void {
  redraw("");
  printErr(`eddy shrink: ${line}`);
}

const NOTHING_TO_SHRINK =
  "Nothing to shrink: this run has no wrong result, missing value, crash, hang or missed " +
  "availability goal.";

/**
 * Prints how to reproduce and inspect the minimal run. The paths of the report and the diagram are
 * relative to `originalCwd` if the files are inside that directory, and absolute otherwise.
 */
function printFollowUps(shrunk: Shrunk, runDirectory: string, originalCwd: string): void {
  const { command, reproduceArgs, needsRealTime } = shrunk;
  const cwd = process.cwd();
  const cdPrefix = cwd === originalCwd ? "" : `cd ${shellQuote(cwd)} && `;
  const relativePath = relative(originalCwd, resolve(runDirectory));
  const path = relativePath.startsWith("..") ? resolve(runDirectory) : relativePath;
  printOut(`\nReproduce: ${cdPrefix}${formatCommandLine(reproduceArgs)}`);
  printOut(`Report:    ${join(path, "report.html")}`);
  printOut(`Diagram:   ${join(path, "messages.svg")}`);
  const playArgs = usesBuiltInNode(command)
    ? playLinkArgs(command)
    : [...(needsRealTime ? ["--real-time"] : []), ...testArgs(withClock(command, "real")).slice(1)];
  if (playArgs.length === 0) return;
  printOut(`Play:      ${cdPrefix}${formatCommandLine(["play", "--open", ...playArgs])}`);
}

/**
 * Returns the arguments that make `eddy play` replay a run of the built-in node. There is only one
 * argument: a URL fragment that encodes the run's settings. Returns an empty list if the playground
 * cannot replay the run.
 */
function playLinkArgs(command: TestCommand): readonly string[] {
  const { workload, isVirtual, isDurable, bin, nodes, scenario, nodeArgs } = command;
  if (workload !== "broadcast" || !isVirtual || bin !== undefined) return [];
  const node = parseNodeArgs(nodeArgs)?.node;
  if (node === undefined) return [];
  const overrides = { nodeCount: nodes.length, hasDisks: isDurable, steps: scenario };
  return [`#${formatFragment({ ...command, ...overrides, ...node })}`];
}
