/** `eddy report DIR`: renders a recorded run as an HTML report or as SVG plots. */

import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { type CheckedRun } from "../harness/verdict/checked-run.ts";
import { NO_OBSERVATIONS, toRunRecord } from "../harness/verdict/run-record.ts";
import { getErrorMessage } from "../node/errors.ts";
import { checkFile } from "../harness/store/check.ts";
import { writeHistory } from "../harness/store/run-writer.ts";
import { findFile, readUtf8, replaceText } from "../harness/store/text-file.ts";
import { type WorkloadName } from "../harness/workloads/index.ts";
import {
  truncateJournal,
  countSendAndRecvEvents,
  readJournal,
  type Journal,
} from "../view/run/journal.ts";
import { makeRunView, type RunView } from "../view/run/run.ts";
import { reportHtml, type ReportData } from "../view/report-page.ts";
import { latencySvg } from "../view/pictures/latency.ts";
import { messagesSvg } from "../view/pictures/messages.ts";
import { makeCommand, type Command } from "./command.ts";
import { ExitCode } from "./exit.ts";
import { formatOptions, defineOption, fieldSetter, enable, type Option } from "./options.ts";
import { WORKLOAD_FILE_HELP, workloadNameOrFile } from "./spec/workload.ts";
import { printErr, openInBrowser, printOut } from "./terminal.ts";
import { number, asUsageError, anyString, UsageError, type Parser } from "./option-values.ts";
import { findValue } from "../view/run/carried-values.ts";

interface ReportSettings {
  workload?: WorkloadName;
  output?: string;
  opensBrowser?: boolean;
  isSvg?: boolean;
  fromMs?: number;
  toMs?: number;
  value?: string;
  isHistory?: boolean;
}

const set = fieldSetter<ReportSettings>();
const secondsAsMs: Parser<number> = (option, input) =>
  1000 * number(0, Infinity, "seconds")(option, input);

const REPORT_OPTIONS: readonly Option<ReportSettings>[] = [
  defineOption(
    "-o, --output FILE",
    "output file (default: DIR/report.html)",
    set("output", anyString),
  ),
  defineOption("--open", "open the report in the browser", set("opensBrowser", enable)),
  defineOption("-w, --workload FILE", WORKLOAD_FILE_HELP, set("workload", workloadNameOrFile)),
];

/**
 * Parses a JSON value and returns it with its whitespace and string escapes normalised. Numbers are
 * kept as written, because the checker treats 1 and 1.0 as different values.
 */
const canonicalJson: Parser<string> = (option, input) =>
  asUsageError(
    () => `--${option} must be JSON, such as 5 or "text", not ${input}`,
    () =>
      JSON.stringify(
        JSON.parse(input, (_key, value, context) =>
          typeof value === "number" ? JSON.rawJSON(context.source) : value,
        ),
      ),
  );

const PLOT_OPTIONS: readonly Option<ReportSettings>[] = [
  defineOption(
    "--svg",
    "write the plots; --output is then a directory (default: DIR)",
    set("isSvg", enable),
  ),
  defineOption(
    "--from SECONDS",
    "start of the range shown in messages.svg, measured from the first operation",
    set("fromMs", secondsAsMs),
  ),
  defineOption("--to SECONDS", "end of that range", set("toMs", secondsAsMs)),
  defineOption(
    "--value VALUE",
    "show only the messages that carry this JSON value, and the replies to them. The diagram is " +
      "then named messages-VALUE.svg",
    set("value", canonicalJson),
  ),
];

const HISTORY_OPTIONS: readonly Option<ReportSettings>[] = [
  defineOption(
    "--history",
    "write the full history (default output: DIR/history-full.edn)",
    set("isHistory", enable),
  ),
];

const HELP = `usage: eddy report [options] DIR

Writes a self-contained report.html for a run recorded by eddy test or by
Maelstrom. The message diagram and the cluster map need the journal.jsonl that
only eddy test writes, so the report for a Maelstrom run shows just the verdict
and the latencies.

${formatOptions(REPORT_OPTIONS, 21)}

With --svg, writes two plots instead of the report. latency.svg shows latencies,
and messages.svg is a Maelstrom-style diagram of the first 10,000 send and
receive events after initialisation.

${formatOptions(PLOT_OPTIONS, 21)}

With --history, writes the run's history in the full format that Maelstrom's
tools read. Use this for a run recorded with eddy test --history compact.

${formatOptions(HISTORY_OPTIONS, 21)}

exit codes: 0 success, 3 no history found, 64 usage error
`;

export const reportCommand: Command = makeCommand(
  "report",
  HELP,
  [...REPORT_OPTIONS, ...PLOT_OPTIONS, ...HISTORY_OPTIONS],
  report,
);

async function report(settings: ReportSettings, positionals: readonly string[]): Promise<number> {
  const [directory, ...extra] = positionals;
  if (directory === undefined || extra.length > 0) {
    throw new UsageError("expected one run directory");
  }
  rejectConflicts(settings);
  const { output, opensBrowser, isSvg, isHistory, workload } = settings;
  const check = await checkFile(directory, workload && { workload });
  const runDir = dirname(check.path);
  if (isHistory) {
    const path = output ?? join(runDir, "history-full.edn");
    writeHistory(path, check.history);
    printOut(path);
    return ExitCode.valid;
  }
  const data = loadReportData(runDir, directory, check);
  if (isSvg) {
    writePlots(toRun(data), output ?? runDir, settings).forEach(printOut);
    return ExitCode.valid;
  }
  const isFile = check.path === directory;
  const path = output ?? (isFile ? `${directory}.report.html` : join(runDir, "report.html"));
  replaceText(path, reportHtml(data));
  printOut(path);
  if (opensBrowser) openInBrowser(path);
  return ExitCode.valid;
}

