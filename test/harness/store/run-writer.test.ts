import { expect, test } from "bun:test";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
} from "node:fs";
import { type Operation } from "../../../src/harness/history/history.ts";
import { RunWriter } from "../../../src/harness/store/run-writer.ts";
import { TextFile } from "../../../src/harness/store/text-file.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { RUN } from "./runs.ts";

const STARTED = new Date("2026-11-21T10:37:55.768Z");

const root = emptyDirectory();

function read(file: string): string {
  return readFileSync(`${root}/${file}`, "utf8");
}

test("each run gets its own directory, and the `latest` symlinks point to the newest run", () => {
  const first = new RunWriter(`${root}/store`, "broadcast", STARTED, "full");
  const second = new RunWriter(`${root}/store`, "broadcast", STARTED, "full");
  first.close();
  second.close();
  expect(first.path).toBe(`${root}/store/broadcast/20261121T103755.768Z`);
  expect(second.path).toBe(`${root}/store/broadcast/20261121T103755.769Z`);
  expect(readlinkSync(`${root}/store/latest`)).toBe("broadcast/20261121T103755.769Z");
  expect(readlinkSync(`${root}/store/broadcast/latest`)).toBe("20261121T103755.769Z");
});

test("if `latest` is a directory instead of a symlink, the store keeps the directory and warns", () => {
  mkdirSync(`${root}/store/latest/node-logs`, { recursive: true });
  const store = new RunWriter(`${root}/store`, "broadcast", STARTED, "full");
  store.close();
  expect(store.warnings).toEqual([
    expect.stringMatching(/\/store\/latest to this run: it is a directory, perhaps a copy/u),
  ]);
  expect(readdirSync(`${root}/store`).toSorted()).toEqual(["broadcast", "latest"]);
  expect(readdirSync(`${root}/store/latest`)).toEqual(["node-logs"]);
  expect(readlinkSync(`${root}/store/broadcast/latest`)).toBe("20261121T103755.768Z");
});

test("the history is written as EDN and as text", () => {
  const store = new RunWriter(root, "broadcast", STARTED, "full");
  const operations: Operation[] = [
    { index: 0, timeNs: 7, type: "invoke", process: 0, f: "read", value: null },
    { index: 1, timeNs: 9, type: "ok", process: 0, f: "read", value: [1, 2] },
  ];
  for (const operation of operations) store.observer.operation?.(operation, operation);
  store.close();
  expect(read("latest/history.edn")).toBe(
    "{:index 0, :time 7, :type :invoke, :process 0, :f :read, :value nil}\n" +
      "{:index 1, :time 9, :type :ok, :process 0, :f :read, :value [1 2]}\n",
  );
  expect(read("latest/history.txt")).toBe("0\t:invoke\t:read\tnil\n0\t:ok\t:read\t[1 2]\n");
});

test("results are written as EDN and as JSON", () => {
  const store = new RunWriter(root, "broadcast", STARTED, "full");
  store.close();
  store.writeResults({ edn: "{:ok-fraction 1.0}", line: "", json: { "ok-fraction": 1 } });
  expect(read("latest/results.edn")).toBe("{:ok-fraction 1.0}\n");
  expect(read("latest/results.json")).toBe('{\n  "ok-fraction": 1\n}\n');
});

test.skipIf(!existsSync("/dev/full"))(
  "the error for a full disk names the file's directory",
  () => {
    const file = new TextFile("/dev/full");
    file.add("one");
    expect(() => file.flush()).toThrow("no space left on the disk that holds /dev");
  },
);

test("TextFile writes on flush and when its buffer fills up", () => {
  const file = new TextFile(`${root}/lines`);
  expect(read("lines")).toBe("");
  file.add("one");
  file.add("two");
  file.flush();
  file.add("x".repeat(64 * 1024));
  expect(read("lines")).toStartWith("one\ntwo\nxxx");
});

test.skipIf(!existsSync("/dev/full"))("a full disk leaves the previous run.json intact", () => {
  const store = new RunWriter(root, "broadcast", STARTED, "full");
  store.close();
  store.writeRun({ ...RUN, end: "running" });
  symlinkSync("/dev/full", `${store.path}/run.json.next`);
  expect(() => store.writeRun(RUN)).toThrow("no space left");
  expect(read("latest/run.json")).toContain('"end": "running"');
});
