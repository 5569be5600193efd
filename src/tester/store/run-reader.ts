/** The folder of a run, a real Maelstrom's or our own: where it is, and what it tells beside its history. */

import { Glob } from "bun";
import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join, sep } from "node:path";
import { EdnError, EdnMap, readEdn } from "../history/edn.ts";
import { HistoryError } from "../history/history.ts";
import { nodeNames } from "../workloads/test-options.ts";
import { printable } from "../history/text.ts";
import { netCountsOf, type AvailabilityGoal } from "../verdict/stats.ts";
import { validityOfEdn } from "../checkers/validity.ts";
import { askedIn, cutOffIn } from "./maelstrom-log.ts";
import { type KnownRun } from "../verdict/judged-run.ts";
import { parseRun } from "./run-json.ts";
import { findFile, readText, UnreadableFile } from "./text-file.ts";

/** Files of which a run has at least one, even if it crashed. They may be packed. */
const RUN_FILES = "{history.edn,run.json,jepsen.log,journal.jsonl}*";

/** Links to the newest run, which copies of a store lack, or have as copies of an old one. */
const LINKS: readonly string[] = ["latest", "current"];

/**
 * The folder itself, or the newest run in it, as for `store` and `store/broadcast`. Undefined for a
 * file; throws an error of the system where there is nothing.
 */
export function findRun(path: string): string | undefined {
  if (!statSync(path).isDirectory()) return undefined;
  const [own = [], ...inner] = ["", "*/", "*/*/"].map((folders) => [
    ...new Glob(folders + RUN_FILES).scanSync({ cwd: path, followSymlinks: true }),
  ]);
  if (own.length > 0) return path;
  const runs = inner.flat().filter((file) => !file.split(sep).some((name) => LINKS.includes(name)));
  const folders = [...new Set(runs.map((file) => join(path, dirname(file))))];
  const [newest] = folders.toSorted((one, other) => startMsOf(other) - startMsOf(one));
  const link = LINKS.map((name) => join(path, name)).find(isFolder);
  return newest ?? (link === undefined ? path : findRun(link));
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** `20261121T103755.768Z`, or with `-0000` at the end; a folder that was renamed tells by its age. */
function startMsOf(run: string): number {
  const name = basename(run);
  const time = name.replace(
    /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)([\d.]+(?:Z|[+-]\d{4}))$/u,
    "$1-$2-$3T$4:$5:$6",
  );
  return time === name ? statSync(run).mtimeMs : Date.parse(time);
}

/** Throws a HistoryError where there is nothing to judge. */
export function findHistory(folder: string, { settings, reason }: KnownRun): string {
  const path = findFile(folder, "history.edn");
  if (path !== undefined) return path;
  if (settings?.some(([name, text]) => name === "history" && text === "none")) {
    throw new HistoryError("the directory has no history.edn: the test ran with --history none");
  }
  // A test of eddy writes one whatever its nodes do.
  const isMaelstroms = settings === undefined && reason !== undefined;
  const why = isMaelstroms ? `, because the test crashed:\n${reason}` : "";
  throw new HistoryError(`the directory has no history.edn${why}`);
}

/**
 * What is known of the run in a folder. Throws an UnreadableFile for what may say that the test did not
 * come to its end.
 */
export function readFolder(folder: string): KnownRun {
  const beside = readBeside(folder);
  const results = readResults(folder);
  const told = results instanceof EdnMap ? toldBy(results) : undefined;
  const isNoted = beside.repeat !== undefined;
  const known = {
    ...told,
    ...beside,
    ...(isNoted || told ? {} : endWithoutResults(folder)),
    judgedWith: { ...told?.judgedWith, nodes: readNodes(folder), ...beside.judgedWith },
  };
  if (known.end === "complete" && results instanceof UnreadableFile) throw results;
  return known;
}

/** What counts for a history.edn that is judged by itself, without the results beside it. */
export function readBeside(folder: string): KnownRun {
  const [run, results] = ["run.json", "results.json"].map((name) => findFile(folder, name));
  if (run === undefined) return { end: "complete", judgedWith: {}, ...askedIn(readLog(folder)) };
  const stored = parseRun(readText(run), () => (results === undefined ? "{}" : readText(results)));
  return { ...stored, reason: stored.reason && printable(stored.reason) };
}

function readLog(folder: string): string {
  const path = findFile(folder, "jepsen.log");
  return path === undefined ? "" : readText(path);
}

/** Eddy's first release wrote no run.json, but a journal from the start, and results at the end. */
function endWithoutResults(folder: string): Pick<KnownRun, "end" | "reason"> | undefined {
  const isOurs = findFile(folder, "journal.jsonl") !== undefined;
  return cutOffIn(readLog(folder)) ?? (isOurs ? { end: "running" } : undefined);
}

function toldBy(results: EdnMap): Omit<KnownRun, "end"> {
  const net = results.mapAt("net");
  const isDurable = results.mapAt("eddy")?.get("durable?");
  const isMissed = results.mapAt("availability")?.get("valid?") === false;
  const challenge = results.mapAt("challenge")?.get("name");
  const count = results.mapAt("stats")?.get("count");
  return {
    judgedWith: {
      net: net && netCountsOf(net),
      isDurable: typeof isDurable === "boolean" ? isDurable : undefined,
      availability: isMissed ? MISSED : undefined,
    },
    challenge: typeof challenge === "string" ? challenge : undefined,
    recorded: validityOfEdn(results.get("valid?")),
    countedOperations: typeof count === "number" ? count : undefined,
  };
}

/** Where the goal is not known, but that it was missed: no run reaches this one. */
const MISSED: AvailabilityGoal = Number.POSITIVE_INFINITY;

/** The error is for a file that was cut off, with the test or later. */
function readResults(folder: string): EdnMap | UnreadableFile | undefined {
  const path = findFile(folder, "results.edn");
  if (path === undefined) return undefined;
  try {
    const results = readEdn(readText(path));
    return results instanceof EdnMap ? results : undefined;
  } catch (error) {
    if (!(error instanceof EdnError)) throw error;
    return new UnreadableFile(
      `results.edn is corrupt (${error.message}). To check the history without it, pass history.edn itself`,
    );
  }
}

/**
 * Every node has a log. Only for the names that a test gives by itself, from n0 or n1 on: the order of
 * others is known from run.json only.
 */
function readNodes(folder: string): readonly string[] | undefined {
  const logFolder = join(folder, "node-logs");
  const files = isFolder(logFolder) ? readdirSync(logFolder) : [];
  const count = files.filter((name) => name.endsWith(".log")).length;
  const known = [nodeNames(count), nodeNames(count + 1).slice(1)];
  return known.find((names) => count > 0 && names.every((name) => files.includes(`${name}.log`)));
}
