/**
 * A Jepsen history: an ordered list of the clients' invocations and completions and of the
 * nemesis's operations. The history is stored in two files, with one operation per line:
 * history.edn, and the more readable history.txt.
 */

import { EdnMap, Keyword, Tagged, displayEdn, writeEdn, type Edn, type EdnEntry } from "./edn.ts";
import { readToEdn, type ReadStore, type SetRead } from "./reads.ts";
import { formatValue } from "./text.ts";

const OPERATION_TYPES = ["invoke", "ok", "fail", "info"] as const;

/**
 * A client operation starts with `invoke` and completes with `ok` (it took effect), `fail` (it did
 * not and never will) or `info` (indeterminate). Nemesis operations are always `info`.
 */
type OperationType = (typeof OPERATION_TYPES)[number];

export interface Operation {
  /** The strictly increasing `:index`. eddy numbers operations from 0 without gaps. */
  readonly index: number;
  /** Nanoseconds since the workload started, or −1 if the history has no `:time`. */
  readonly timeNs: number;
  readonly type: OperationType;
  /** A client's process number, or "nemesis". */
  readonly process: number | string;
  /** The operation's function: "broadcast", "read", "echo", "start-partition", … */
  readonly f: string;
  readonly value: Edn;
  /** For a read of a set, the result in compact form. If this field is present, `value` is null. */
  readonly read?: SetRead;
  /** True for operations issued after the main workload, such as final reads. */
  readonly isFinal?: boolean;
  /** A Java-style exception map, recorded when a node's reply is malformed. */
  readonly exception?: Edn;
  /** `:net-timeout`, `[:crash "text"]`, … */
  readonly error?: Edn;
  /** The EDN map entries that eddy does not recognise, kept so that the operation round-trips. */
  readonly extraEntries?: readonly EdnEntry[];
}

export class HistoryError extends Error {
  override readonly name: string = "HistoryError";
}

/** Thrown if an EDN form is not an operation at all. Usually the file is not a history. */
export class NotAnOperationError extends HistoryError {
  override readonly name = "NotAnOperationError";

  constructor(form: Edn, detail = "") {
    super(`Not an operation${detail}: ${formatValue(form)}`);
  }
}

export function isClientOperation(operation: Operation): boolean {
  return typeof operation.process === "number";
}

/**
 * Converts a client operation of a set workload to compact form, in which a read is stored as a
 * delta from the same node's previous read. `node` can be any key that identifies the node that
 * served the operation.
 */
export function compactOperation(
  operation: Operation,
  node: number | string,
  store: ReadStore,
): Operation {
  const { f, type, value } = operation;
  if (f !== "read") store.recordAdd(type, value);
  const read = f === "read" && type === "ok" ? store.recordRead(node, value) : undefined;
  return read === undefined ? operation : { ...operation, value: null, read };
}

/**
 * Parses an operation. `position` is used as its index if it has no `:index`. Throws HistoryError
 * if the form is not an operation.
 */
export function toOperation(form: Edn, position: number): Operation {
  const map = form instanceof Tagged ? form.value : form;
  if (!(map instanceof EdnMap)) throw new NotAnOperationError(form);
  const process = map.get("process");
  const name = typeof process === "number" ? process : keywordName(process);
  const type = OPERATION_TYPES.find((known) => known === keywordName(map.get("type")));
  const f = keywordName(map.get("f"));
  const index = map.get("index") ?? position;
  const timeNs = map.get("time") ?? -1;
  if (name === undefined || type === undefined || f === undefined) {
    throw new NotAnOperationError(form, " (missing :process, :type or :f)");
  }
  if (typeof index !== "number" || typeof timeNs !== "number") {
    throw new HistoryError(`:index and :time must be numbers: ${formatValue(form)}`);
  }
  const value = map.get("value") ?? null;
  return { index, timeNs, type, process: name, f, value, ...parseOptionalFields(map) };
}

type OptionalFields = Pick<Operation, "isFinal" | "exception" | "error" | "extraEntries">;

/** Parses the entries other than the six standard keys. */
function parseOptionalFields(map: EdnMap): OptionalFields {
  let fields: OptionalFields = {};
  for (const [key, value] of map.entries) {
    const name = keywordName(key);
    if (name !== undefined && STANDARD_KEYS.has(name)) continue;
    if (name === "final?" && value === true) fields = { ...fields, isFinal: true };
    else if (name === "exception") fields = { ...fields, exception: value };
    else if (name === "error") fields = { ...fields, error: value };
    else fields = { ...fields, extraEntries: [...(fields.extraEntries ?? []), [key, value]] };
  }
  return fields;
}

const STANDARD_KEYS: ReadonlySet<string> = new Set([
  "index",
  "time",
  "type",
  "process",
  "f",
  "value",
]);

function keywordName(value: Edn | undefined): string | undefined {
  return value instanceof Keyword ? value.name : undefined;
}

/** Converts an operation to a map, with its keys in Jepsen's order. */
export function toEdn(operation: Operation): EdnMap {
  const { index, timeNs, type, process, f } = operation;
  const entries: EdnEntry[] = [
    [Keyword.of("index"), index],
    [Keyword.of("time"), timeNs],
    [Keyword.of("type"), Keyword.of(type)],
    [Keyword.of("process"), processToEdn(process)],
    [Keyword.of("f"), Keyword.of(f)],
    [Keyword.of("value"), operationValue(operation)],
  ];
  if (operation.isFinal) entries.push([Keyword.of("final?"), true]);
  if (operation.exception !== undefined) {
    entries.push([Keyword.of("exception"), operation.exception]);
  }
  if (operation.error !== undefined) entries.push([Keyword.of("error"), operation.error]);
  return new EdnMap([...entries, ...(operation.extraEntries ?? [])]);
}

function processToEdn(process: number | string): Edn {
  return typeof process === "number" ? process : Keyword.of(process);
}

/** Returns an operation's value, expanding a compact read. */
export function operationValue({ value, read }: Operation): Edn {
  return read === undefined ? value : readToEdn(read);
}

/** A line of history.edn, without the newline. */
export function toEdnLine(operation: Operation): string {
  return writeEdn(toEdn(operation));
}

/** A line of history.txt, without the newline: process, type, f, value and, if any, the error. */
export function toTextLine(operation: Operation): string {
  const { type, process, f, error } = operation;
  const value = writeEdn(operationValue(operation));
  const columns = [writeEdn(processToEdn(process)), `:${type}`, `:${f}`, value];
  if (error !== undefined && error !== null && error !== false) columns.push(displayEdn(error));
  return columns.join("\t");
}
