/** A node's data file that tests can reopen, inspect and tamper with, in a temporary directory. */

import { Database } from "bun:sqlite";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { DataFile } from "../../../src/node/stdio/data-file.ts";
import { type FileHeader } from "../../../src/node/stdio/file-header.ts";

export const HEADER: FileHeader = { node: "n1", nodes: ["n1", "n2"], run: "7" };

/**
 * The parent of the temporary directories. A RAM disk is used if there is one, because the tests
 * call fsync hundreds of times, which is slow on a real disk.
 */
const TEMP_ROOT = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

/** The result of opening a file: the records that were replayed, and any warnings. */
export interface Recovery {
  readonly records: readonly string[];
  readonly warnings: readonly string[];
}

export class TempDataFile {
  readonly directory: string = mkdtempSync(`${TEMP_ROOT}/eddy-data-`);
  path: string = `${this.directory}/data/n1.sqlite`;

  /** Opens the file, as a restarted node would. */
  open(overrides: Partial<FileHeader> = {}): Recovery & { readonly file: DataFile } {
    const records: string[] = [];
    const warnings: string[] = [];
    const file = new DataFile({
      path: this.path,
      header: { ...HEADER, ...overrides },
      restore: (record) => records.push(record),
      warn: (warning) => warnings.push(warning),
    });
    return { file, records, warnings };
  }

  /** Opens the file, commits each list of records, and closes the file. */
  session(...commits: readonly (readonly string[])[]): Recovery {
    const { file, ...recovery } = this.open();
    for (const records of commits) {
      for (const record of records) file.append(record);
      file.commit();
    }
    file.close();
    return recovery;
  }

  /** Runs SQL directly on the database, bypassing DataFile. */
  execute(...statements: readonly string[]): void {
    const database = new Database(this.path);
    try {
      for (const statement of statements) database.run(statement);
    } finally {
      database.close();
    }
  }

  get bytes(): Buffer {
    return readFileSync(this.path);
  }

  remove(): void {
    // A test may have made the data directory read-only, and then only root could empty it.
    const data = `${this.directory}/data`;
    if (existsSync(data)) chmodSync(data, 0o755);
    rmSync(this.directory, { recursive: true });
  }
}
