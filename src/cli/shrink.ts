/** `eddy shrink`: reduces a recorded failing run to a minimal one that fails the same way. */

import { existsSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { formatFragment } from "../play/url-fragment.ts";
import { failuresIn, shellQuote } from "../tester/tester.ts";
import { checkFile } from "../tester/system.ts";
import { makeCommand, type Command } from "./command.ts";
import { reraiseSigintOnExit, ExitCode, abortOnSignal } from "./exit.ts";
import { parseNodeArgs } from "./node.ts";
import { formatOptions, defineOption, fieldSetter, type Option } from "./options.ts";
import { formatCommandLine } from "./self.ts";
import { parseRecordedArgs, shrinkTest, type ShrinkResult } from "./shrink/search.ts";
import { stdout, redraw, printOut, type Stream } from "./terminal.ts";
import { executeTest } from "./test/execute.ts";
import { makeInstance } from "./test/instance.ts";
import { DEFAULTS, type TestCommand } from "./test/settings.ts";
import { wrap } from "./text.ts";
import { number, UsageError } from "./option-values.ts";

interface ShrinkSettings {
  seconds?: number;
}

const set = fieldSetter<ShrinkSettings>({ seconds: 60 });

const OPTIONS: readonly Option<ShrinkSettings>[] = [
  defineOption(
    "--time SECONDS",
    "time budget for the search",
    set("seconds", number(1, Infinity, "seconds")),
  ),
];

const HELP = `usage: eddy shrink [options] [DIR]

Reduces an eddy test run that lost values or read invalid ones to a minimal run
that fails the same way, with as few nodes, values and faults as possible. DIR
defaults to the latest run. Prints the remaining steps, what happened to the
value, and a command that reproduces the failure. Ctrl+C stops the search and
reports the smallest failing run found so far.

${formatOptions(OPTIONS, 18)}

exit codes: 0 success or nothing to shrink, 2 no smaller run fails,
            3 no run found or the test failed, 64 usage error,
            129, 130 or 143 interrupted by a signal
`;

export const shrinkCommand: Command = makeCommand("shrink", HELP, OPTIONS, shrink);

async function shrink(
  { seconds = 60 }: ShrinkSettings,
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
  const { verdict } = check;
  const { test } = check.run;
  if (verdict.values === undefined) {
    throw new UsageError(`only broadcast and g-set runs can be shrunk, not ${verdict.workload}`);
  }
  if (test === undefined) {
    throw new UsageError(
      `${directory} does not record the test's command line; rerun it with eddy test, then shrink ` +
        "the new run",
    );
  }
  if (failuresIn(check).length === 0) {
    printOut("Nothing to shrink: this run ended with no missing or invalid values.");
    return ExitCode.valid;
  }
  if (!existsSync(test.folder)) {
    throw new UsageError(`the test's working directory, ${test.folder}, no longer exists`);
  }
  // The recorded arguments may contain relative paths.
  process.chdir(test.folder);
  const signal = abortOnSignal();
  // The first recorded argument is the command name.
  const command = parseRecordedArgs(test.args.slice(1));
  const shrunk = await shrinkTest(command, check, seconds, signal, redraw);
  redraw("");
  if (typeof shrunk === "string") {
    printOut(wrap(shrunk));
    return signal.reason ?? ExitCode.unknown;
  }
  printOut(shrunk.paragraphs.map(wrap).join("\n\n"));
  await storeRun(shrunk, signal, originalCwd);
  return signal.reason ?? ExitCode.valid;
}

/** Seeds to try when reproducing a flaky failure for the store. */
const MAX_STORE_SEEDS = 8;

/** Enough runs to almost always expose a race that failed two attempts out of eight. */
const FLAKY_TEST_COUNT = 20;

/**
 * Reruns the minimal test so that it is saved in the store like any other, then prints how to
 * reproduce and inspect it. A flaky failure may take several seeds. Printed paths are relative to
 * `originalCwd`.
 */
async function storeRun(
  { command, runner, failedCount, tryCount }: ShrinkResult,
  signal: AbortSignal,
  originalCwd: string,
): Promise<void> {
  let instance = makeInstance(command, 1);
  let path = "";
  let exitCode: number = ExitCode.valid;
  let seed = 0;
  while (exitCode === ExitCode.valid && seed < MAX_STORE_SEEDS && !signal.aborted) {
    instance = { ...makeInstance(command, ++seed), out: SILENT };
    exitCode = await executeTest(instance, runner, signal, (runDir) => (path = runDir));
  }
  const isFlaky = failedCount < tryCount || seed > 1;
  const count = isFlaky ? FLAKY_TEST_COUNT : 1;
  const directory = process.cwd();
  const cdPrefix = directory === originalCwd ? "" : `cd ${shellQuote(directory)} && `;
  const countArgs = isFlaky ? ["--test-count", `${count}`] : [];
  const commandLine = formatCommandLine(
    instance.run.test?.args.toSpliced(1, 0, ...countArgs) ?? [],
  );
  const { isVirtual, timeLimitSeconds, recoverySeconds } = command;
  const seconds = isVirtual ? 1 : count * Math.ceil(timeLimitSeconds + recoverySeconds);
  printOut(`\nRun this to verify your fix (about ${seconds} s):\n    ${cdPrefix}${commandLine}`);
  // The race did not recur, so the stored run has nothing to show.
  if (exitCode === ExitCode.valid) return;
  const relativePath = relative(originalCwd, resolve(path));
  const displayPath = relativePath.startsWith("..") ? resolve(path) : relativePath;
  printOut(
    `\nDiagram: ${join(displayPath, "messages.svg")}\nReport:  ${join(displayPath, "report.html")}`,
  );
  const isUserNode = command.bin !== undefined || command.shellCommand !== undefined;
  const [, ...args] = instance.run.test?.args ?? [];
  // The playground always runs a user's node as real processes.
  const playArgs = isUserNode ? args.filter((arg) => arg !== "--virtual") : playLinkArgs(command);
  if (playArgs.length === 0) return;
  printOut(`Play:    ${cdPrefix}${formatCommandLine(["play", "--open", ...playArgs])}`);
}

const SILENT: Stream = { ...stdout, print: () => {} };

/**
 * Returns the `eddy play` link that replays a run of the built-in node, or [] if the playground
 * cannot replay it.
 */
function playLinkArgs(command: TestCommand): readonly string[] {
  const { workload, isVirtual, isDurable, bin, nodes, scenario, nodeArgs } = command;
  if (workload !== "broadcast" || !isVirtual || bin !== undefined) return [];
  const node = parseNodeArgs(nodeArgs)?.node;
  if (node === undefined) return [];
  const overrides = { nodeCount: nodes.length, hasDisks: isDurable, steps: scenario };
  return [`#${formatFragment({ ...command, ...overrides, ...node })}`];
}
