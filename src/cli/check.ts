/** `eddy check FILE`: the verdict on a stored history, of a real Maelstrom or of our own. */

import {
  CHALLENGES,
  WORKLOAD_NAMES,
  type AvailabilityGoal,
  type WorkloadName,
} from "../tester/tester.ts";
import {
  BrokenInput,
  checkFile,
  formatResults,
  type Check,
  type ReadingProgress,
} from "../tester/system.ts";
import { fail, makeCommand, reasonOf, type Command } from "./command.ts";
import { ExitCode, exitCodeOf } from "./exit.ts";
import { helpOn, row, setterOf, yes, type Option } from "./options.ts";
import { canRedraw, errors, output, redraw, say, type Stream } from "./terminal.ts";
import { AVAILABILITY_HELP, availability, models } from "./test/options.ts";
import { NODE_EXITED, summaryText, wrap } from "./text.ts";
import { integer, oneOf, UsageError } from "./option-values.ts";

interface CheckSettings {
  workload?: WorkloadName;
  consistencyModels?: readonly string[];
  availability?: AvailabilityGoal;
  challenge?: string;
  concurrency?: number;
  printsEdn?: boolean;
  isJson?: boolean;
}

const set = setterOf<CheckSettings>();

const OPTIONS: readonly Option<CheckSettings>[] = [
  row(
    "-w, --workload NAME",
    "the workload to check against (default: inferred from the operations and the directory)",
    set("workload", oneOf(WORKLOAD_NAMES)),
  ),
  row(
    "--consistency-models LIST",
    "consistency models that transactions must satisfy, as named by Elle (default: those of the " +
      "original test, or strong-serializable)",
    set("consistencyModels", models),
  ),
  row("--availability GOAL", AVAILABILITY_HELP, set("availability", availability)),
  row(
    "--challenge NAME",
    "also check the performance limits of Gossip Glomers challenge 3d or 3e",
    set("challenge", oneOf(CHALLENGES.flatMap(({ name, limits }) => (limits ? name : [])))),
  ),
  row(
    "--concurrency N",
    "number of clients (default: inferred from the history)",
    set("concurrency", integer(1)),
  ),
  row("--edn", "print the results as EDN before the summary", set("printsEdn", yes)),
  row(
    "--json",
    "print one JSON object on stdout; send all other output to stderr",
    set("isJson", yes),
  ),
];

const HELP = `usage: eddy check [options] FILE

Checks a history recorded by Maelstrom or by eddy test and prints the verdict.
FILE is a history.edn or a directory that contains one.

eddy is stricter than Maelstrom: a run is invalid if a read returns a duplicate
value or one that was never broadcast, or if a value disappears. The verdict's
first line notes when Maelstrom would have accepted the run.

${helpOn(OPTIONS, 23)}

exit codes: 0 valid, 1 invalid, 2 unknown, 3 no history or the test failed,
            64 usage error
`;

export const checkCommand: Command = makeCommand("check", HELP, OPTIONS, check);

async function check(settings: CheckSettings, files: readonly string[]): Promise<number> {
  const [path, ...more] = files;
  if (path === undefined || more.length > 0) {
    throw new UsageError("expected one FILE: a history.edn or a run directory");
  }
  const { printsEdn = false, isJson = false, ...asked } = settings;
  const person = isJson ? errors : output;
  let found: Check | undefined;
  let exitCode: number;
  let error: string | null = null;
  try {
    const check = await checkFile(path, { ...asked, progress: readingProgress() });
    exitCode = tellVerdict(check, person, printsEdn);
    found = check;
  } catch (thrown) {
    exitCode = fail("check", thrown);
    error = reasonOf(thrown);
  }
  if (!isJson) return exitCode;
  const run = {
    "exit-code": exitCode,
    history: found?.path ?? path,
    "recorded-valid?": found?.run.recorded ?? null,
    error,
  };
  const results = found && formatResults(found.verdict).json;
  say(JSON.stringify({ "valid?": null, run, ...results }));
  return exitCode;
}

const REDRAW_MS = 200;

/** On a terminal one line that says how far a long history was read; undefined elsewhere. */
function readingProgress(): ReadingProgress | undefined {
  if (!canRedraw()) return undefined;
  let drawnMs = performance.now();
  return (doneBytes, allBytes) => {
    const isEnd = doneBytes === allBytes;
    const nowMs = performance.now();
    if (nowMs - drawnMs < REDRAW_MS && !isEnd) return;
    drawnMs = nowMs;
    const [done, all] = [doneBytes, allBytes].map((bytes) => Math.round(bytes / 1e6));
    redraw(isEnd ? "" : `read ${done} of ${all} MB`);
  };
}

/** Tells the verdict and returns the exit code. */
function tellVerdict(check: Check, person: Stream, printsEdn: boolean): number {
  const { run, summary, verdict } = check;
  if (run.end !== "complete") {
    const why = [summary.headline, run.reason ?? []].flat().join("\n");
    if (summary.validity === "none") throw new BrokenInput(`Cannot check ${check.path}: ${why}`);
    person.say(wrap(why));
    return ExitCode.invalid;
  }
  const results = formatResults(verdict);
  if (printsEdn) person.say(`${results.edn}\n`);
  person.say(summaryText(summary, person.paint));
  if (run.exitCode === ExitCode.failed) {
    person.say(`\n${NODE_EXITED}`);
    return ExitCode.failed;
  }
  if (person === output && !output.isTerminal) say(results.line);
  return exitCodeOf(summary.validity);
}
