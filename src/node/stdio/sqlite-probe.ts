/** Inspects a database's files without SQLite, which may change them as soon as it reads them. */

import { closeSync, openSync, readSync } from "node:fs";

const MAGIC = "SQLite format 3\0";

/** The header's read version is 2 in write-ahead log (WAL) mode. See sqlite.org/fileformat.html. */
const READ_VERSION_OFFSET = 19;
const WAL_VERSION = 2;

const MAX_PAGE_BYTES = 65_536;

/** True for a database in WAL mode that lacks `schema`, which SQLite would keep on the first page. */
export function isForeignWalDatabase(path: string, schema: string): boolean {
  const start = readStart(path, MAX_PAGE_BYTES);
  const isWal = start.indexOf(MAGIC) === 0 && start[READ_VERSION_OFFSET] === WAL_VERSION;
  return isWal && !start.includes(schema);
}

/** The journal or log that SQLite may apply to the database. A spent journal starts with zeros. */
export function findPendingJournal(path: string): string | undefined {
  return [`${path}-journal`, `${path}-wal`].find((file) => readStart(file, 1).some(Boolean));
}

/** Empty if the file cannot be opened as SQLite opens it. SQLite reports the cause if it matters. */
function readStart(path: string, maxBytes: number): Buffer {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r+");
    const bytes = Buffer.alloc(maxBytes);
    return bytes.subarray(0, readSync(descriptor, bytes, 0, maxBytes, 0));
  } catch {
    return Buffer.alloc(0);
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
