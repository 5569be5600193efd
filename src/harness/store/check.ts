/**
 * Implements `eddy check PATH`: loads a history stored by Maelstrom or eddy and checks it. PATH is
 * a history.edn or a store directory that contains one. Symbolic links such as `latest` are
 * followed.
 */

import { realpathSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { getErrorCode } from "../../node/errors.ts";
import { makeNodeResolver } from "../history/calls.ts";
import { type CheckOptions } from "../verdict/verdict.ts";
import { EdnError, EdnSymbol, isVector } from "../history/edn.ts";
import {
  HistoryError,
  NotAnOperationError,
  isClientOperation,
  type Operation,
} from "../history/history.ts";
import { readHistoryFile } from "./history-reader.ts";
import {
  findHistory,
  findRun,
  isStillRunning,
  readRunSettings,
  readRunMetadata,
} from "./run-reader.ts";
import { checkRun, type CheckedRun, type RunMetadata } from "../verdict/checked-run.ts";
import { findFile, UnreadableFile, type ProgressCallback } from "./text-file.ts";
import { estimatePace } from "../run/pace.ts";
import { summaryWithoutVerdict } from "../verdict/summary.ts";
import {
  describeUnloaded,
  getWorkload,
  inferWorkload,
  isWorkloadName,
  WORKLOAD_NAMES,
} from "../workloads/index.ts";
import { printable } from "../history/text.ts";

/**
 * The input cannot be checked: the file is missing, is not EDN, or is not a well-formed history.
 */
export class BrokenInput extends Error {
  override readonly name = "BrokenInput";
}

/** These options override the ones stored with the run or inferred from its files. */
interface CheckFileOptions extends Partial<CheckOptions> {
  /** Called as the history file is read. */
  readonly progress?: ProgressCallback | undefined;
}

export interface CheckedFile extends Required<CheckedRun> {
  /** Path of the history file that was read. */
  readonly path: string;
  /** The directory that contains the nodes' log files. */
  readonly logDirectory: string;
}

const NO_METADATA: RunMetadata = { end: "complete", judgedWith: {} };

const STILL_RUNNING = "The test is still running, so there is no verdict yet.";

/** The key given to the operations of a single-register history, which has no keys of its own. */
const ONLY_KEY = new EdnSymbol("(the only one here)");

/**
 * Loads and checks the history at `path`. If it cannot be checked, throws BrokenInput with a
 * message that names the path and the problem.
 */
export async function checkFile(
  path: string,
  options: CheckFileOptions = {},
): Promise<CheckedFile> {
  try {
    return await loadAndCheck(path, options);
  } catch (error) {
    throw toBrokenInput(path, error);
  }
}

async function loadAndCheck(path: string, options: CheckFileOptions): Promise<CheckedFile> {
  const { progress, ...overrides } = options;
  const { historyPath, metadata } = locateHistory(path);
  const { load, challenge, countedOperations = 0 } = metadata;
  const checkOptions = { challenge, ...metadata.judgedWith, ...overrides };
  const { workload } = checkOptions;
  if (workload !== undefined) checkWorkload(historyPath, workload, metadata.judgedWith.workload);
  const hasArbitraryNames =
    workload !== undefined && getWorkload(workload).operations === undefined;
  const isComplete = metadata.end === "complete";
  // Successive reads at one node return similar values, so `readHistoryFile` keeps each value as a
  // delta from that node's previous value. It therefore needs to know which node each process used.
  // If the node names are unknown, each worker or process is treated as a separate node.
  const nodeForProcess = makeNodeResolver(checkOptions.nodes, checkOptions.concurrency);
  const stored = await readHistoryFile(historyPath, nodeForProcess, !isComplete, progress);
  const history =
    !hasArbitraryNames && isSingleRegister(stored) ? stored.map(addPlaceholderKey) : stored;
  const completions = stored.filter((entry) => isClientOperation(entry) && entry.type !== "invoke");
  // `countedOperations` comes from results.edn. A history with fewer completions was cut off.
  const isTruncated = isComplete && completions.length < countedOperations;
  const run: RunMetadata & { readonly judgedWith: CheckOptions } = {
    ...metadata,
    end: isTruncated ? "cut off" : metadata.end,
    challenge: checkOptions.challenge,
    judgedWith: {
      ...checkOptions,
      workload: inferWorkload(history, workloadDirectoryName(historyPath), checkOptions.workload),
      pace: checkOptions.pace ?? (load && estimatePace(history, load)),
    },
  };
  const logDirectory = join(dirname(historyPath), "node-logs");
  const checked = checkRun(history, run, logDirectory);
  const summary = isStillRunning(run)
    ? summaryWithoutVerdict("running", STILL_RUNNING)
    : checked.summary;
  return { ...checked, summary, path: historyPath, logDirectory };
}

/** One built-in workload may check the history of another, but a workload file only its own. */
function checkWorkload(historyPath: string, workload: string, recorded: string = workload): void {
  if (!isWorkloadName(workload)) throw cannotLoad(historyPath, describeUnloaded(workload));
  const areBuiltIn = new Set([workload, recorded]).isSubsetOf(new Set(WORKLOAD_NAMES));
  if (workload === recorded || areBuiltIn) return;
  throw cannotLoad(historyPath, `its workload is ${recorded}, but -w specifies ${workload}`);
}

/** Names the run itself, because the user may have passed only a store or `latest`. */
function cannotLoad(historyPath: string, problem: string): BrokenInput {
  const directory = realpathSync(dirname(historyPath));
  const nearby = relative(process.cwd(), directory) || ".";
  const name = nearby.startsWith("..") ? directory : nearby;
  return new BrokenInput(printable(`Cannot load the run in ${name}: ${problem}`));
}

function locateHistory(path: string): { historyPath: string; metadata: RunMetadata } {
  const directory = findRun(path);
  if (directory === undefined) {
    const metadata = hasHistoryName(path) ? readRunSettings(dirname(path)) : NO_METADATA;
    return { historyPath: path, metadata };
  }
  const metadata = readRunMetadata(directory);
  return { historyPath: findHistory(directory, metadata), metadata };
}

/**
 * Returns the name of the history's grandparent directory. A store is laid out as
 * `<workload>/<time>/history.edn`, so this name is a hint about the workload.
 */
function workloadDirectoryName(historyPath: string): string {
  return basename(dirname(dirname(realpathSync(historyPath))));
}

/**
 * True if the history is that of a single register. For lin-kv, Jepsen stores one such history per
 * key in addition to the main history. In a per-key history, an operation's value omits the key.
 */
function isSingleRegister(history: readonly Operation[]): boolean {
  const writes = history.filter(({ f, type }) => f === "write" && type === "invoke");
  return writes.length > 0 && !writes.some(({ value }) => isVector(value));
}

function addPlaceholderKey(operation: Operation): Operation {
  return isClientOperation(operation)
    ? { ...operation, value: [ONLY_KEY, operation.value] }
    : operation;
}

/** Wraps errors caused by the input. Any other error is a bug and is rethrown. */
function toBrokenInput(path: string, error: unknown): BrokenInput {
  const isInputError =
    error instanceof EdnError ||
    error instanceof HistoryError ||
    error instanceof UnreadableFile ||
    isSystemError(error);
  if (!isInputError) throw error;
  const isParseError = error instanceof EdnError || error instanceof NotAnOperationError;
  const problem =
    isParseError && !hasHistoryName(path) ? describeWrongFile(path, error.message) : error.message;
  return new BrokenInput(printable(`Cannot check ${path}: ${problem}`), { cause: error });
}

/**
 * Explains that `path` is not a history, and suggests what to pass instead. Tab completion makes it
 * easy to pass another of the run's files by mistake, such as history.txt.
 */
function describeWrongFile(path: string, reason: string): string {
  const directory = dirname(path);
  const hasHistory = findFile(directory, "history.edn") !== undefined;
  const suggestion = hasHistory ? directory : "history.edn or the run's directory";
  return `not a history file (${reason}). Pass ${suggestion} instead`;
}

function hasHistoryName(path: string): boolean {
  return basename(path).startsWith("history.edn");
}

/** True for errors with a code such as ENOENT or EACCES. */
function isSystemError(error: unknown): error is Error {
  return typeof getErrorCode(error) === "string";
}
