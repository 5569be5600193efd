/** `eddy report FOLDER`: a stored run as a page to look at. */

import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { NOTHING_SHOWN, recordOf, type JudgedRun } from "../tester/tester.ts";
import { messageOf } from "../node/errors.ts";
import { checkFile, findFile, readUtf8, replaceText, writeHistory } from "../tester/system.ts";
import { beginningOf, countMessages, readJournal, type Journal } from "../view/run/journal.ts";
import { makeRun, type Run } from "../view/run/run.ts";
import { reportHtml } from "../view/report-page.ts";
import { latencySvg } from "../view/pictures/latency.ts";
import { messagesSvg } from "../view/pictures/messages.ts";
import { makeCommand, type Command } from "./command.ts";
import { ExitCode } from "./exit.ts";
import { helpOn, row, setterOf, yes, type Option } from "./options.ts";
import { note, openPage, say } from "./terminal.ts";
import { number, refusing, text, UsageError, type Read } from "./option-values.ts";
import { findValue } from "../view/run/carried-values.ts";

interface ReportSettings {
  output?: string;
  isOpened?: boolean;
  isSvg?: boolean;
  fromMs?: number;
  toMs?: number;
  value?: string;
  isHistory?: boolean;
}

const set = setterOf<ReportSettings>();
const secondsInMs: Read<number> = (option, given) =>
  1000 * number(0, Infinity, "seconds")(option, given);

const PAGE: readonly Option<ReportSettings>[] = [
  row("-o, --output FILE", "output file (default: DIR/report.html)", set("output", text)),
  row("--open", "open the report in the browser", set("isOpened", yes)),
];

/** In the spelling that the run has. */
const json: Read<string> = (option, given) =>
  refusing(
    () => `--${option} must be JSON, such as 5 or "text", not ${given}`,
    () => (given.startsWith('"') ? JSON.stringify(JSON.parse(given)) : given),
  );

const PICTURES: readonly Option<ReportSettings>[] = [
  row("--svg", "write the plots; --output is then a directory (default: DIR)", set("isSvg", yes)),
  row(
    "--from SECONDS",
    "start of the range shown in messages.svg, measured from the first operation",
    set("fromMs", secondsInMs),
  ),
  row("--to SECONDS", "end of that range", set("toMs", secondsInMs)),
  row(
    "--value VALUE",
    "show only messages that carry this JSON value, and their replies; writes messages-VALUE.svg",
    set("value", json),
  ),
];

const HISTORY: readonly Option<ReportSettings>[] = [
  row(
    "--history",
    "write the full history (default output: DIR/history-full.edn)",
    set("isHistory", yes),
  ),
];

const HELP = `usage: eddy report [options] DIR

Writes a self-contained report.html for a run recorded by eddy test or by
Maelstrom. Maelstrom writes no journal.jsonl, so reports of its runs show the
verdict and latencies but no message diagram or cluster map.

${helpOn(PAGE, 21)}

With --svg, writes two plots instead: latency.svg, and messages.svg, a
Maelstrom-style diagram of the first 10,000 events, excluding init.

${helpOn(PICTURES, 21)}

With --history, expands a history recorded with --history compact into the full
format that Maelstrom's tools read.

${helpOn(HISTORY, 21)}

exit codes: 0 success, 3 no history found, 64 usage error
`;

export const reportCommand: Command = makeCommand(
  "report",
  HELP,
  [...PAGE, ...PICTURES, ...HISTORY],
  report,
);

async function report(settings: ReportSettings, folders: readonly string[]): Promise<number> {
  const [folder, ...more] = folders;
  if (folder === undefined || more.length > 0) {
    throw new UsageError("expected one run directory");
  }
  refuseContradictions(settings);
  const { output, isOpened, isSvg, isHistory } = settings;
  const check = await checkFile(folder);
  const home = dirname(check.path);
  if (isHistory) {
    const path = output ?? join(home, "history-full.edn");
    writeHistory(path, check.history);
    say(path);
    return ExitCode.valid;
  }
  const recorded = recordedIn(home, folder, check);
  if (isSvg) {
    drawPictures(runOf(recorded), output ?? home, settings).forEach(say);
    return ExitCode.valid;
  }
  const isFile = check.path === folder;
  const path = output ?? (isFile ? `${folder}.report.html` : join(home, "report.html"));
  replaceText(path, reportHtml(recorded));
  say(path);
  if (isOpened) openPage(path);
  return ExitCode.valid;
}

