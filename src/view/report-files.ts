/** Builds a stored run's report and plots from its files, and writes them. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { reportPath } from "../harness/store/run-reader.ts";
import { findFile, readUtf8, replaceText } from "../harness/store/text-file.ts";
import { type CheckedRun } from "../harness/verdict/checked-run.ts";
import { NO_OBSERVATIONS, toRunRecord } from "../harness/verdict/run-record.ts";
import { getErrorMessage } from "../node/errors.ts";
import { latencySvg } from "./pictures/latency.ts";
import { messagesSvg } from "./pictures/messages.ts";
import { reportHtml, type ReportData } from "./report-page.ts";
import {
  countSendAndRecvEvents,
  readJournal,
  truncateJournal,
  type Journal,
} from "./run/journal.ts";
import { type Value } from "./run/carried-values.ts";
import { makeRunView, type RunView } from "./run/run.ts";

/** Receives a problem that leaves the report incomplete. */
type Warn = (text: string) => void;

/** Builds the run's record, with `name` as its title. Also loads the journal, if there is one. */
export function loadReportData(
  directory: string,
  name: string,
  checked: CheckedRun,
  warn: Warn,
): ReportData {
  return { record: toRunRecord(name, checked), journal: loadJournal(directory, checked.run, warn) };
}

/** Loads the journal. To detect damage, compares its event count with the run's message counts. */
function loadJournal(
  directory: string,
  { judgedWith: { net } }: CheckedRun["run"],
  warn: Warn,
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
    warn(`${path} is corrupt or truncated, so the diagrams are missing some messages.`);
    return eventCount === 0 ? undefined : { bytes, logs, omittedLines };
  } catch (error) {
    warn(`Cannot draw the message diagram: ${getErrorMessage(error)}`);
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
export function writeReportAndPlots(directory: string, run: CheckedRun, warn: Warn): string {
  freeMemory();
  const data = loadReportData(directory, directory, run, warn);
  replaceText(reportPath(directory), reportHtml(data));
  freeMemory();
  const prefix = data.journal && truncateJournal(data.journal, JOURNAL_PREFIX_BYTES);
  // Leave out the data on what each read returned. It is large, and the plots do not use it.
  const record = { ...data.record, observations: NO_OBSERVATIONS };
  writePlots(toRunView({ record, journal: prefix }), directory);
  return reportPath(directory);
}

export function toRunView({ record, journal }: ReportData): RunView {
  if (journal === undefined) return makeRunView(record);
  const { logs, bytes, omittedLines } = journal;
  const decoder = new TextDecoder();
  return makeRunView(
    record,
    readJournal(`${decoder.decode(logs)}\n${decoder.decode(bytes)}`, omittedLines),
  );
}

interface PlotOptions {
  readonly fromMs?: number | undefined;
  readonly toMs?: number | undefined;
  /** Show only the messages that carry this value, which `findValue` returned. */
  readonly value?: Value | undefined;
  /** Added to the name of messages.svg. */
  readonly suffix?: string;
}

/**
 * Writes both plots, creating the directory if needed. Returns one line per plot, with the plot's
 * path or the reason for skipping the plot.
 */
export function writePlots(
  run: RunView,
  directory: string,
  { fromMs, toMs, value, suffix = "" }: PlotOptions = {},
): readonly string[] {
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
