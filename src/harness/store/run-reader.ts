/** Locates a run directory written by Maelstrom or eddy, and reads the metadata stored in it. */

import { Glob } from "bun";
import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join, sep } from "node:path";
import { EdnError, EdnMap, readEdn } from "../history/edn.ts";
import { HistoryError } from "../history/history.ts";
import { nodeNames } from "../workloads/test-options.ts";
import { printable } from "../history/text.ts";
import { parseNetCounts, type AvailabilityGoal } from "../verdict/stats.ts";
import { validityFromEdn } from "../checkers/validity.ts";
import { parseTestOptions, parseAbnormalEnd } from "./maelstrom-log.ts";
import { type RunMetadata } from "../verdict/checked-run.ts";
import { parseRun } from "./run-json.ts";
import { findFile, readLossyText, readText, UnreadableFile } from "./text-file.ts";

/** Every run has at least one of these files, possibly compressed, even if the test crashed. */
const RUN_FILES = "{history.edn,run.json,jepsen.log,journal.jsonl}*";

/**
 * The names of the symbolic links to the newest run. If the store directory has been copied, the
 * links may be missing, or may have been replaced by copies of a run that is no longer the newest.
 */
export const LINK_NAMES: readonly string[] = ["latest", "current"];

/**
 * An availability goal that no run can meet. results.edn records that a run missed its goal, but
 * not what the goal was. Rechecking such a run with an unreachable goal reproduces the failure.
 */
const UNREACHABLE_GOAL: AvailabilityGoal = Number.POSITIVE_INFINITY;

/**
 * Returns `path` if it is a run directory. If it is a directory of runs, such as `store` or
 * `store/broadcast`, returns the newest run. If it contains no run, returns `path` itself. Returns
 * undefined for a file, and throws if the path does not exist.
 */
export function findRun(path: string): string | undefined {
  if (!statSync(path).isDirectory()) return undefined;
  const [own = [], ...nested] = ["", "*/", "*/*/"].map((prefix) => [
    ...new Glob(prefix + RUN_FILES).scanSync({ cwd: path, followSymlinks: true }),
  ]);
  if (own.length > 0) return path;
  const files = nested
    .flat()
    .filter((file) => !file.split(sep).some((name) => LINK_NAMES.includes(name)));
  const runs = [...new Set(files.map((file) => join(path, dirname(file))))];
  const [newest] = runs.toSorted((a, b) => startTimeMs(b) - startTimeMs(a));
  const link = LINK_NAMES.map((name) => join(path, name)).find(isDirectory);
  return newest ?? (link === undefined ? path : findRun(link));
}

export function reportPath(runDirectory: string): string {
  return join(runDirectory, "report.html");
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** The name of a run's directory, such as `20261121T103755.768Z` or `20261121T103755.768-0000`. */
export const TIMESTAMP: RegExp = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)([\d.]+(?:Z|[+-]\d{4}))$/u;

/** Falls back to the modification time if the directory was renamed. */
export function startTimeMs(directory: string): number {
  const name = basename(directory);
  const timeMs = TIMESTAMP.test(name) && Date.parse(name.replace(TIMESTAMP, "$1-$2-$3T$4:$5:$6"));
  return timeMs || (statSync(directory, { throwIfNoEntry: false })?.mtimeMs ?? 0);
}

