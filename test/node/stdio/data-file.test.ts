import { Database } from "bun:sqlite";
import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { DataFile } from "../../../src/node/stdio/data-file.ts";
import { type FileHeader } from "../../../src/node/stdio/file-header.ts";
import { TempDataFile, HEADER } from "./temp-data-file.ts";
import { startsWithoutValues } from "../../support/expected-text.ts";

/** `data.session(…)` opens the file, commits each list of records, and closes the file. */
let data: TempDataFile;

beforeEach(() => {
  data = new TempDataFile();
});

afterEach(() => data.remove());

test("replays committed records in order across restarts", () => {
  data.session(["1", '"ä😀"'], ["2"]);
  data.session(["3"]);
  expect(data.session()).toEqual({ records: ["1", '"ä😀"', "2", "3"], warnings: [] });
});

test("commits with a full sync and a rollback journal", () => {
  // A test cannot cut the power to check that a commit is durable. Instead, check the settings of
  // the SQLite connection that does the writing.
  const query = spyOn(Database.prototype, "query");
  const { file } = data.open();
  file.append("1");
  file.commit();
  const connection = query.mock.contexts.at(-1);
  query.mockRestore();
  if (!(connection instanceof Database)) throw new Error("The data file ran no query");
  const settings = ["synchronous", "fullfsync", "journal_mode"].map((name) =>
    connection.query(`PRAGMA ${name}`).get(),
  );
  file.close();
  const FULL = 2;
  expect(settings).toEqual([{ synchronous: FULL }, { fullfsync: 1 }, { journal_mode: "delete" }]);
});

test("accepts the same cluster with its nodes in a different order", () => {
  data.session(["1"]);
  const { file, records } = data.open({ nodes: ["n2", "n1"] });
  file.close();
  expect(records).toEqual(["1"]);
});

test("discards uncommitted records", () => {
  data.session(["1"]);
  const { file } = data.open();
  file.append("2");
  file.close();
  expect(data.session().records).toEqual(["1"]);
});

test("writes one row per non-empty commit", () => {
  data.session(["1", "2"], [], ["3"]);
  const database = new Database(data.path);
  const rows = database.query("SELECT id, records FROM commits").values();
  database.close();
  expect(rows).toEqual([
    [0, '{"eddy":2,"node":"n1","nodes":["n1","n2"],"run":"7"}'],
    [1, "1\t2"],
    [2, "3"],
  ]);
});

test("commits automatically once more than 1 MiB is buffered", () => {
  const long = JSON.stringify("€".repeat(500_000));
  const { file } = data.open();
  for (let count = 0; count < 3; count++) file.append(long);
  file.close();
  expect(data.session().records).toEqual([long, long, long]);
});

test("warns about an existing empty file, but not about a new one", () => {
  expect(data.session().warnings).toEqual([]);
  truncateSync(data.path);
  expect(data.session(["1"])).toEqual({
    records: [],
    warnings: [startsWithoutValues(data.path)],
  });
  expect(data.session().records).toEqual(["1"]);
});

type Rejection = [name: string, tamper: () => void, header: Partial<FileHeader>, message: string];

const CORRUPT = "is corrupt or is not an eddy data file: ";

describe("rejects, and does not modify,", () => {
  const cases: readonly Rejection[] = [
    [
      "a file that is not a database",
      () => writeFileSync(data.path, "hello\n"),
      {},
      `${CORRUPT}file is not a database`,
    ],
    ["a zero-filled file", () => writeFileSync(data.path, Buffer.alloc(5000)), {}, CORRUPT],
    [
      "a database with another schema",
      () => data.execute("CREATE TABLE a (b)"),
      {},
      `${CORRUPT}unexpected schema`,
    ],
    [
      "another program's database with commits in its write-ahead log",
      copyOpenWalDatabase,
      {},
      `${CORRUPT}unexpected schema. The file was not modified.`,
    ],
    [
      "another run's file in WAL mode",
      () => data.execute("PRAGMA journal_mode = WAL"),
      { run: "8" },
      'belongs to run "7", not "8"',
    ],
    [
      "a file in a newer format",
      () => replaceHeader('{"eddy":3}'),
      {},
      "was written by a newer version of eddy. Upgrade, or use another --data-dir",
    ],
    ["another run's file", () => {}, { run: "8" }, 'belongs to run "7", not "8"'],
    [
      "another node's file",
      () => {},
      { node: "n2" },
      'belongs to node "n1" of cluster ["n1","n2"]',
    ],
    [
      "another cluster's file",
      () => {},
      { nodes: ["n1", "n3"] },
      'belongs to node "n1" of cluster ["n1","n2"]',
    ],
    [
      "a file with a modified header",
      () => data.execute("UPDATE commits SET records = replace(records, 'n2', 'n3') WHERE id = 0"),
      {},
      `${CORRUPT}row 0 is missing or fails its checksum`,
    ],
    [
      "a file with a modified row",
      () => data.execute(`UPDATE commits SET records = '"owt"' WHERE id = 2`),
      {},
      `${CORRUPT}row 2 is missing or fails its checksum. The file was not modified.`,
    ],
    [
      // A row's checksum must also cover all earlier rows.
      "a file with a modified row whose checksum covers only that row",
      () =>
        data.execute(
          `UPDATE commits SET (crc, records) = (${Bun.hash.crc32("5")}, '5') WHERE id = 2`,
        ),
      {},
      `${CORRUPT}row 2 is missing or fails its checksum`,
    ],
    [
      "a file with a missing row",
      () => data.execute("DELETE FROM commits WHERE id = 2"),
      {},
      `${CORRUPT}row 2 is missing or fails its checksum`,
    ],
    [
      "a file with no rows",
      () => data.execute("DELETE FROM commits"),
      {},
      `${CORRUPT}the header is missing`,
    ],
  ];

  test.each(cases)("%s", (_name, tamper, header, message) => {
    data.session(["1"], ['"two"'], ["3"]);
    tamper();
    const before = data.bytes;
    expect(() => data.open(header)).toThrow(`${data.path} ${message}`);
    expect(data.bytes).toEqual(before);
  });
});

