/**
 * Reads a history.edn line by line, so that one of gigabytes takes little memory: of a read of a set
 * it keeps what is new in it, and parses only what follows the text of the last one.
 */

import {
  EdnError,
  itemsOf,
  makeListReader,
  readAllEdn,
  readEdn,
  Tagged,
  type Edn,
} from "../history/edn.ts";
import { inShort, NoOperation, toOperation, type Operation } from "../history/history.ts";
import { makeCompactReader, ReadBook } from "../history/reads.ts";
import { ADD_NAMES } from "../workloads/index.ts";
import { linesOf, type ReadingProgress } from "./text-file.ts";

/** A key for each process: the same for those whose reads are like each other. */
type NodeOf = (process: number) => number | string;

/**
 * The operations of a file, which may end within one if it was cut off. Throws EdnError where it is no
 * EDN, HistoryError where it is no operation.
 */
export async function readHistoryFile(
  path: string,
  nodeOf: NodeOf = (process) => process,
  isCutOff = false,
  progress?: ReadingProgress,
): Promise<readonly Operation[]> {
  const { operations, readLine, read } = makeHistoryReader(nodeOf);
  let lineCount = 0;
  const rest: string[] = [];
  for await (const line of linesOf(path, progress)) {
    if (rest.length > 0 || !isWhole(() => readLine(line), lineCount + 1)) rest.push(line);
    else lineCount++;
  }
  // From here on the file is no EDN, and this says where; or it has operations over several lines.
  if (!isCutOff) read("\n".repeat(lineCount) + rest.join("\n"));
  return operations;
}

/** Whether a line could be read by itself. */
function isWhole(readLine: () => void, number: number): boolean {
  try {
    readLine();
    return true;
  } catch (error) {
    if (error instanceof EdnError) return false;
    if (error instanceof NoOperation) error.message = `line ${number}: ${error.message}`;
    throw error;
  }
}

/** The start of a read of one process. */
const HEAD = /^\{[^"]*:process (\d+),?\s[^"]*:value \[$/u;

function makeHistoryReader(nodeOf: NodeOf) {
  const operations: Operation[] = [];
  const book = new ReadBook();
  const compact = makeCompactReader(book);
  const readList = makeListReader<number | string>(/^[\s,]+/u, (items) => readEdn(`[${items}]`));
  /** Whether it is a set that is read: its clients add values. Undefined before that is known. */
  let isSet: boolean | undefined;

  function readLine(line: string): void {
    const long = readList(line, sourceOf);
    // Nothing of a line is taken that cannot be read to its end.
    if (long === undefined) [...readAllEdn(line)].forEach(takeForm);
    else take({ ...toOperation(readEdn(long.short), operations.length), value: long.list });
  }

  function read(text: string): void {
    for (const form of readAllEdn(text)) takeForm(form);
  }

  function takeForm(form: Edn): void {
    for (const item of itemsOf(form) ?? [form]) take(toOperation(item, operations.length));
  }

  function take(operation: Operation): void {
    const { process, f, value } = operation;
    operations.push(isSet ? kept(operation) : operation);
    const isCompact = value instanceof Tagged;
    if (isSet !== undefined || typeof process !== "number" || (f === "read" && !isCompact)) return;
    isSet = isCompact || ADD_NAMES.has(f);
    // Also the reads that came before that was known.
    if (isSet) for (const [index, early] of operations.entries()) operations[index] = kept(early);
  }

  function kept(operation: Operation): Operation {
    const { process, value, index } = operation;
    const read = compact(value, index);
    if (read !== undefined) return { ...operation, value: null, read };
    return typeof process === "number" ? inShort(operation, nodeOf(process), book) : operation;
  }

  function sourceOf(head: string): number | string | undefined {
    const [, process] = HEAD.exec(head) ?? [];
    return process === undefined ? undefined : nodeOf(Number(process));
  }

  return { operations, readLine, read };
}