/** Throws a UsageError. */
function refuseContradictions(settings: ReportSettings): void {
  const { isOpened, isSvg, isHistory, fromMs: from, toMs: to, value } = settings;
  if (isSvg && isOpened)
    throw new UsageError("--open cannot be combined with --svg, which writes no HTML report");
  if (isHistory && (isSvg || isOpened))
    throw new UsageError("--history cannot be combined with --svg or --open");
  const [stray] =
    Object.entries({ from, to, value }).find(([, given]) => given !== undefined) ?? [];
  if (!isSvg && stray !== undefined) throw new UsageError(`--${stray} requires --svg`);
  if (from !== undefined && to !== undefined && to < from) {
    throw new UsageError(`--to ${to / 1000} is before --from ${from / 1000}`);
  }
}

/** What a page or a picture is made of. */
type Recorded = Parameters<typeof reportHtml>[0];

/** The record of a run that is called `name`, with the journal of its folder if there is one. */
function recordedIn(folder: string, name: string, judged: JudgedRun): Recorded {
  return { record: recordOf(name, judged), journal: journalIn(folder, judged.run) };
}

/** `net` tells how much there was: a file that was cut off, or saved in another form, is not misread. */
function journalIn(folder: string, { judgedWith: { net } }: JudgedRun["run"]): Journal | undefined {
  const path = findFile(folder, "journal.jsonl");
  if (path === undefined) return undefined;
  try {
    const bytes = readUtf8(path);
    const logPath = findFile(folder, "logs.jsonl");
    const logs = logPath === undefined ? undefined : readUtf8(logPath);
    const count = countMessages(bytes);
    const leftOut = net === undefined ? 0 : net.all.sent + net.all.received - count;
    // The journal of a long run says itself how much it lacks.
    const last = new TextDecoder().decode(bytes.subarray(-100));
    if (leftOut <= 0 || last.includes('\n{"event":"truncated"')) return { bytes, logs, leftOut: 0 };
    note(`${path} is corrupt or truncated, so the diagrams are missing some messages.`);
    return count === 0 ? undefined : { bytes, logs, leftOut };
  } catch (error) {
    note(`Cannot draw the message diagram: ${messageOf(error)}`);
    return undefined;
  }
}

/**
 * messages.svg shows only the first events, some 200 bytes each. To read all of a long journal for
 * that would keep a person waiting.
 */
const BEGINNING_BYTES = 4_000_000;

/** Less is not worth the time that it takes to free it. */
const LARGE_BYTES = 150e6;

/** After a long run frees what one step has left, its nodes to begin with, for the next one. */
export function freeMemory(): void {
  if (process.memoryUsage.rss() > LARGE_BYTES) Bun.gc(true);
}

/** Leaves the page and both pictures in the folder of a run. Returns the path of the page. */
export function drawAll(folder: string, run: JudgedRun): string {
  freeMemory();
  const recorded = recordedIn(folder, folder, run);
  const page = join(folder, "report.html");
  replaceText(page, reportHtml(recorded));
  freeMemory();
  const beginning = recorded.journal && beginningOf(recorded.journal, BEGINNING_BYTES);
  // The pictures show no reads, of which a long run has many.
  const record = { ...recorded.record, shown: NOTHING_SHOWN };
  drawPictures(runOf({ record, journal: beginning }), folder);
  return page;
}

function runOf({ record, journal }: Recorded): Run {
  if (journal === undefined) return makeRun(record);
  const { logs, bytes, leftOut } = journal;
  const [logged, noted] = [logs, bytes].map((each) => new TextDecoder().decode(each));
  return makeRun(record, readJournal(`${logged}\n${noted}`, leftOut));
}

/**
 * Draws both pictures in a folder, which need not exist, and returns their paths, or why there is none.
 * Throws a UsageError if no message carried the value.
 */
function drawPictures(
  run: Run,
  folder: string,
  { fromMs, toMs, value: given }: ReportSettings = {},
): readonly string[] {
  const value = given === undefined ? undefined : findValue(run, given);
  if (given !== undefined && value === undefined) {
    throw new UsageError(`--value: no message or read in this run contains ${given}`);
  }
  const name = given?.replaceAll(/[^\w.\p{L}\p{M}\p{N}\p{So}-]+/gu, "_").slice(0, 50);
  const suffix = name === undefined ? "" : `-${name}`;
  mkdirSync(folder, { recursive: true });
  const write = (file: string, content: string): string => {
    const path = join(folder, file);
    replaceText(path, content);
    return path;
  };
  return [
    run.hasJournal
      ? write(`messages${suffix}.svg`, messagesSvg(run, { fromMs, toMs, value }))
      : "skipped messages.svg: it needs journal.jsonl, which only eddy test writes",
    run.record.values.texts.length > 0
      ? write("latency.svg", latencySvg(run))
      : "skipped latency.svg: no values were broadcast",
  ];
}
