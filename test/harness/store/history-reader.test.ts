import { beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { readEdn, writeEdn, type Edn } from "../../../src/harness/history/edn.ts";
import { toEdnLine, operationValue, type Operation } from "../../../src/harness/history/history.ts";
import { completeOptions, nodeNames } from "../../../src/harness/workloads/test-options.ts";
import { ReadStore } from "../../../src/harness/history/reads.ts";
import { openHistory, historySizeWarnings } from "../../../src/harness/store/run-writer.ts";
import { readHistoryFile } from "../../../src/harness/store/history-reader.ts";
import { verdictToEdn } from "../../../src/harness/store/results.ts";
import { checkFile } from "../../../src/harness/store/check.ts";
import { checkHistory } from "../../../src/harness/verdict/verdict.ts";
import { runVirtual } from "../../support/runs.ts";
import { strategyNode } from "../node-programs.ts";
import { emptyDirectory, sharedDirectory } from "../../support/directory.ts";

const directory = emptyDirectory();

const READS: readonly string[] = ["[1 2]", "[1 2 3]", "[3 1]", "nil", "[3 1 3]"];

/**
 * Writes a history in the compact format, in which successive reads from one node return the given
 * values. Returns the lines of history.edn.
 */
function compactLines(values: readonly string[]): readonly string[] {
  const store = new ReadStore();
  store.recordAdd("invoke", 9);
  const files = openHistory(directory, "compact");
  for (const [index, text] of values.entries()) {
    const value: Edn = readEdn(text);
    const operation = { index, timeNs: 0, type: "ok", process: 0, f: "read", value } as const;
    const read = store.recordRead("n1", value);
    files.operation(
      operation,
      read === undefined ? operation : { ...operation, value: null, read },
    );
  }
  files.close();
  return readFileSync(`${directory}/history.edn`, "utf8").trimEnd().split("\n");
}

test("the compact format stores each read as a delta from an earlier read", () => {
  const values = compactLines(READS).map((line) => line.replace(/.*:value /u, ""));
  expect(values).toEqual([
    "#eddy/read{:new [1 2]}}",
    "#eddy/read{:since 0, :new [3]}}",
    "#eddy/read{:since 1, :gone [2], :reordered true}}",
    "#eddy/read{:since 2, :gone [1 3]}}",
    "#eddy/read{:since 3, :new [3 1], :repeated {3 2}}}",
  ]);
});

test('the format "none" writes no files', () => {
  openHistory(directory, "none").close();
  expect(readdirSync(directory)).toEqual([]);
});

/** Runs a virtual test with pauses and partitions, and writes its history in both formats. */
async function run(path: string): Promise<readonly Operation[]> {
  const options = completeOptions({
    nodes: nodeNames(4),
    rate: 120,
    timeLimitSeconds: 12,
    faults: ["pause", "partition"],
    nemesisIntervalSeconds: 3,
    seed: 2,
  });
  for (const form of ["full", "compact"] as const) mkdirSync(`${path}/${form}`);
  const full = openHistory(`${path}/full`, "full");
  const compact = openHistory(`${path}/compact`, "compact");
  const operation = (original: Operation, inMemory: Operation): void => {
    full.operation(original, inMemory);
    compact.operation(original, inMemory);
  };
  const { history } = await runVirtual(options, strategyNode("retry"), { observer: { operation } });
  full.close();
  compact.close();
  return history;
}

describe("a history with hundreds of values", () => {
  const shared = sharedDirectory();
  let history: readonly Operation[];
  beforeAll(async () => {
    history = await run(shared);
  });

  test("gives the same results in memory, in either file format, and with each read's values reversed", async () => {
    const verdict = checkHistory(history, { workload: "broadcast", concurrency: 4 });
    const expected = writeEdn(verdictToEdn(verdict).get("workload") ?? null);
    const text = readFileSync(`${shared}/full/history.edn`, "utf8");
    const reversed = text.replaceAll(/(?<=:f :read, :value \[)[^\]]*/gu, (items) =>
      items.split(" ").toReversed().join(" "),
    );
    writeFileSync(`${shared}/reversed.edn`, reversed);
    expect(text.split("\n").some((line) => line.length > 2000)).toBeTrue();
    for (const path of ["full/history.edn", "compact/history.edn", "reversed.edn"]) {
      const check = await checkFile(`${shared}/${path}`, { concurrency: 4 });
      const actual = writeEdn(verdictToEdn(check.verdict).get("workload") ?? null);
      if (path !== "reversed.edn") expect(actual).toBe(expected);
      expect(check.verdict.values?.lost).toEqual(verdict.values?.lost ?? []);
    }
  });

  test("round-trips through the full format", async () => {
    const path = `${shared}/full/history.edn`;
    const operations = await readHistoryFile(path);
    const nonReads = operations.map(toEdnLine).filter((line) => !line.includes(":f :read"));
    const lines = readFileSync(path, "utf8").trimEnd().split("\n");
    expect(nonReads).toEqual(lines.filter((line) => !line.includes(":f :read")));
    expect(operations).toHaveLength(lines.length);
  });
});

function line(type: string, f: string, value: string): string {
  return `{:type :${type}, :process 0, :f :${f}, :value ${value}}\n`;
}

test("reads of a set are kept as deltas, even if they precede every add, but reads of a register are not", async () => {
  const reads = line("invoke", "read", "nil") + line("ok", "read", "[1 2]");
  writeFileSync(`${directory}/set`, reads + line("invoke", "add", "1"));
  writeFileSync(`${directory}/register`, reads + line("invoke", "write", "[1 2]"));
  const kinds = async (name: string): Promise<string> => {
    const operations = await readHistoryFile(`${directory}/${name}`);
    return operations.map(({ read }) => (read === undefined ? "plain" : "delta")).join(" ");
  };
  expect(await kinds("set")).toBe("plain delta plain");
  expect(await kinds("register")).toBe("plain plain plain");
  const [, read] = await readHistoryFile(`${directory}/set`);
  expect(read && writeEdn(operationValue(read))).toBe("[1 2]");
});

/**
 * Tests that use a named pipe are skipped on macOS, where Bun never detects the end of the pipe.
 */
const pipeTest = test.skipIf(process.platform === "darwin");

/** Reads a history through a named pipe, which can be read only once. */
async function readPiped(text: string): Promise<readonly Operation[]> {
  const path = `${directory}/pipe`;
  expect(Bun.spawnSync(["mkfifo", path]).exitCode).toBe(0);
  const writer = Bun.spawn(["tee", path], { stdin: Buffer.from(text), stdout: "ignore" });
  const operations = await readHistoryFile(path);
  await writer.exited;
  return operations;
}

describe("a history with multi-line operations", () => {
  const PRETTY = (line("invoke", "add", "1") + line("ok", "add", "1")).replaceAll(", ", ",\n ");

  pipeTest("can be read from a pipe, even if it starts with a single-line operation", async () => {
    const read = await readPiped(line("ok", "add", "0") + PRETTY);
    expect(read.map(({ value }) => value)).toEqual([0, 1, 1]);
  });

  pipeTest(
    "fails to parse if truncated, and the error gives the line number; allowTruncated drops the partial line instead",
    async () => {
      const text = line("ok", "add", "0") + PRETTY.slice(0, -10);
      await expect(readPiped(text)).rejects.toThrow(
        "Cannot read EDN at line 6: unterminated collection",
      );
      const path = `${directory}/cut`;
      writeFileSync(
        path,
        `${line("ok", "add", "0")}{:type :ok, :process 0, :f :add, :value 1} {:type`,
      );
      expect(await readHistoryFile(path, undefined, true)).toHaveLength(1);
    },
  );
});

test("warns before writing more than 1 GB of history", () => {
  const long = completeOptions({ rate: 100, timeLimitSeconds: 600 });
  expect(historySizeWarnings("full", long)).toEqual([
    "This test will write about 5.4 GB of history, because every read is stored in full. " +
      "Use --history compact to store only the changes between reads.",
  ]);
  expect(historySizeWarnings("compact", long)).toEqual([]);
  expect(historySizeWarnings("full", { ...long, workload: "echo" })).toEqual([]);
  expect(historySizeWarnings("full", completeOptions({ rate: 100, timeLimitSeconds: 60 }))).toEqual(
    [],
  );
});
