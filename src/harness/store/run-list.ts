/** Lists the runs in a store and their recorded verdicts, without reading any history. */

import { readdirSync, type Dirent } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { getErrorCode, getErrorMessage } from "../../node/errors.ts";
import { type Validity } from "../checkers/validity.ts";
import { type RunMetadata } from "../verdict/checked-run.ts";
import { summarizeExplanation } from "../verdict/explanation.ts";
import { summaryWithoutVerdict } from "../verdict/summary.ts";
import { WORKLOAD_NAMES } from "../workloads/index.ts";
import {
  isStillRunning,
  LINK_NAMES,
  readRunMetadata,
  startTimeMs,
  TIMESTAMP,
} from "./run-reader.ts";
import { UnreadableFile } from "./text-file.ts";

export interface StoreEntry {
  /** The components of the directory's path, relative to the store. */
  readonly segments: readonly string[];
  readonly startMs: number;
  readonly hasReport: boolean;
}

export interface RunOverview {
  readonly workload: string | undefined;
  /** "none" if the run ended without a verdict, and "failed" if it is a finding of a crash. */
  readonly status: Validity | "none" | "failed" | "running" | "unreadable";
  /** What went wrong apart from the verdict, such as a crashed node or a finding's failure. */
  readonly problem?: string | undefined;
  readonly challenge?: string | undefined;
  /** The command that reruns the test. */
  readonly repeat?: string | undefined;
}

const RUN_FILE = /^(?:history\.edn|run\.json|jepsen\.log|journal\.jsonl|results\.edn)/u;
const METADATA_FILE = /^(?:run\.json|jepsen\.log|results\.)/u;

/** Runs are stored in `<workload>/<time>`. */
const MAX_DEPTH = 2;

/**
 * Returns the store's runs, newest first. Symbolic links are not followed. In a copied store,
 * `latest` and `current` may be copies of a run, so they count only if there is no other run.
 */
export function listRuns(store: string): readonly StoreEntry[] {
  const runs = findRuns(store, []).toSorted((a, b) => b.startMs - a.startMs);
  const originals = runs.filter(
    ({ segments }) => !segments.some((name) => LINK_NAMES.includes(name)),
  );
  return originals.length > 0 ? originals : runs;
}

/** Reads what a run recorded about itself. Damage is reported in the result, not thrown. */
export function readRunOverview(directory: string): RunOverview {
  const workload = workloadFromPath(resolve(directory));
  try {
    // A symbolic link could lead out of the store, and reading a pipe could block forever.
    const special = readdirSync(directory, { withFileTypes: true }).find(
      (entry) => METADATA_FILE.test(entry.name) && !entry.isFile(),
    );
    if (special !== undefined) throw new UnreadableFile(`${special.name} is not a regular file`);
    const run = readRunMetadata(directory);
    const { judgedWith, challenge, repeat } = run;
    return { workload: judgedWith.workload ?? workload, ...statusOf(run), challenge, repeat };
  } catch (error) {
    return { workload, status: "unreadable", problem: getErrorMessage(error) };
  }
}

function findRuns(store: string, segments: readonly string[]): readonly StoreEntry[] {
  const directory = join(store, ...segments);
  const entries = readEntries(directory);
  const hasFile = (matches: (name: string) => boolean): boolean =>
    entries.some((entry) => entry.isFile() && matches(entry.name));
  const own = TIMESTAMP.test(basename(directory)) || hasFile((name) => RUN_FILE.test(name));
  // A run file that has strayed into the store or a workload's directory must not hide their runs.
  const holdsRuns = entries.some(({ name }) => name === "latest" || TIMESTAMP.test(name));
  if (own && !holdsRuns) {
    const hasReport = hasFile((name) => name === "report.html");
    return [{ segments, startMs: startTimeMs(directory), hasReport }];
  }
  if (segments.length === MAX_DEPTH) return [];
  return entries
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => findRuns(store, [...segments, name]));
}

/** A directory that is missing or inaccessible counts as empty. */
export function readEntries(directory: string): readonly Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true });
  } catch (error) {
    if (getErrorCode(error) === undefined) throw error;
    return [];
  }
}

function workloadFromPath(directory: string): string | undefined {
  const parent = basename(dirname(directory));
  // Maelstrom has workloads that eddy lacks, so any name counts if the layout is the standard one.
  if (TIMESTAMP.test(basename(directory))) return parent;
  return WORKLOAD_NAMES.find((name) => name === parent || name === basename(directory));
}

const FINDING_STATUSES = { Invalid: false, Failed: "failed", Unknown: "unknown" } as const;

function statusOf(run: RunMetadata): Pick<RunOverview, "status" | "problem"> {
  const { end, reason, recorded } = run;
  const finding = run.explanation && summarizeExplanation(run.explanation);
  if (isStillRunning(run)) return { status: "running" };
  const word = run.explanation?.word;
  if (word !== undefined) return { status: FINDING_STATUSES[word], problem: finding };
  if (end !== "complete") {
    const { validity, text } = summaryWithoutVerdict(end);
    return { status: validity, problem: finding ?? reason ?? text };
  }
  if (recorded !== undefined) return { status: recorded, problem: finding ?? reason };
  return { status: "none", problem: "The run has no results.edn with a verdict." };
}
