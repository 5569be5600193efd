import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import {
  appendFileSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { DataFile, dataDirectory } from "../../../src/node/stdio/data-file.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { startsWithoutValues } from "../../support/expected-text.ts";
import { type Recovery } from "./temp-data-file.ts";

const dataDir = emptyDirectory();
const legacyPath = `${dataDir}/n1.values`;

/** A legacy file: a data file in the text format that eddy used before SQLite. */
const LEGACY_SAMPLE = join(import.meta.dir, "../../releases/388d081/data/odd/n1.values");

/**
 * Opens a node's data file. The test must close the file before ending, because Windows cannot
 * remove an open file.
 */
function open(name: string, nodes = [name], runId = "7"): DataFile {
  const file = dataDirectory({ directory: dataDir, runId })(
    name,
    nodes,
    () => {},
    () => {},
  );
  if (!(file instanceof DataFile)) throw new Error("Expected a data file");
  return file;
}

test("escapes unsafe characters when it turns a node's name into a file name", () => {
  for (const name of ["n1", "../a b", "\ud800"]) open(name).close();
  const files = readdirSync(dataDir).filter((file) => !file.endsWith("-journal"));
  expect(files.toSorted()).toEqual(["%EF%BF%BD.sqlite", "..%2Fa%20b.sqlite", "n1.sqlite"]);
});

/** Opens n1's data file, commits each of `newRecords` separately, and closes the file. */
function session(run = "A", ...newRecords: readonly string[]): Recovery {
  const records: string[] = [];
  const warnings: string[] = [];
  const file = new DataFile({
    path: `${dataDir}/n1.sqlite`,
    header: { node: "n1", nodes: ["n1", "n2"], run },
    restore: (record) => records.push(record),
    warn: (text) => warnings.push(text),
    legacyPath: existsSync(legacyPath) ? legacyPath : undefined,
  });
  for (const record of newRecords) {
    file.append(record);
    file.commit();
  }
  file.close();
  return { records, warnings };
}

/** Appends commits to the legacy file, as an older eddy would. */
function appendLegacy(...commits: readonly string[]): void {
  for (const text of commits) {
    const numbers = [Buffer.byteLength(text), Bun.hash.crc32(text)];
    const prefix = numbers.map((number) => number.toString(16).padStart(8, "0")).join(" ");
    appendFileSync(legacyPath, `${prefix} ${text}\n`);
  }
}

test("imports a legacy file once, in full, without modifying it", () => {
  cpSync(LEGACY_SAMPLE, legacyPath);
  const { records, warnings } = session();
  expect([records[1], records.at(-1), warnings]).toEqual(["1", '"{\\"\\":{}}"', []]);
  expect(readFileSync(legacyPath)).toEqual(readFileSync(LEGACY_SAMPLE));
  expect(session()).toEqual({ records, warnings });
  writeFileSync(legacyPath, "");
  expect(session()).toEqual({ records, warnings });
});

test("imports new legacy commits when old and new versions of eddy run alternately", () => {
  cpSync(LEGACY_SAMPLE, legacyPath);
  const { records } = session("A", '{"life":1}', "1");
  appendLegacy('{"life":2}\t1', "2");
  session("A", '{"life":3}\t3');
  appendLegacy('{"life":4}', "1");
  const later = ['{"life":1}', "1", '{"life":2}', "1", "2", '{"life":3}', "3", '{"life":4}', "1"];
  for (let restart = 0; restart < 2; restart++) {
    expect(session()).toEqual({ records: [...records, ...later], warnings: [] });
  }
});

test("holds the legacy file's lock while the SQLite file is open", () => {
  cpSync(LEGACY_SAMPLE, legacyPath);
  const disk = open("n1", ["n1", "n2"], "A");
  const lock = new Database(`${legacyPath}.lock`);
  for (const record of ["1", "2"]) {
    expect(() => lock.run("BEGIN EXCLUSIVE")).toThrow("database is locked");
    disk.append(record);
    disk.commit();
  }
  lock.close();
  disk.close();
});

test.each([
  ["truncated", 0],
  ["zero-filled", 4096],
])("imports the earlier commits of a legacy file whose last commit is %s", (_, zeros) => {
  cpSync(LEGACY_SAMPLE, legacyPath);
  const { length } = readFileSync(LEGACY_SAMPLE);
  truncateSync(legacyPath, length - 3);
  if (zeros > 0) truncateSync(legacyPath, length + zeros);
  const { records, warnings } = session();
  expect([records.length, records.at(-1), warnings]).toEqual([
    14,
    '"{\\"b\\":2,\\"a\\":[1,{\\"x\\":null}]}"',
    [],
  ]);
});

test("starts without values if the legacy file is empty or ends inside its header", () => {
  for (const text of ["", "00000034 416a36c4 {"]) {
    writeFileSync(legacyPath, text);
    const warnings = [startsWithoutValues(legacyPath)];
    expect(session()).toEqual({ records: [], warnings });
    rmSync(`${dataDir}/n1.sqlite`);
  }
});

test("rejects a legacy file that is corrupt or from another run, but still imports a good one", () => {
  writeFileSync(
    legacyPath,
    readFileSync(LEGACY_SAMPLE, "latin1").replace("1e400", "1e401"),
    "latin1",
  );
  expect(() => session()).toThrow(`${legacyPath} is corrupt at byte 71`);
  cpSync(LEGACY_SAMPLE, legacyPath);
  expect(() => session("B")).toThrow(`${legacyPath} belongs to run "A", not "B"`);
  expect(session().records.length).toBe(15);
});
