import { verdictToEdn } from "../../../src/harness/store/results.ts";
import { describe, expect, test } from "bun:test";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BrokenInput, checkFile, type CheckedFile } from "../../../src/harness/store/check.ts";
import { type StoredRun } from "../../../src/harness/verdict/checked-run.ts";
import { formatRun } from "../../../src/harness/store/run-json.ts";
import { type Validity } from "../../../src/harness/checkers/validity.ts";
import { directoryFactory, RUN } from "./runs.ts";
import { EdnMap, readEdn, writeEdn } from "../../../src/harness/history/edn.ts";

const makeDirectory = directoryFactory();

function recordedPath(run: string): string {
  return join(import.meta.dir, "../../recorded", run);
}

/** Returns the value at a key path in the results, as EDN text. */
function resultAt(check: CheckedFile, ...keys: readonly string[]): string {
  let value = verdictToEdn(check.verdict).get(keys[0] ?? "");
  for (const key of keys.slice(1)) value = value instanceof EdnMap ? value.get(key) : undefined;
  return value === undefined ? "nothing" : writeEdn(value);
}

async function errorFor(path: string): Promise<unknown> {
  return checkFile(path).then(
    () => "no problem",
    (error: unknown) => error,
  );
}

function runJson(judgedWith: StoredRun["judgedWith"]): string {
  return formatRun({ ...RUN, judgedWith });
}

test("an exception that 0.7.13 stored, without `isUntraced`, is still the first reason", async () => {
  const exceptions = [{ reason: "KeyError: 7", nodes: ["n0"], timeMs: 5 }];
  const directory = makeDirectory({
    "history.edn": await Bun.file(join(recordedPath("tree2-7-faulty"), "history.edn")).bytes(),
    "run.json": runJson({ exceptions }),
  });
  const { summary } = await checkFile(directory);
  expect(summary.reasons[0]?.text).toMatch(/^n0 logged an exception.*: KeyError: 7$/u);
});

test("explains why the history is missing if the test ran with --history none", async () => {
  const run = formatRun({ ...RUN, settings: [["history", "none"]] });
  const directory = makeDirectory({ "run.json": run });
  const store = makeDirectory({});
  symlinkSync(directory, join(store, "latest"));
  for (const path of [directory, store]) {
    expect(`${await errorFor(path)}`).toEndWith(
      "the directory has no history.edn: the test ran with --history none",
    );
  }
});

test("reads a version 1 run.json together with its results.json", async () => {
  const run = {
    end: "complete",
    nodes: ["n2", "n1"],
    concurrency: 4,
    settings: [["seed", "7"]],
    remarks: ["slow"],
    repeat: "eddy test --seed 7",
    "consistency-models": ["serializable"],
    "exit-code": 1,
  };
  const results = {
    eddy: {
      "durable?": false,
      load: { "asked-rate": 5, "reached-rate": 4, "busy-fraction": 0.2, "late-fraction": 0 },
      nemesis: { faults: {}, "dropped-count": 3, "doubled-count": 1 },
      "stale-reads": [{ service: "seq-kv", node: "n1", key: "x", "writes-behind": 2 }],
    },
    challenge: { "valid?": false, name: "3d" },
  };
  const directory = makeDirectory({
    "history.edn": READ,
    "run.json": JSON.stringify(run),
    "results.json": JSON.stringify(results),
  });
  const check = await checkFile(directory);
  expect(check.run).toMatchObject({
    end: "complete",
    exitCode: 1,
    judgedWith: {
      nodes: ["n2", "n1"],
      concurrency: 4,
      consistencyModels: ["serializable"],
      isDurable: false,
      pace: { askedRate: 5, reachedRate: 4, busyFraction: 0.2, lateFraction: 0 },
      faultCounts: { dropped: 3, doubled: 1 },
      staleReads: [{ service: "seq-kv", node: "n1", key: '"x"', writesBehind: 2 }],
    },
    challenge: "3d",
    settings: [["seed", "7"]],
    remarks: ["slow"],
    repeat: "eddy test --seed 7",
  });
  expect(check.verdict.challenge?.name).toBe("3d");
});