function rejectConflicts(settings: ReportSettings): void {
  const { opensBrowser, isSvg, isHistory, fromMs: from, toMs: to, value } = settings;
  if (isSvg && opensBrowser) {
    throw new UsageError("--open cannot be combined with --svg, which writes no HTML report");
  }
  if (isHistory && (isSvg || opensBrowser)) {
    throw new UsageError("--history cannot be combined with --svg or --open");
  }
  for (const [option, input] of Object.entries({ from, to, value })) {
    if (input !== undefined && !isSvg) throw new UsageError(`--${option} requires --svg`);
  }
  if (from !== undefined && to !== undefined && to < from) {
    throw new UsageError(`--to ${to / 1000} is before --from ${from / 1000}`);
  }
}

/** Builds the run's record, with `name` as its title. Also loads the journal, if there is one. */
function loadReportData(directory: string, name: string, checked: CheckedRun): ReportData {
  return { record: toRunRecord(name, checked), journal: loadJournal(directory, checked.run) };
}

/** Loads the journal. To detect damage, compares its event count with the run's message counts. */
function loadJournal(
  directory: string,
  { judgedWith: { net } }: CheckedRun["run"],
): Journal | undefined {
  const path = findFile(directory, "journal.jsonl");
  if (path === undefined) return undefined;
  try {
    const bytes = readUtf8(path);
    const logPath = findFile(directory, "logs.jsonl");
    const logs = logPath === undefined ? undefined : readUtf8(logPath);
    const eventCount = countSendAndRecvEvents(bytes);
    const omittedLines = net === undefined ? 0 : net.all.sent + net.all.received - eventCount;
    // A journal that reached its size limit also lacks events, but is not damaged. Such a journal
    // ends with a "truncated" line, which already gives the number of omitted events.
    const tail = new TextDecoder().decode(bytes.subarray(-100));
    if (omittedLines <= 0 || tail.includes('\n{"event":"truncated"'))
      return { bytes, logs, omittedLines: 0 };
    printErr(`${path} is corrupt or truncated, so the diagrams are missing some messages.`);
    return eventCount === 0 ? undefined : { bytes, logs, omittedLines };
  } catch (error) {
    printErr(`Cannot draw the message diagram: ${getErrorMessage(error)}`);
    return undefined;
  }
}

/**
 * How much of the journal is parsed for messages.svg. The diagram shows only the first 10,000
 * events, which take about 200 bytes each, so the rest of a long journal is not needed.
 */
const JOURNAL_PREFIX_BYTES = 4_000_000;

/** Forcing garbage collection is not worth the time if the process uses less memory than this. */
const GC_THRESHOLD_BYTES = 150e6;

/**
 * Forces garbage collection if memory use is high. Call this function between phases such as
 * checking and reporting, so that one phase's garbage does not add to the next phase's peak memory.
 */
export function freeMemory(): void {
  if (process.memoryUsage.rss() > GC_THRESHOLD_BYTES) Bun.gc(true);
}

/** Writes report.html and both plots into a run directory. Returns the report's path. */
export function writeReportAndPlots(directory: string, run: CheckedRun): string {
  freeMemory();
  const data = loadReportData(directory, directory, run);
  const reportPath = join(directory, "report.html");
  replaceText(reportPath, reportHtml(data));
  freeMemory();
  const prefix = data.journal && truncateJournal(data.journal, JOURNAL_PREFIX_BYTES);
  // Leave out the data on what each read returned. It is large, and the plots do not use it.
  const record = { ...data.record, observations: NO_OBSERVATIONS };
  writePlots(toRun({ record, journal: prefix }), directory);
  return reportPath;
}

function toRun({ record, journal }: ReportData): RunView {
  if (journal === undefined) return makeRunView(record);
  const { logs, bytes, omittedLines } = journal;
  const decoder = new TextDecoder();
  return makeRunView(
    record,
    readJournal(`${decoder.decode(logs)}\n${decoder.decode(bytes)}`, omittedLines),
  );
}

/**
 * Writes both plots, creating the directory if needed. Returns one line per plot, with the plot's
 * path or the reason for skipping the plot. Throws a UsageError if the value given with `--value`
 * does not occur in the run.
 */
function writePlots(
  run: RunView,
  directory: string,
  { fromMs, toMs, value: input }: ReportSettings = {},
): readonly string[] {
  const value = input === undefined ? undefined : findValue(run, input);
  if (input !== undefined && value === undefined) {
    throw new UsageError(`--value: no message or read in this run contains ${input}`);
  }
  const name = input?.replaceAll(/[^\w.\p{L}\p{M}\p{N}\p{So}-]+/gu, "_").slice(0, 50);
  const suffix = name === undefined ? "" : `-${name}`;
  mkdirSync(directory, { recursive: true });
  const write = (file: string, content: string): string => {
    const path = join(directory, file);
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
