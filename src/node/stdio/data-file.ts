/**
 * A node's durable storage: an append-only table in Bun's built-in SQLite. Row 0 is the header, and
 * each further row is one commit. A commit typically holds the records that the node appended while
 * it handled one chunk of input.
 *
 * SQLite rolls back interrupted commits but does not detect flipped bits, so each row carries a
 * running CRC-32 of all rows up to and including it.
 *
 * The database uses a rollback journal rather than a write-ahead log, even though the journal needs
 * four syncs per commit instead of one. The reason is that a killed process can leave up to 4 MiB
 * of committed data in a write-ahead log. If a bit flips in that log, SQLite silently discards
 * everything after the flipped bit.
 */

import { Database, SQLiteError } from "bun:sqlite";
import { accessSync, constants, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { getErrorMessage } from "../errors.ts";
import { type Disk, type OpenDisk } from "./durable-output.ts";
import { checkHeader, type FileHeader, formatHeader } from "./file-header.ts";
import { readLegacyFile } from "./legacy-file.ts";
import { findPendingJournal, isForeignWalDatabase } from "./sqlite-probe.ts";

const SCHEMA =
  "CREATE TABLE commits (id INTEGER PRIMARY KEY, crc INTEGER NOT NULL, records TEXT NOT NULL)";

/**
 * The busy timeout lets a restarted node wait for its killed predecessor to release the lock.
 * `fullfsync` is for macOS, where a plain fsync lets the drive reorder writes. Apple's SQLite, which
 * Bun uses there, then orders them but does not flush the drive's cache.
 */
const PRAGMAS = `
  PRAGMA busy_timeout = 2000;
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA synchronous = FULL;
  PRAGMA fullfsync = ON`;

/** SQLite's error codes for a file that is corrupt or is not a database. */
const CORRUPTION_CODES: ReadonlySet<unknown> = new Set([
  "SQLITE_CORRUPT",
  "SQLITE_ERROR",
  "SQLITE_NOTADB",
]);

/** Separates the records in a row. Records never contain control characters. */
const SEPARATOR = "\t";

/**
 * Buffered records are committed once they exceed this many characters. A commit normally happens
 * when the node sends a message. Without this limit, the buffer of a node that never sends would
 * grow forever.
 */
const MAX_UNCOMMITTED_LENGTH = 1024 * 1024;

export interface DataOptions {
  /** `--data-dir`. All nodes get the same directory, and each node creates its own file there. */
  readonly directory: string;
  /** `--run-id`. Distinguishes this run from earlier ones that used the same node names. */
  readonly runId: string;
}

export interface DataFileOptions {
  readonly path: string;
  readonly header: FileHeader;
  /** Called with each stored record, in order. */
  readonly restore: (record: string) => void;
  readonly warn: (text: string) => void;
  /**
   * The path of the node's file in the legacy format (see legacy-file.ts), if such a file exists.
   * An older version of eddy may have appended to that file since this version last ran. The node
   * therefore checks the file at every start, and imports the commits that the database lacks.
   */
  readonly legacyPath?: string | undefined;
}

/** A row that was read from the database. A corrupt file can hold any type in any column. */
interface Row {
  readonly id: unknown;
  readonly crc: unknown;
  readonly records: unknown;
}

/** Returns a function that opens a node's file in the data directory. */
export function dataDirectory(options: DataOptions): OpenDisk {
  return (name, nodeIds, restore, warn) => {
    // A node name can contain any character, including a slash.
    const stem = join(options.directory, encodeURIComponent(name.toWellFormed()));
    return new DataFile({
      path: `${stem}.sqlite`,
      header: { node: name, nodes: nodeIds, run: options.runId },
      restore,
      warn,
      legacyPath: existsSync(`${stem}.values`) ? `${stem}.values` : undefined,
    });
  };
}

export class DataFile implements Disk {
  readonly #options: DataFileOptions;
  readonly #database: Database;
  /** A journal that SQLite may have applied when it opened the file. */
  readonly #journalPath: string | undefined;
  /** True once the file has been accepted, and so may have been written to. */
  #isAccepted = false;
  #rowCount = 0;
  #lastCrc = 0;
  #uncommitted = "";

  /**
   * Opens or creates the file, locks it, and passes each stored record to `restore`. On failure the
   * file is left unchanged, unless SQLite has applied a leftover journal to it.
   */
  constructor(options: DataFileOptions) {
    const { path } = options;
    this.#options = options;
    mkdirSync(dirname(path), { recursive: true });
    // Check now that the directory is writable. Otherwise the problem would surface only at the
    // first commit, where SQLite reports merely that it cannot open its journal.
    accessSync(dirname(path), constants.W_OK);
    const existed = existsSync(path);
    if (isForeignWalDatabase(path, SCHEMA)) throw this.#corruptionError("unexpected schema");
    this.#journalPath = findPendingJournal(path);
    this.#database = this.#translateErrors(() => new Database(path));
    try {
      this.#translateErrors(() => this.#recover(existed));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  append(record: string): void {
    this.#uncommitted += this.#uncommitted === "" ? record : SEPARATOR + record;
    if (this.#uncommitted.length > MAX_UNCOMMITTED_LENGTH) this.commit();
  }

  commit(): void {
    if (this.#uncommitted === "") return;
    this.#translateErrors(() => this.#insert(this.#uncommitted));
    this.#uncommitted = "";
  }

  close(): void {
    this.#database.close();
  }

  #recover(existed: boolean): void {
    const { path, header, legacyPath, warn } = this.#options;
    this.#database.run(PRAGMAS);
    // Older versions of eddy hold an SQLite lock on a separate `.lock` file while they run. Attach
    // that file, so that the exclusive transaction locks it as well as the database.
    if (legacyPath !== undefined) this.#database.run("ATTACH ? AS legacy", [`${legacyPath}.lock`]);
    this.#database.run("BEGIN EXCLUSIVE");

    const legacyRows = legacyPath === undefined ? [] : readLegacyFile(legacyPath, header);
    const legacyCommits = legacyRows.slice(1);
    let importedCount = 0;
    if (this.#isEmpty()) {
      if (legacyRows.length === 0 && (existed || legacyPath !== undefined)) {
        warn(`${legacyPath ?? path} was empty, so this node starts without values`);
      }
      this.#database.run(SCHEMA);
      this.#insert(formatHeader(header));
    } else {
      importedCount = this.#replay(legacyCommits);
    }
    for (const records of legacyCommits.slice(importedCount)) {
      this.#restoreRow(records);
      this.#insert(records);
    }
    this.#isAccepted = true;
    this.#database.run("COMMIT");
    // Another tool may have switched the file to a write-ahead log. Switching back modifies it.
    this.#database.run("PRAGMA main.journal_mode = DELETE");
  }

  /**
   * True if the database has never been written to. The check expects an empty database to have one
   * page. Call this method inside a transaction, so that SQLite has already created that page.
   */
  #isEmpty(): boolean {
    return this.#queryValue("PRAGMA page_count") === 1 && this.#readSchema() === null;
  }

  /** Verifies and restores every row. Returns how many of `legacyCommits` are already imported. */
  #replay(legacyCommits: readonly string[]): number {
    if (this.#readSchema() !== SCHEMA) throw this.#corruptionError("unexpected schema");
    if (this.#queryValue("PRAGMA quick_check") !== "ok") {
      throw this.#corruptionError("SQLite's integrity check failed");
    }
    let importedCount = 0;
    const rows = this.#database.query<Row, []>("SELECT id, crc, records FROM commits ORDER BY id");
    for (const { id, crc, records } of rows.iterate()) {
      const isWellFormed = id === this.#rowCount && typeof records === "string";
      if (!isWellFormed || crc !== Bun.hash.crc32(records, this.#lastCrc)) {
        throw this.#corruptionError(`row ${this.#rowCount} is missing or fails its checksum`);
      }
      if (this.#rowCount === 0) checkHeader(this.#options.path, records, this.#options.header);
      else this.#restoreRow(records);
      if (records === legacyCommits[importedCount]) importedCount++;
      this.#rowCount++;
      this.#lastCrc = crc;
    }
    if (this.#rowCount === 0) throw this.#corruptionError("the header is missing");
    return importedCount;
  }

  #restoreRow(records: string): void {
    try {
      for (const record of records.split(SEPARATOR)) this.#options.restore(record);
    } catch (error) {
      throw this.#corruptionError(`row ${this.#rowCount} is invalid (${getErrorMessage(error)})`);
    }
  }

  #insert(records: string): void {
    const crc = Bun.hash.crc32(records, this.#lastCrc);
    this.#database.query("INSERT INTO commits VALUES (?, ?, ?)").run(this.#rowCount, crc, records);
    this.#rowCount++;
    this.#lastCrc = crc;
  }

  #readSchema(): unknown {
    return this.#queryValue("SELECT group_concat(sql) FROM sqlite_schema");
  }

  /** Returns the first column of the first row. */
  #queryValue(sql: string): unknown {
    return this.#database.query(sql).values()[0]?.[0];
  }

  /** Runs `action`, rethrowing SQLite errors with a message that names the file and the cause. */
  #translateErrors<Result>(action: () => Result): Result {
    try {
      return action();
    } catch (error) {
      if (!(error instanceof SQLiteError)) throw error;
      if (CORRUPTION_CODES.has(error.code)) throw this.#corruptionError(error.message);
      const problem =
        error.code === "SQLITE_BUSY"
          ? "is in use by another node"
          : `cannot be opened or written: ${error.message}`;
      throw new Error(`${this.#options.path} ${problem}`, { cause: error });
    }
  }

  #corruptionError(reason: string): Error {
    const { path } = this.#options;
    const journalPath = this.#journalPath ?? `${path}-journal`;
    const state =
      this.#journalPath === undefined
        ? "The file was not modified. "
        : `SQLite may have applied the leftover ${journalPath} to it. `;
    return new Error(
      `${path} is corrupt or is not an eddy data file: ${reason}. ${this.#isAccepted ? "" : state}` +
        `To restore a backup, delete the old ${journalPath} if it exists, then copy in the backup, ` +
        `with its own journal if it has one. Or remove ${path} to start without its values`,
    );
  }
}
