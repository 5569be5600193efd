/**
 * Streams a history.edn line by line, so that a file of several gigabytes needs little memory. In a
 * set workload such as broadcast, each read is kept as a delta from an earlier read. To save time,
 * only the part of a read's text that differs from the same node's previous read is parsed.
 */

import {
  EdnError,
  getItems,
  makeListReader,
  readAllEdn,
  readEdn,
  Tagged,
  type Edn,
} from "../history/edn.ts";
import {
  compactOperation,
  NotAnOperationError,
  toOperation,
  type Operation,
} from "../history/history.ts";
import { makeCompactReader, ReadStore } from "../history/reads.ts";
import { ADD_OPERATIONS } from "../workloads/index.ts";
import { streamLines, type ProgressCallback } from "./text-file.ts";

/**
 * Maps a client process to the node that the process reads from. Reads from the same node tend to
 * be similar, so the deltas between them are small.
 */
type NodeForProcess = (process: number) => number | string;

/** Matches an operation up to the opening bracket of its value, and captures the process. */
const OPERATION_PREFIX = /^\{[^"]*:process (\d+),?\s[^"]*:value \[$/u;

/**
 * Reads all operations of a file. With `allowTruncated`, reading stops quietly at the first line
 * that is not complete EDN. Throws EdnError for invalid EDN and HistoryError for a malformed
 * operation.
 */
export async function readHistoryFile(
  path: string,
  nodeForProcess: NodeForProcess = (process) => process,
  allowTruncated = false,
  progress?: ProgressCallback,
): Promise<readonly Operation[]> {
  const parser = new HistoryParser(nodeForProcess);
  let parsedLines = 0;
  const remainder: string[] = [];
  for await (const line of streamLines(path, progress)) {
    if (remainder.length === 0 && parser.tryParseLine(line, parsedLines + 1)) parsedLines++;
    else remainder.push(line);
  }
  // `remainder` starts with the first line that could not be parsed on its own. That line is either
  // invalid EDN or the start of a form that spans several lines, so parse all the remaining lines
  // together. The leading newlines keep the line numbers in error messages correct.
  if (!allowTruncated) parser.parseText("\n".repeat(parsedLines) + remainder.join("\n"));
  return parser.operations;
}

class HistoryParser {
  readonly operations: Operation[] = [];
  readonly #nodeForProcess: NodeForProcess;
  readonly #reads = new ReadStore();
  readonly #decodeDelta = makeCompactReader(this.#reads);
  /**
   * Parses a line that contains a long list. If the same node's previous list is a prefix of the
   * new list, only the items after that prefix are parsed.
   */
  readonly #parseList = makeListReader<number | string>(/^[\s,]+/u, (items) =>
    readEdn(`[${items}]`),
  );
  /** True for a set workload. Undefined until an operation reveals the kind of workload. */
  #isSet: boolean | undefined;

  constructor(nodeForProcess: NodeForProcess) {
    this.#nodeForProcess = nodeForProcess;
  }

  /** Returns false, and adds no operations, if the line is not complete EDN on its own. */
  tryParseLine(line: string, lineNumber: number): boolean {
    try {
      this.#parseLine(line);
      return true;
    } catch (error) {
      if (error instanceof EdnError) return false;
      if (error instanceof NotAnOperationError)
        error.message = `line ${lineNumber}: ${error.message}`;
      throw error;
    }
  }

  parseText(text: string): void {
    for (const form of readAllEdn(text)) this.#addForm(form);
  }

  #parseLine(line: string): void {
    const parsed = this.#parseList(line, (prefix) => this.#nodeForPrefix(prefix));
    if (parsed === undefined) {
      // Parse the whole line first, so that no operation is added if the line has a syntax error.
      const forms = [...readAllEdn(line)];
      for (const form of forms) this.#addForm(form);
    } else {
      // `parsed.short` is the line with the list's items removed.
      const operation = toOperation(readEdn(parsed.short), this.operations.length);
      this.#add({ ...operation, value: parsed.list });
    }
  }

  #nodeForPrefix(prefix: string): number | string | undefined {
    const [, process] = OPERATION_PREFIX.exec(prefix) ?? [];
    return process === undefined ? undefined : this.#nodeForProcess(Number(process));
  }

  /** A top-level form is one operation or a collection of them. */
  #addForm(form: Edn): void {
    for (const item of getItems(form) ?? [form]) {
      this.#add(toOperation(item, this.operations.length));
    }
  }

  #add(operation: Operation): void {
    this.operations.push(this.#isSet ? this.#toDelta(operation) : operation);
    if (this.#isSet !== undefined) return;
    this.#isSet = detectSetWorkload(operation);
    if (!this.#isSet) return;
    // Convert the reads that were parsed before the workload was known.
    for (const [index, earlier] of this.operations.entries()) {
      this.operations[index] = this.#toDelta(earlier);
    }
  }

  #toDelta(operation: Operation): Operation {
    const { process, value, index } = operation;
    const read = this.#decodeDelta(value, index);
    if (read !== undefined) return { ...operation, value: null, read };
    if (typeof process !== "number") return operation;
    return compactOperation(operation, this.#nodeForProcess(process), this.#reads);
  }
}

/**
 * Returns whether an operation belongs to a set workload. Returns undefined for nemesis entries and
 * ordinary reads, because both occur in other workloads too. Returns true for a read that the
 * file stores as a delta, because only set workloads have such reads.
 */
function detectSetWorkload({ process, f, value }: Operation): boolean | undefined {
  if (typeof process !== "number") return undefined;
  const isCompactRead = value instanceof Tagged;
  if (isCompactRead) return true;
  return f === "read" ? undefined : ADD_OPERATIONS.has(f);
}