test("takes the workload from run.json, regardless of the directory's location", async () => {
  const files = { "history.edn": READ, "run.json": runJson({ workload: "g-set" }) };
  expect((await checkFile(makeDirectory(files))).verdict.workload).toBe("g-set");
});

const READ = `
  {:index 0 :time 1 :type :invoke :process 0 :f :read :value nil}
  {:index 1 :time 2 :type :fail :process 0 :f :read :value nil}
  {:index 2 :time 3 :type :invoke :process 0 :f :read :value nil}
  {:index 3 :time 4 :type :ok :process 0 :f :read :value []}`;

const LOST = `
  {:index 0 :time 1 :type :invoke :process 0 :f :broadcast :value 7}
  {:index 1 :time 2 :type :ok :process 0 :f :broadcast :value 7}
  {:index 2 :time 1 :type :invoke :process 0 :f :broadcast :value 8}
  {:index 3 :time 2 :type :ok :process 0 :f :broadcast :value 8}
  {:index 4 :time 3 :type :invoke :process 0 :f :read :value nil}
  {:index 5 :time 4 :type :ok :process 0 :f :read :value [8]}`;

test("gives no verdict if the history is shorter than results.edn says, unless given the path of history.edn", async () => {
  const files = { "history.edn": READ, "results.edn": "{:valid? true, :stats {:count 3}}" };
  const directory = makeDirectory(files);
  expect((await checkFile(directory)).summary).toMatchObject({
    validity: "none",
    headline: expect.stringMatching(/^The history is truncated/u),
  });
  expect((await checkFile(join(directory, "history.edn"))).summary.validity).toBe("unknown");
});

