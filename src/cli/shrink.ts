/** `eddy shrink`: the smallest run that fails as a stored one did. */

import { existsSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { addressOf } from "../play/address.ts";
import { failuresIn, quoted } from "../tester/tester.ts";
import { checkFile } from "../tester/system.ts";
import { makeCommand, type Command } from "./command.ts";
import { dieOfInterrupt, ExitCode, listenToSignals } from "./exit.ts";
import { parseNodeArgs } from "./node.ts";
import { helpOn, row, setterOf, type Option } from "./options.ts";
import { shellLine } from "./self.ts";
import { parseArgs, shrinkTest, type Shrunk } from "./shrink/smallest.ts";
import { output, redraw, say, type Stream } from "./terminal.ts";
import { runOne } from "./test/run-one.ts";
import { oneTest } from "./test/one-test.ts";
import { DEFAULTS, type TestCommand } from "./test/settings.ts";
import { wrap } from "./text.ts";
import { number, UsageError } from "./option-values.ts";

interface ShrinkSettings {
  seconds?: number;
}

const set = setterOf<ShrinkSettings>({ seconds: 60 });

const OPTIONS: readonly Option<ShrinkSettings>[] = [
  row(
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

${helpOn(OPTIONS, 18)}

exit codes: 0 success or nothing to shrink, 2 no smaller run fails,
            3 no run found or the test failed, 64 usage error,
            129, 130 or 143 interrupted by a signal
`;

export const shrinkCommand: Command = makeCommand("shrink", HELP, OPTIONS, shrink);

async function shrink(
  { seconds = 60 }: ShrinkSettings,
  folders: readonly string[],
): Promise<number> {
  const [folder = DEFAULTS.storeFolder, ...more] = folders;
  if (more.length > 0) throw new UsageError("expected at most one run directory");
  if (folders.length === 0 && !existsSync(folder)) {
    throw new UsageError(
      `no runs found in ${folder}; pass a run directory, or run eddy test first`,
    );
  }
  dieOfInterrupt();
  const home = process.cwd();
  const check = await checkFile(folder);
  const {
    verdict,
    run: { test },
  } = check;
  if (verdict.values === undefined) {
    throw new UsageError(`only broadcast and g-set runs can be shrunk, not ${verdict.workload}`);
  }
  if (test === undefined) {
    throw new UsageError(
      `${folder} does not record the test's command line; rerun it with eddy test, then shrink ` +
        "the new run",
    );
  }
  if (failuresIn(check).length === 0) {
    say("Nothing to shrink: this run ended with no missing or invalid values.");
    return ExitCode.valid;
  }
  if (!existsSync(test.folder)) {
    throw new UsageError(`the test's working directory, ${test.folder}, no longer exists`);
  }
  // Its program and its files may have been given by paths from there.
  process.chdir(test.folder);
  const signal = listenToSignals();
  // The arguments begin with the name of the command.
  const command = parseArgs(test.args.slice(1));
  const shrunk = await shrinkTest(command, check, seconds, signal, redraw);
  redraw("");
  if (typeof shrunk === "string") {
    say(wrap(shrunk));
    return signal.reason ?? ExitCode.unknown;
  }
  say(shrunk.paragraphs.map(wrap).join("\n\n"));
  await storeRun(shrunk, signal, home);
  return signal.reason ?? ExitCode.valid;
}

/**
 * Leaves the smallest run in the store as any test, and tells how to see it again. What fails only now and
 * then may need another seed. `home` is where the person is.
 */
async function storeRun(
  { command, runner, failedCount, tryCount }: Shrunk,
  signal: AbortSignal,
  home: string,
): Promise<void> {
  let one = oneTest(command, 1);
  let path = "";
  let exitCode: number = ExitCode.valid;
  let seed = 0;
  while (exitCode === ExitCode.valid && seed < 8 && !signal.aborted) {
    one = { ...oneTest(command, ++seed), person: NOBODY };
    exitCode = await runOne(one, runner, signal, (made) => (path = made));
  }
  // So many tests nearly always show a race that two of eight have shown.
  const count = failedCount < tryCount || seed > 1 ? 20 : 1;
  const folder = process.cwd();
  const place = folder === home ? "" : `cd ${quoted(folder)} && `;
  const often = count > 1 ? ["--test-count", `${count}`] : [];
  const again = shellLine(one.run.test?.args.toSpliced(1, 0, ...often) ?? []);
  const { isVirtual, timeLimitSeconds, recoverySeconds } = command;
  const seconds = isVirtual ? 1 : count * Math.ceil(timeLimitSeconds + recoverySeconds);
  say(`\nRun this to verify your fix (about ${seconds} s):\n    ${place}${again}`);
  // A picture of a race that was not lost would show nothing.
  if (exitCode === ExitCode.valid) return;
  const below = relative(home, resolve(path));
  const stored = below.startsWith("..") ? resolve(path) : below;
  say(`\nDiagram: ${join(stored, "messages.svg")}\nReport:  ${join(stored, "report.html")}`);
  const isOwn = command.bin !== undefined || command.shellCommand !== undefined;
  const [, ...args] = one.run.test?.args ?? [];
  // The page runs processes.
  const page = isOwn ? args.filter((arg) => arg !== "--virtual") : playAddress(command);
  if (page.length > 0) say(`Play:    ${place}${shellLine(["play", "--open", ...page])}`);
}

const NOBODY: Stream = { ...output, say: () => {} };

/** The page of `eddy play` shows the same run of eddy's own strategies, if it can: else this is empty. */
function playAddress(command: TestCommand): readonly string[] {
  const { workload, isVirtual, isDurable, bin, nodes, scenario, nodeArgs } = command;
  if (workload !== "broadcast" || !isVirtual || bin !== undefined) return [];
  const node = parseNodeArgs(nodeArgs)?.node;
  if (node === undefined) return [];
  const changed = { nodeCount: nodes.length, hasDisks: isDurable, steps: scenario };
  return [`#${addressOf({ ...command, ...changed, ...node })}`];
}