/** True if the run has not ended, and the harness that started it is still alive. */
export function isStillRunning({ end, pid }: RunMetadata): boolean {
  try {
    return end === "running" && pid !== undefined && process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Returns the path of the run's history file. Throws a HistoryError if there is no such file. */
export function findHistory(directory: string, { settings, reason }: RunMetadata): string {
  const path = findFile(directory, "history.edn");
  if (path !== undefined) return path;
  if (settings?.some(([name, text]) => name === "history" && text === "none")) {
    throw new HistoryError("the directory has no history.edn: the test ran with --history none");
  }
  // Only runs stored by eddy have `settings`. eddy writes a history even if a node crashes, so a
  // crash explains a missing history only in a run stored by Maelstrom.
  if (settings === undefined && reason !== undefined) {
    throw new HistoryError(
      `the directory has no history.edn, because the test crashed:\n${reason}`,
    );
  }
  throw new HistoryError("the directory has no history.edn");
}

/**
 * Reads all metadata in a run directory. If a file cannot be read, this function throws
 * UnreadableFile rather than skip the file, because the file might show that the test did not
 * finish.
 */
export function readRunMetadata(directory: string): RunMetadata {
  const settings = readRunSettings(directory);
  const results = readResults(directory);
  const fromResults = results instanceof EdnMap ? extractMetadata(results) : undefined;
  const hasRunJson = settings.repeat !== undefined;
  const metadata = {
    ...fromResults,
    ...settings,
    ...(hasRunJson || fromResults ? {} : inferEnd(directory)),
    judgedWith: {
      ...fromResults?.judgedWith,
      nodes: inferNodes(directory),
      ...settings.judgedWith,
    },
  };
  if (metadata.end === "complete" && results instanceof UnreadableFile) throw results;
  return metadata;
}

/**
 * Reads a run's settings from run.json, or from jepsen.log if there is no run.json. This function
 * ignores results.edn, so it suits the case in which the user asks to check history.edn alone.
 */
export function readRunSettings(directory: string): RunMetadata {
  const runPath = findFile(directory, "run.json");
  if (runPath === undefined) {
    return { end: "complete", judgedWith: {}, ...parseTestOptions(readLog(directory)) };
  }
  const resultsPath = findFile(directory, "results.json");
  const stored = parseRun(readText(runPath), () =>
    resultsPath === undefined ? "{}" : readLossyText(resultsPath),
  );
  return { ...stored, reason: stored.reason && printable(stored.reason) };
}

function readLog(directory: string): string {
  const path = findFile(directory, "jepsen.log");
  return path === undefined ? "" : readLossyText(path);
}

/**
 * Infers how a run ended. This is needed for a run that has neither run.json nor results.edn.
 *
 * If Maelstrom stored the run, jepsen.log shows a crash or an abort. The other possibility is a run
 * stored by eddy's first release, which wrote no run.json. That release created journal.jsonl at
 * the start of a test and the results at the end, so a journal without results means that the test
 * did not finish.
 */
function inferEnd(directory: string): Pick<RunMetadata, "end" | "reason"> | undefined {
  const hasJournal = findFile(directory, "journal.jsonl") !== undefined;
  return parseAbnormalEnd(readLog(directory)) ?? (hasJournal ? { end: "running" } : undefined);
}

function extractMetadata(results: EdnMap): Omit<RunMetadata, "end"> {
  const net = results.mapAt("net");
  const isDurable = results.mapAt("eddy")?.get("durable?");
  const missedAvailability = results.mapAt("availability")?.get("valid?") === false;
  const challenge = results.mapAt("challenge")?.get("name");
  const count = results.mapAt("stats")?.get("count");
  return {
    judgedWith: {
      net: net && parseNetCounts(net),
      isDurable: typeof isDurable === "boolean" ? isDurable : undefined,
      availability: missedAvailability ? UNREACHABLE_GOAL : undefined,
    },
    challenge: typeof challenge === "string" ? challenge : undefined,
    recorded: validityFromEdn(results.get("valid?")),
    countedOperations: typeof count === "number" ? count : undefined,
  };
}

/**
 * Reads results.edn. A parse error is returned instead of thrown, because a truncated file is to be
 * expected if the test crashed.
 */
function readResults(directory: string): EdnMap | UnreadableFile | undefined {
  const path = findFile(directory, "results.edn");
  if (path === undefined) return undefined;
  try {
    const results = readEdn(readLossyText(path));
    return results instanceof EdnMap ? results : undefined;
  } catch (error) {
    if (!(error instanceof EdnError)) throw error;
    return new UnreadableFile(
      `results.edn is corrupt (${error.message}). To ignore it and check only the history, pass the path of history.edn`,
    );
  }
}

/**
 * Infers the list of nodes from the names of their log files. This works only for the default node
 * names, which are numbered from n0 or n1. The file names do not show the order of nodes with
 * custom names. Only run.json records that order.
 */
function inferNodes(directory: string): readonly string[] | undefined {
  const logDirectory = join(directory, "node-logs");
  const files = isDirectory(logDirectory) ? readdirSync(logDirectory) : [];
  const count = files.filter((name) => name.endsWith(".log")).length;
  if (count === 0) return undefined;
  const candidates = [nodeNames(count), nodeNames(count + 1).slice(1)];
  return candidates.find((names) => names.every((name) => files.includes(`${name}.log`)));
}