describe("checking a run directory", () => {
  test.each([
    ["grid-5", true],
    ["tree4-25-partition", false],
    ["tree2-7-faulty", false],
  ])("reproduces Maelstrom's results for the recorded run %s", async (run, validity) => {
    const directory = recordedPath(run);
    const check = await checkFile(directory);
    const expected = readEdn(await Bun.file(join(directory, "results.edn")).text());
    const ours = verdictToEdn(check.verdict).entries.filter(([key]) => writeEdn(key) !== ":eddy");
    expect(writeEdn(new EdnMap(ours))).toBe(writeEdn(expected));
    expect(resultAt(check, "eddy", "valid?")).toBe("true");
    expect(check.summary.validity).toBe(validity);
    expect(check.path).toBe(join(directory, "history.edn"));
  });

  test("reports a missed availability goal from results.edn, unless the options set another goal", async () => {
    const results = "{:availability {:valid? false, :ok-fraction 0.5}}";
    const directory = makeDirectory({ "history.edn": READ, "results.edn": results });
    expect(resultAt(await checkFile(directory), "availability")).toBe(
      "{:valid? false, :ok-fraction 0.5}",
    );
    const check = await checkFile(directory, { availability: 0.4 });
    expect(resultAt(check, "availability")).toBe("{:valid? true, :ok-fraction 0.5}");
  });

  test("excuses the loss of a value that only a killed node held, unless the nodes are durable", async () => {
    const [empty = "", invoke = "", ok = "", ...later] = LOST.replaceAll(/:index \d+ /gu, "").split(
      "\n",
    );
    const kills = ['["n1"]', '{"n1" :killed}'].map(
      (value) => `{:type :info :process :nemesis :f :kill :value ${value}}`,
    );
    const history = { "history.edn": [empty, invoke, ok, ...kills, ...later].join("\n") };
    expect((await checkFile(makeDirectory(history))).summary.validity).toBe(false);
    const run = runJson({ nodes: ["n1"], isDurable: false });
    const excused = await checkFile(makeDirectory({ ...history, "run.json": run }));
    expect(excused.summary.validity).toBe(true);
    expect(resultAt(excused, "eddy", "lost-with-node")).toBe("(7)");
    const durableRun = runJson({ nodes: ["n1"], isDurable: true });
    const durable = await checkFile(makeDirectory({ ...history, "run.json": durableRun }));
    expect(durable.summary.validity).toBe(false);
    expect(resultAt(durable, "eddy", "durable?")).toBe("true");
  });

  test("reads the target and achieved rates from run.json", async () => {
    const pace = { askedRate: 50, reachedRate: 9.75, busyFraction: 0.75, lateFraction: 0 };
    const run = runJson({ pace });
    const check = await checkFile(makeDirectory({ "history.edn": READ, "run.json": run }));
    expect(check.verdict.pace).toEqual(pace);
  });

  test("infers the node names from the log files, and sorts the names numerically", async () => {
    const logs = Array.from({ length: 11 }, (_, node) => [`node-logs/n${node}.log`, ""]);
    const history = `
      {:type :invoke :process 2 :f :broadcast :value 7} {:type :ok :process 2 :f :broadcast :value 7}
      {:type :invoke :process 2 :f :read} {:type :ok :process 2 :f :read :value [7]}
      {:type :invoke :process 13 :f :read} {:type :ok :process 13 :f :read :value []}`;
    const directory = makeDirectory({ "history.edn": history, ...Object.fromEntries(logs) });
    const check = await checkFile(directory, { concurrency: 22 });
    expect(resultAt(check, "eddy", "vanished")).toBe(
      '({:element 7, :node "n2", :shown-at 3, :missing-at 5})',
    );
  });

  const TWO_WORKERS = `
    {:type :invoke :process 0 :f :broadcast :value 7} {:type :ok :process 0 :f :broadcast :value 7}
    {:type :invoke :process 0 :f :read} {:type :ok :process 0 :f :read :value [7]}
    {:type :invoke :process 2 :f :read} {:type :ok :process 2 :f :read :value []}`;

  test.each([
    ["a", "b"],
    ["n1", "n3"],
  ])("does not guess the order of nodes named %s and %s", async (...names) => {
    const logs = names.map((name) => [`node-logs/${name}.log`, ""]);
    const files = { "history.edn": TWO_WORKERS, ...Object.fromEntries(logs) };
    const check = await checkFile(makeDirectory(files));
    expect([check.run.judgedWith.nodes, resultAt(check, "eddy", "vanished-count")]).toEqual([
      undefined,
      "0",
    ]);
  });

  test("takes the order of the nodes from run.json", async () => {
    const files = {
      "history.edn": TWO_WORKERS,
      "node-logs/n1.log": "",
      "node-logs/n2.log": "",
      "run.json": runJson({ nodes: ["n2", "n1"], concurrency: 2 }),
    };
    const directory = makeDirectory(files);
    for (const path of [directory, join(directory, "history.edn")]) {
      const check = await checkFile(path);
      expect(check.run.judgedWith.nodes).toEqual(["n2", "n1"]);
      expect(resultAt(check, "eddy", "vanished")).toBe(
        '({:element 7, :node "n2", :shown-at 3, :missing-at 5})',
      );
    }
  });

  test("rejects a truncated run.json and suggests a workaround", async () => {
    const directory = makeDirectory({ "history.edn": READ, "run.json": '{"end":' });
    for (const path of [directory, join(directory, "history.edn")]) {
      expect(String(await errorFor(path))).toMatch(/run\.json is corrupt .*copy history\.edn/u);
    }
  });

  test.each([
    [50, false],
    [10, true],
  ])("applies the challenge's limits to a run with %d server messages", async (messages, isMet) => {
    const history = `
      {:type :invoke :process 0 :f :broadcast :value 7} {:type :ok :process 0 :f :broadcast :value 7}
      {:type :invoke :process 0 :f :read} {:type :ok :process 0 :f :read :value [7]}`;
    const counts = `{:send-count 0 :recv-count 0 :msg-count ${messages}}`;
    const results = `{:net {:all ${counts} :clients ${counts} :servers ${counts}} :valid? false}`;
    const run = formatRun({ ...RUN, challenge: "3e" });
    const files = { "history.edn": history, "results.edn": results, "run.json": run };
    const check = await checkFile(makeDirectory(files));
    expect(resultAt(check, "challenge", "valid?")).toBe(`${isMet}`);
    expect(resultAt(check, "challenge", "limits")).toContain(
      `:server-msgs-per-op {:valid? ${isMet}, :actual ${messages / 2}, :below 20}`,
    );
    expect(resultAt(check, "valid?")).toBe(`${isMet}`);
    expect([check.verdict.challenge?.name, check.summary.validity]).toEqual(["3e", isMet]);
  });

  test.each([
    [0.13, "unknown"],
    [0.05, false],
  ] as const)(
    "if the harness lagged for a fraction %d of the run, exceeding a latency limit gives validity %s",
    async (late, validity) => {
      const history = `
        {:time 0 :type :invoke :process 0 :f :broadcast :value 7}
        {:time 1 :type :ok :process 0 :f :broadcast :value 7}
        {:time 900000000 :type :invoke :process 0 :f :read} {:time 900000001 :type :ok :process 0 :f :read :value []}
        {:time 900000002 :type :invoke :process 0 :f :read} {:time 900000003 :type :ok :process 0 :f :read :value [7]}`;
      const counts = "{:send-count 0 :recv-count 0 :msg-count 3}";
      const results = `{:net {:all ${counts} :clients ${counts} :servers ${counts}}}`;
      const pace = { askedRate: 50, reachedRate: 49, busyFraction: 0, lateFraction: late };
      const files = { "history.edn": history, "results.edn": results };
      const path = makeDirectory({ ...files, "run.json": runJson({ pace }) });
      const check = await checkFile(path, { challenge: "3d" });
      expect(check.verdict.challenge?.limits.map((limit) => limit.validity)).toEqual([
        true,
        validity,
        validity,
      ]);
      expect(check.summary.validity).toBe(validity);
    },
  );

  test.each(["3f", "constructor"])("ignores the unknown challenge %s", async (name) => {
    const results = `{:challenge {:name "${name}"}}`;
    const check = await checkFile(makeDirectory({ "history.edn": READ, "results.edn": results }));
    expect(resultAt(check, "challenge")).toBe("nothing");
    expect(check.verdict.challenge).toBeUndefined();
  });

  const CRASHED =
    "WARN\t[jepsen test runner] jepsen.core: Test crashed!\njava.lang.Error: no node\n";

  test("treats the run as failed if jepsen.log reports a crash, unless results.edn is intact", async () => {
    const files = { "history.edn": LOST, "jepsen.log": CRASHED };
    const crashed = { end: "failed", reason: "no node" } as const;
    expect((await checkFile(makeDirectory(files))).run).toMatchObject(crashed);
    const truncated = makeDirectory({ ...files, "results.edn": "{:net {:all" });
    expect((await checkFile(truncated)).run).toMatchObject(crashed);
    const intact = makeDirectory({ ...files, "results.edn": "{:valid? true}" });
    expect((await checkFile(intact)).run.end).toBe("complete");
    expect((await checkFile(join(truncated, "history.edn"))).run.end).toBe("complete");
  });

  test("quotes the crash in jepsen.log as the reason why the history is missing", async () => {
    const directory = makeDirectory({ "jepsen.log": CRASHED });
    expect(String(await errorFor(directory))).toBe(
      `BrokenInput: Cannot check ${directory}: the directory has no history.edn, because the test crashed:\nno node`,
    );
  });

  test.each<[string, Validity | undefined]>([
    ["true", true],
    [":unknown", "unknown"],
    ["false", false],
    ["7", undefined],
  ])("reads a stored :valid? of %s, but reaches its own verdict", async (text, recorded) => {
    const results = { "results.edn": `{:valid? ${text}}` };
    const check = await checkFile(makeDirectory({ "history.edn": LOST, ...results }));
    expect([check.run.recorded, check.summary.validity]).toEqual([recorded, false]);
  });

  test("infers the workload from the parent directory's name", async () => {
    const store = makeDirectory({ "g-set/1/history.edn": "", "kafka/1/history.edn": "" });
    symlinkSync("1", join(store, "g-set", "latest"));
    for (const path of ["g-set/1", "g-set/latest", "g-set", "g-set/latest/history.edn"]) {
      expect((await checkFile(join(store, path))).verdict.workload).toBe("g-set");
    }
    expect((await checkFile(join(store, "kafka/1"))).verdict.workload).toBe("kafka");
  });

  test("uses the run's consistency models, unless the options override them", async () => {
    const stale = `
      {:process 0 :type :invoke :f :txn :value [[:w 1 1]]} {:process 0 :type :ok :f :txn :value [[:w 1 1]]}
      {:process 0 :type :invoke :f :txn :value [[:r 1 nil]]} {:process 0 :type :ok :f :txn :value [[:r 1 nil]]}
      {:process 0 :type :invoke :f :txn :value [[:r 1 nil]]} {:process 0 :type :ok :f :txn :value [[:r 1 1]]}`;
    const run = runJson({ consistencyModels: ["serializable"] });
    const directory = makeDirectory({ "history.edn": stale, "run.json": run });
    expect((await checkFile(directory)).summary.validity).toBe(true);
    const strict = { consistencyModels: ["strong-serializable"] };
    expect((await checkFile(directory, strict)).summary.validity).toBe(false);
    const log = ' :argv\n ("test" "--consistency-models" "serializable" "--rate" "10")\n';
    const real = await checkFile(makeDirectory({ "history.edn": stale, "jepsen.log": log }));
    expect(real.summary.validity).toBe(true);
    const alone = await checkFile(makeDirectory({ "history.edn": stale }));
    expect(alone.summary.headline).toBe(
      "Invalid under strong-serializable (assumed, because the run does not record a consistency model):",
    );
  });

  test("rejects a truncated results.edn, but can still check history.edn on its own", async () => {
    const directory = makeDirectory({ "history.edn": READ, "results.edn": "{:net {:all" });
    expect(String(await errorFor(directory))).toContain("results.edn is corrupt");
    expect(resultAt(await checkFile(join(directory, "history.edn")), "net")).toBe("nothing");
  });
});

