/**
 * `eddy check FILE`: the verdict on a stored history, of a real Maelstrom or of our own. FILE is a
 * history.edn, or a folder of the store that holds one; symbolic links such as `latest` are
 * followed.
 */

import { realpathSync } from "node:fs";
import { basename, dirname } from "node:path";
import { codeOf } from "../../node/errors.ts";
import { assignmentOf } from "../history/calls.ts";
import { type JudgeOptions } from "../verdict/verdict.ts";
import { EdnError, EdnSymbol, isVector } from "../history/edn.ts";
import { HistoryError, NoOperation, isByClient, type Operation } from "../history/history.ts";
import { readHistoryFile } from "./history-reader.ts";
import { findHistory, findRun, readBeside, readFolder } from "./run-reader.ts";
import { judgeRun, type JudgedRun, type KnownRun } from "../verdict/judged-run.ts";
import { findFile, UnreadableFile, type ReadingProgress } from "./text-file.ts";
import { paceIn } from "../run/pace.ts";
import { summaryWithoutVerdict } from "../verdict/summary.ts";
import { recognize } from "../workloads/index.ts";
import { printable } from "../history/text.ts";

/** There is no history to judge: the file is missing, is no EDN, or makes no sense. */
export class BrokenInput extends Error {
  override readonly name = "BrokenInput";
}

/** These options count before what the stored run says, and before what history and folder show. */
interface CheckOptions extends Partial<JudgeOptions> {
  /** Hears how far the history was read. */
  readonly progress?: ReadingProgress | undefined;
}

export interface Check extends Required<JudgedRun> {
  /** The path of the history that was read. */
  readonly path: string;
}

/** Throws BrokenInput, whose message names the path and what is wrong with it. */
export async function checkFile(path: string, options: CheckOptions = {}): Promise<Check> {
  try {
    return await check(path, options);
  } catch (error) {
    throw toBrokenInput(path, error);
  }
}

async function check(path: string, { progress, ...asked }: CheckOptions): Promise<Check> {
  const folder = findRun(path);
  const beside = isHistory(path) ? readBeside : () => NOTHING_KNOWN;
  const known = folder === undefined ? beside(dirname(path)) : readFolder(folder);
  const historyPath = folder === undefined ? path : findHistory(folder, known);
  const { load, challenge, countedOperations = 0 } = known;
  const judgedWith = { challenge, ...known.judgedWith, ...asked };
  // Reads of one node have much in common. If the nodes are unknown, each process has its own key.
  const nodeOf = assignmentOf(judgedWith.nodes, judgedWith.concurrency);
  const read = await readHistoryFile(historyPath, nodeOf, known.end !== "complete", progress);
  const history = isOfOneKey(read) ? read.map(withKey) : read;
  const ended = read.filter((operation) => isByClient(operation) && operation.type !== "invoke");
  const isCutOff = known.end === "complete" && ended.length < countedOperations;
  const run: KnownRun & { readonly judgedWith: JudgeOptions } = {
    ...known,
    end: isCutOff ? "cut off" : known.end,
    challenge: judgedWith.challenge,
    judgedWith: {
      ...judgedWith,
      workload: recognize(history, nameAbove(historyPath), judgedWith.workload),
      pace: judgedWith.pace ?? (load && paceIn(history, load)),
    },
  };
  const judged = judgeRun(history, run);
  const isRunning = run.end === "running" && run.pid !== undefined && isAlive(run.pid);
  const summary = isRunning ? summaryWithoutVerdict(run.end, STILL_RUNNING) : judged.summary;
  return { ...judged, summary, path: historyPath };
}

const NOTHING_KNOWN: KnownRun = { end: "complete", judgedWith: {} };

/** The name of the folder that holds the one of the run: in a store that of the workload. */
function nameAbove(historyPath: string): string {
  return basename(dirname(dirname(realpathSync(historyPath))));
}

const STILL_RUNNING = "The test is still running, so there is no verdict yet.";

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Jepsen keeps the operations of each key of `lin-kv` once more, without the key. */
function isOfOneKey(history: readonly Operation[]): boolean {
  const writes = history.filter(({ f, type }) => f === "write" && type === "invoke");
  return writes.length > 0 && !writes.some(({ value }) => isVector(value));
}

function withKey(operation: Operation): Operation {
  return isByClient(operation) ? { ...operation, value: [ONLY_KEY, operation.value] } : operation;
}

const ONLY_KEY = new EdnSymbol("(the only one here)");

/** Anything else is a fault of this program, and thrown as it is. */
function toBrokenInput(path: string, error: unknown): BrokenInput {
  const isKnown =
    error instanceof EdnError ||
    error instanceof HistoryError ||
    error instanceof UnreadableFile ||
    isSystemError(error);
  if (!isKnown) throw error;
  const isOther = error instanceof EdnError || error instanceof NoOperation;
  const problem = isOther && !isHistory(path) ? whatToCheck(path, error.message) : error.message;
  return new BrokenInput(printable(`Cannot check ${path}: ${problem}`), { cause: error });
}

/** For another file of a run, to which a shell completes as easily. */
function whatToCheck(path: string, reason: string): string {
  const folder = dirname(path);
  const isBeside = findFile(folder, "history.edn") !== undefined;
  const suggestion = isBeside ? folder : "history.edn or the run's directory";
  return `not a history file (${reason}). Pass ${suggestion} instead`;
}

function isHistory(path: string): boolean {
  return basename(path).startsWith("history.edn");
}

/** ENOENT, EACCES and the like. */
function isSystemError(error: unknown): error is Error {
  return typeof codeOf(error) === "string";
}
