/**
 * A history: what the clients asked, what they got, and what the nemesis did, in order. Jepsen
 * stores it as history.edn, one operation a line, and for people as history.txt.
 */

import { EdnMap, Keyword, Tagged, displayEdn, writeEdn, type Edn, type EdnEntry } from "./edn.ts";
import { readToEdn, type ReadBook, type SetRead } from "./reads.ts";
import { valueText } from "./text.ts";

const OPERATION_TYPES = ["invoke", "ok", "fail", "info"] as const;

/**
 * `invoke` begins an operation of a client. It completes as `ok` (it happened), `fail` (it did
 * not and will not) or `info` (nobody knows). The nemesis only ever writes `info`.
 */
type OperationType = (typeof OPERATION_TYPES)[number];

export interface Operation {
  /** The `:index`, which grows from one operation to the next; eddy counts from 0 without a gap. */
  readonly index: number;
  /** Since the start of the load, in nanoseconds; −1 if the history doesn't say. */
  readonly timeNs: number;
  readonly type: OperationType;
  /** A client's number, or "nemesis". */
  readonly process: number | string;
  /** What is done: "broadcast", "read", "echo", "start-partition", … */
  readonly f: string;
  readonly value: Edn;
  /** What a read of a set showed, if it was kept in short; `value` is null then. */
  readonly read?: SetRead;
  /** Whether the operation came after the end of the load, as the last reads do. */
  readonly isFinal?: boolean;
  /** Java's description of an exception, where the answer of a node was malformed. */
  readonly exception?: Edn;
  /** `:net-timeout`, `[:crash "text"]`, … */
  readonly error?: Edn;
  /** Unknown keys, kept so that they are written as they were read. */
  readonly others?: readonly EdnEntry[];
}

export class HistoryError extends Error {
  override readonly name: string = "HistoryError";
}

/** The error for what is no operation at all, as in another file of a run. */
export class NoOperation extends HistoryError {
  override readonly name = "NoOperation";

  constructor(form: Edn, what = "") {
    super(`Not an operation${what}: ${valueText(form)}`);
  }
}

export function isByClient(operation: Operation): boolean {
  return typeof operation.process === "number";
}

/**
 * An operation of a client of a set as it is kept: of a read what is new in it. `node` is the node that it
 * talked to, or any other key for that.
 */
export function inShort(operation: Operation, node: number | string, book: ReadBook): Operation {
  const { f, type, value } = operation;
  if (f !== "read") book.noteAdd(type, value);
  const read = f === "read" && type === "ok" ? book.keep(node, value) : undefined;
  return read === undefined ? operation : { ...operation, value: null, read };
}

/** Throws HistoryError where a form is no operation; `position` is its index where it has none. */
export function toOperation(form: Edn, position: number): Operation {
  const map = form instanceof Tagged ? form.value : form;
  if (!(map instanceof EdnMap)) throw new NoOperation(form);
  const process = map.get("process");
  const name = typeof process === "number" ? process : keywordName(process);
  const type = OPERATION_TYPES.find((known) => known === keywordName(map.get("type")));
  const f = keywordName(map.get("f"));
  const [index, timeNs] = [map.get("index") ?? position, map.get("time") ?? -1];
  if (name === undefined || type === undefined || f === undefined) {
    throw new NoOperation(form, " (missing :process, :type or :f)");
  }
  if (typeof index !== "number" || typeof timeNs !== "number") {
    throw new HistoryError(`:index and :time must be numbers: ${valueText(form)}`);
  }
  const value = map.get("value") ?? null;
  return { index, timeNs, type, process: name, f, value, ...moreOf(map) };
}

type MoreOfOperation = Pick<Operation, "isFinal" | "exception" | "error" | "others">;

/** What comes after the six keys that every operation has. */
function moreOf(map: EdnMap): MoreOfOperation {
  let more: MoreOfOperation = {};
  for (const [key, value] of map.entries) {
    const name = keywordName(key);
    if (name !== undefined && EVERY_KEY.has(name)) continue;
    if (name === "final?" && value === true) more = { ...more, isFinal: true };
    else if (name === "exception") more = { ...more, exception: value };
    else if (name === "error") more = { ...more, error: value };
    else more = { ...more, others: [...(more.others ?? []), [key, value]] };
  }
  return more;
}

const EVERY_KEY: ReadonlySet<string> = new Set(["index", "time", "type", "process", "f", "value"]);

function keywordName(value: Edn | undefined): string | undefined {
  return value instanceof Keyword ? value.name : undefined;
}

/** An operation as Jepsen's map, its keys in Jepsen's order. */
export function toEdn(operation: Operation): EdnMap {
  const { index, timeNs, type, process, f } = operation;
  const entries: EdnEntry[] = [
    [Keyword.of("index"), index],
    [Keyword.of("time"), timeNs],
    [Keyword.of("type"), Keyword.of(type)],
    [Keyword.of("process"), processToEdn(process)],
    [Keyword.of("f"), Keyword.of(f)],
    [Keyword.of("value"), valueOf(operation)],
  ];
  if (operation.isFinal) entries.push([Keyword.of("final?"), true]);
  if (operation.exception !== undefined) {
    entries.push([Keyword.of("exception"), operation.exception]);
  }
  if (operation.error !== undefined) entries.push([Keyword.of("error"), operation.error]);
  return new EdnMap([...entries, ...(operation.others ?? [])]);
}

function processToEdn(process: number | string): Edn {
  return typeof process === "number" ? process : Keyword.of(process);
}

/** The value, also of a read that was kept in short. */
export function valueOf({ value, read }: Operation): Edn {
  return read === undefined ? value : readToEdn(read);
}

/** A line of history.edn, without the newline. */
export function toEdnLine(operation: Operation): string {
  return writeEdn(toEdn(operation));
}

/** A line of history.txt, without the newline: process, type, f, value and, if any, the error. */
export function toTextLine(operation: Operation): string {
  const { type, process, f, error } = operation;
  const value = writeEdn(valueOf(operation));
  const columns = [writeEdn(processToEdn(process)), `:${type}`, `:${f}`, value];
  if (error !== undefined && error !== null && error !== false) columns.push(displayEdn(error));
  return columns.join("\t");
}