describe("checking a history file", () => {
  test("ignores a results.edn in the same directory", async () => {
    const check = await checkFile(join(recordedPath("grid-5"), "history.edn"));
    expect(resultAt(check, "net")).toBe("nothing");
    expect(resultAt(check, "workload", "stable-count")).toBe("27");
    expect(check.summary.validity).toBe(true);
  });

  test("infers the workload from the operations", async () => {
    const directory = makeDirectory({
      "echo.edn": `
        {:type :invoke :process 0 :f :echo :value "a"}
        {:type :ok :process 0 :f :echo :value {:echo "b"}}`,
    });
    const check = await checkFile(join(directory, "echo.edn"));
    expect(check.verdict.workload).toBe("echo");
    expect(resultAt(check, "workload", "valid?")).toBe("false");
    expect(resultAt(check, "eddy")).toBe("nothing");
    expect(check.summary.validity).toBe(false);
  });

  test.each([
    ["a byte order mark", `\ufeff${LOST}`],
    ["a history printed as a Clojure list", `(${LOST})`],
  ])("accepts %s", async (_, text) => {
    const directory = makeDirectory({ "history.edn": text });
    expect((await checkFile(join(directory, "history.edn"))).summary.validity).toBe(false);
  });

  test("rejects a file in another format, such as history.txt, and suggests the right path", async () => {
    const directory = makeDirectory({ "history.txt": "0\t:invoke\t:read\tnil\n" });
    const path = join(directory, "history.txt");
    expect(String(await errorFor(path))).toEndWith(
      "not a history file (line 1: Not an operation: 0). Pass history.edn or the run's directory instead",
    );
    writeFileSync(join(directory, "history.edn"), READ);
    expect(String(await errorFor(path))).toEndWith(`: 0). Pass ${directory} instead`);
  });

  test("treats the history of a single lin-kv key as operations on one register", async () => {
    const history = `
      {:type :invoke :process 0 :f :write :value 3} {:type :ok :process 0 :f :write :value 3}
      {:type :invoke :process 0 :f :read :value nil} {:type :ok :process 0 :f :read :value`;
    for (const [read, validity] of [
      [3, true],
      [4, false],
    ] as const) {
      const directory = makeDirectory({ "independent/2/history.edn": `${history} ${read}}` });
      const check = await checkFile(join(directory, "independent/2"));
      expect([check.verdict.workload, check.summary.validity]).toEqual(["lin-kv", validity]);
    }
  });

  test("escapes control characters in error messages", async () => {
    const path = join(makeDirectory({ "history.edn": '"\u001b[2J"' }), "history.edn");
    expect(String(await errorFor(path))).toEndWith('line 1: Not an operation: "\\u001b[2J"');
  });

  test("gives an unknown verdict for an empty history", async () => {
    const directory = makeDirectory({ "history.edn": "" });
    expect((await checkFile(join(directory, "history.edn"))).summary.validity).toBe("unknown");
  });

  test.each([
    ["{:type :invoke :process 0 :f :read", "line 1: unterminated collection"],
    ["not a history", "line 1: Not an operation: not"],
    [`${READ}\n\n\`\`\``, "line 7: Not an operation: ```"],
    ['{"type": "invoke"}', "a map has a key without a value"],
    ["\u0000\u0001\u0002", "Not an operation"],
    ["{:type :ok :process 0 :f :read}", "Completion without a matching invocation"],
    [
      "{:type :invoke :process 0 :f :cas} {:type :invoke :process 1 :f :read}",
      "Expected [key value] for a read or write",
    ],
    [
      "{:type :invoke :process 0 :f :echo} {:type :invoke :process 1 :f :read}",
      "(:echo, :read) do not match",
    ],
  ])("rejects %j, and reports the path and the reason", async (text, reason) => {
    const path = join(makeDirectory({ "history.edn": text }), "history.edn");
    const problem = await errorFor(path);
    expect(problem).toBeInstanceOf(BrokenInput);
    expect(String(problem)).toContain(`Cannot check ${path}: `);
    expect(String(problem)).toContain(reason);
  });

  test("rejects a missing file, a directory without a history, and a dangling symlink", async () => {
    const directory = makeDirectory({ "jepsen.log": "" });
    expect(String(await errorFor(join(directory, "history.edn")))).toContain(
      `Cannot check ${directory}/history.edn: ENOENT`,
    );
    expect(String(await errorFor(directory))).toBe(
      `BrokenInput: Cannot check ${directory}: the directory has no history.edn`,
    );
    const dangling = join(directory, "latest");
    symlinkSync("nowhere", dangling);
    expect(await errorFor(dangling)).toBeInstanceOf(BrokenInput);
    expect(await errorFor(directory)).toBeInstanceOf(BrokenInput);
  });
});

test("takes the target rate of a Maelstrom run from jepsen.log", async () => {
  const log = ' :concurrency 1\n :argv\n ("test" "--rate" "10" "--time-limit" "1")\n';
  const { summary } = await checkFile(makeDirectory({ "history.edn": LOST, "jepsen.log": log }));
  expect(summary.metrics.operations).toEndWith("target 10/s)");
});

test("reads the history of an unfinished test up to its last complete line", async () => {
  const run = formatRun({ ...RUN, end: "running" });
  const files = { "history.edn": `${LOST}\n{:index 6 :ti`, "run.json": run };
  expect((await checkFile(makeDirectory(files))).history).toHaveLength(6);
});
