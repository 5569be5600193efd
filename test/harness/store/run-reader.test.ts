import { describe, expect, test } from "bun:test";
import { symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { findRun, readRunMetadata } from "../../../src/harness/store/run-reader.ts";
import { formatRun } from "../../../src/harness/store/run-json.ts";
import { directoryFactory, RUN } from "./runs.ts";

const makeDirectory = directoryFactory();

describe("finding the newest run in a store", () => {
  const OLD = "broadcast/20261223T100000.000Z/history.edn";
  const NEW = "g-set/20261223T090000.000-0200";

  test("compares directory timestamps across time zones", () => {
    const store = makeDirectory({ [OLD]: "", [`${NEW}/history.edn`]: "" });
    expect(findRun(store)).toBe(join(store, NEW));
    expect(findRun(join(store, "broadcast"))).toBe(join(store, OLD, ".."));
    expect(findRun(join(store, NEW))).toBe(join(store, NEW));
  });

  test("ignores an entry named `latest` that is a stale copy or a regular file", () => {
    const copied = makeDirectory({ [`${NEW}/run.json`]: "", "latest/history.edn": "" });
    expect(findRun(copied)).toBe(join(copied, NEW));
    const saved = makeDirectory({ [`${NEW}/run.json`]: "", latest: NEW });
    expect(findRun(saved)).toBe(join(saved, NEW));
  });

  test("uses a directory's modification time if its name is not a timestamp", () => {
    const store = makeDirectory({ "broadcast/a/history.edn": "", "broadcast/b/history.edn": "" });
    utimesSync(join(store, "broadcast/b"), 1, 1);
    expect(findRun(store)).toBe(join(store, "broadcast/a"));
    const copied = makeDirectory({ [`${NEW}-copy/run.json`]: "", [OLD]: "" });
    const copy = join(copied, `${NEW}-copy`);
    const old = join(copied, OLD, "..");
    utimesSync(copy, 1, 1);
    expect(findRun(copied)).toBe(old);
    utimesSync(copy, 2e9, 2e9);
    expect(findRun(copied)).toBe(copy);
  });

  test("follows the `latest` symlink if there is no other run", () => {
    const store = makeDirectory({});
    symlinkSync(makeDirectory({ "history.edn": "" }), join(store, "latest"));
    expect(findRun(store)).toBe(join(store, "latest"));
    const empty = makeDirectory({ "notes.txt": "" });
    expect(findRun(empty)).toBe(empty);
  });
});

const RUNNING = formatRun({ ...RUN, end: "running" });
const CRASHED = "WARN\t[main] jepsen.core: Test crashed!\r\njava.lang.Error: no node\r\n";

describe("an unfinished test", () => {
  test("is detected from the run.json written at the start", () => {
    const files = { "history.edn": "", "run.json": RUNNING };
    expect(readRunMetadata(makeDirectory(files)).end).toBe("running");
  });

  test("is detected from a journal without results, as stored by eddy's first release", () => {
    const files = { "history.edn": "", "journal.jsonl": "" };
    expect(readRunMetadata(makeDirectory(files)).end).toBe("running");
    const ended = { ...files, "results.edn": "{:valid? true}" };
    expect(readRunMetadata(makeDirectory(ended)).end).toBe("complete");
    expect(readRunMetadata(makeDirectory({ "history.edn": "" })).end).toBe("complete");
  });

  test.each<readonly [string, Record<string, string | Uint8Array>]>([
    ["has CRLF line endings", { "jepsen.log": CRASHED }],
    ["is in UTF-16", { "jepsen.log": Buffer.from(`\uFEFF${CRASHED}`, "utf16le") }],
    ["is compressed", { "jepsen.log.gz": Bun.gzipSync(Buffer.from(CRASHED)) }],
  ])("is detected from a jepsen.log that %s", (_, files) => {
    expect(readRunMetadata(makeDirectory(files))).toMatchObject({
      end: "failed",
      reason: "no node",
    });
  });

  test("is detected from a run.json with a byte order mark", () => {
    const files = { "run.json": `\uFEFF${formatRun({ ...RUN, end: "aborted" })}` };
    expect(readRunMetadata(makeDirectory(files)).end).toBe("aborted");
  });
});

test("throws on an unreadable jepsen.log instead of skipping it", () => {
  const log = Buffer.from([0xfd, 0x37, 0x7a, 0x58, 0x5a, 0]);
  expect(() => readRunMetadata(makeDirectory({ "jepsen.log.xz": log }))).toThrow(
    "extract it first with unxz",
  );
});

test.each([[["n0", "n1"]], [["n1", "n2"]]])("infers the nodes %j from their log files", (names) => {
  const logs = names.map((name) => [`node-logs/${name}.log`, ""] as const);
  expect(readRunMetadata(makeDirectory(Object.fromEntries(logs))).judgedWith.nodes).toEqual(names);
});