function copyOpenWalDatabase(): void {
  const path = `${data.directory}/other.sqlite`;
  using database = new Database(path);
  database.run("PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; CREATE TABLE a (b)");
  for (const suffix of ["", "-wal"]) copyFileSync(path + suffix, data.path + suffix);
}

test("takes its own file out of WAL mode, and keeps it locked", () => {
  data.session(["1"]);
  data.execute("PRAGMA journal_mode = WAL");
  const { file, records } = data.open();
  expect(() => data.execute("SELECT * FROM commits")).toThrow("locked");
  file.close();
  using database = new Database(data.path);
  expect([records, database.query("PRAGMA journal_mode").values()]).toEqual([["1"], [["delete"]]]);
});

/** Recreates the file with the given header, as another version of eddy might write it. */
function replaceHeader(header: string): void {
  rmSync(data.path);
  data.execute(
    "CREATE TABLE commits (id INTEGER PRIMARY KEY, crc INTEGER NOT NULL, records TEXT NOT NULL)",
    `INSERT INTO commits VALUES (0, ${Bun.hash.crc32(header)}, '${header}')`,
  );
}

function rejectRecord(): never {
  throw new Error("a record must be a value");
}

test("reports the row of an invalid record", () => {
  data.session(["1"]);
  const options = { path: data.path, header: HEADER, restore: rejectRecord, warn: () => {} };
  expect(() => new DataFile(options)).toThrow(
    `${data.path} ${CORRUPT}row 1 is invalid (a record must be a value)`,
  );
});

/** Windows has no ulimit, user IDs or POSIX permissions. */
const posixTest = test.skipIf(process.platform === "win32");

const MODULE = `${import.meta.dir}/../../../src/node/stdio/data-file.ts`;

/**
 * Opens the file in a child process, appends a large record and tries twice to commit it. Returns
 * the error messages. The child drops root privileges, so that file permissions apply.
 */
function commitInChild(wrapper: readonly string[] = []): string {
  const script = `
    const { DataFile } = await import(${JSON.stringify(MODULE)});
    if (process.getuid() === 0) process.setuid(65534);
    try {
      const file = new DataFile({
        path: process.argv.at(-1),
        header: ${JSON.stringify(HEADER)},
        restore() {},
        warn() {},
      });
      file.append('"' + "x".repeat(300_000) + '"');
      for (let count = 0; count < 2; count++) {
        try {
          file.commit();
        } catch (error) {
          console.log(error.message);
        }
      }
    } catch (error) {
      console.log(error.message);
    }`;
  const { stdout } = Bun.spawnSync([...wrapper, process.execPath, "-e", script, data.path]);
  return stdout.toString().trim();
}

/** Sets the permissions that the unprivileged child process sees. */
function setModes(fileMode: number, directoryMode: number): void {
  chmodSync(data.directory, 0o755);
  if (existsSync(data.path)) chmodSync(data.path, fileMode);
  chmodSync(`${data.directory}/data`, directoryMode);
}

test("holds an exclusive lock until the file is closed", () => {
  const { file } = data.open();
  expect(() => data.execute("BEGIN EXCLUSIVE")).toThrow("database is locked");
  file.close();
  data.execute("BEGIN EXCLUSIVE");
});

posixTest("every commit throws once the disk is full, and earlier commits survive", () => {
  data.session(["1"]);
  setModes(0o666, 0o777);
  const withFileSizeLimit = ["sh", "-c", 'trap "" XFSZ; ulimit -f 200; exec "$@"', "sh"];
  const message = `${data.path} cannot be opened or written: disk I/O error`;
  expect(commitInChild(withFileSizeLimit)).toBe(`${message}\n${message}`);
  expect(data.session()).toEqual({ records: ["1"], warnings: [] });
});

describe("the error names the path when opening fails for", () => {
  test("a directory", () => {
    mkdirSync(data.path, { recursive: true });
    expect(() => data.open()).toThrow(`${data.path} cannot be opened or written: `);
  });

  test("a file whose name is too long", () => {
    data.path = `${data.directory}/data/${"n".repeat(300)}.sqlite`;
    expect(() => data.open()).toThrow(`${data.path} cannot be opened or written: `);
  });

  posixTest("a read-only file", () => {
    data.session();
    setModes(0o444, 0o777);
    expect(commitInChild()).toStartWith(
      `${data.path} cannot be opened or written: attempt to write a readonly database`,
    );
  });

  posixTest("a file in a read-only directory", () => {
    data.session();
    setModes(0o666, 0o555);
    expect(commitInChild()).toBe(`EACCES: permission denied, access '${data.directory}/data'`);
  });
});
