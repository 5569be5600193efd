import { verdictToEdn } from "../../src/harness/store/results.ts";
import { afterAll, beforeEach, describe, expect, test } from "bun:test";
import {
  chmodSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { relative } from "node:path";
import { checkFile } from "../../src/harness/store/check.ts";
import { formatSummary } from "../../src/cli/text.ts";
import { exitCodeFor } from "../../src/cli/exit.ts";
import { prettyEdn, writeEdn } from "../../src/harness/history/edn.ts";
import { shellQuote } from "../../src/harness/history/text.ts";
import { readHistory } from "../harness/verdict/histories.ts";
import { executable } from "../support/executable.ts";
import { SCRIPT, startIn, type Run } from "../support/test-command.ts";
import { isAlive, until } from "../support/waiting.ts";
import { emptyDirectory } from "../support/directory.ts";
import { FAILED, INVALID, IS_DIRECTORY, VALID } from "../support/expected-text.ts";

const directory = emptyDirectory();

function start(args: readonly string[], script?: string): Run {
  return startIn(directory, args, script);
}

const VIRTUAL = [
  "--virtual",
  "--seed",
  "7",
  "--time-limit",
  "1",
  "--rate",
  "20",
  "--recovery",
  "2",
];

describe("--durable", () => {
  const kills = ["--nemesis", "kill", "--kill-groups", "all", "--nemesis-interval", "1"];
  const load = ["--seed", "3", "--rate", "50", "--concurrency", "20n", "--recovery", "4"];
  const args = ["--durable", "--time-limit", "5", ...load, ...kills];

  test("gives the built-in node a disk in virtual time, so kills lose nothing", async () => {
    const { exitCode, output, errors } = await start(["--virtual", ...args]).ended;
    expect([exitCode, errors]).toEqual([0, ""]);
    expect(output).toContain(VALID);
    expect(readFileSync(`${directory}/store/latest/results.edn`, "utf8")).toContain(
      ":durable? true",
    );
  });

  test("gives a --bin node a fresh working directory for each test", async () => {
    const bin = `${directory}/node`;
    writeFileSync(bin, `#!/bin/sh\n: > "written by $$"\nexec '${executable()}'\n`);
    chmodSync(bin, 0o755);
    for (const count of [1, 2]) {
      const short = ["--time-limit", "1", "--recovery", "1", "--node-count", `${count}`];
      await start(["--durable", "--bin", bin, ...short]).ended;
      expect(readdirSync(`${directory}/store/latest/node-data`)).toHaveLength(count);
    }
  });

  test("is suggested as the replacement when --data-dir is used in virtual time", async () => {
    const nodeArgs = ["--", "--data-dir", directory, "--run-id", "1"];
    const { exitCode, errors } = await start(["--virtual", ...nodeArgs]).ended;
    expect(exitCode).toBe(64);
    expect(errors).toContain("with --virtual, use --durable to give the nodes simulated disks");
  });
});

test("eddy test suggests an example node if the built-in node lacks the workload", async () => {
  const { exitCode, output, errors } = await start(["--challenge", "5b"]).ended;
  expect([exitCode, output]).toEqual([64, ""]);
  expect(errors).toContain("does not support the kafka workload; specify a node with --bin");
  expect(errors).toContain("test -w kafka --virtual --bin src/examples/log.ts");
});

describe("a test in virtual time", () => {
  test("prints the seed and a summary, and saves the details in the store", async () => {
    const { exitCode, output, errors } = await start([...VIRTUAL, "--", "--strategy", "relay"])
      .ended;
    expect(errors).toBe("");
    expect(exitCode).toBe(0);
    expect(output.split("\n")).toEqual([
      "Seed 7",
      expect.stringContaining(VALID),
      "",
      expect.stringMatching(
        /^ {2}operations {7}\d+ ok, 0 failed, 0 indeterminate \([\d.]+\/s, target 20\/s\)$/,
      ),
      expect.stringMatching(/^ {2}server messages {2}\d\.\d\d per operation, 6 per broadcast$/),
      "  stable latency   p50 0 ms, p95 0 ms, p99 0 ms, max 0 ms",
      "",
      `Results: ${directory}/store/broadcast/${readlinkSync(`${directory}/store/broadcast/latest`)}`,
      "Everything looks good!",
      expect.stringMatching(
        /^\{:valid\? true, :ok-count \d+, .*:lost-count 0, :msgs-per-op \S+, .*:ok-fraction 1\.0, .*\}$/,
      ),
      "",
    ]);
    const latest = `${directory}/store/latest`;
    expect(readdirSync(latest).toSorted()).toEqual([
      "history.edn",
      "history.txt",
      "jepsen.log",
      "journal.jsonl",
      "latency.svg",
      "logs.jsonl",
      "messages.svg",
      "node-logs",
      "report.html",
      "results.edn",
      "results.json",
      "run.json",
    ]);
    expect(readdirSync(`${latest}/node-logs`).toSorted()).toEqual([
      "n1.log",
      "n2.log",
      "n3.log",
      "n4.log",
      "n5.log",
    ]);
    const results: unknown = JSON.parse(readFileSync(`${latest}/results.json`, "utf8"));
    expect(results).toMatchObject({ "valid?": true });
  });

  test.each([
    ["relay", "Everything looks good!"],
    ["local", "Analysis invalid!"],
  ])("with the %s strategy, writes the results and %j to jepsen.log", async (strategy, line) => {
    await start([...VIRTUAL, "--", "--strategy", strategy]).ended;
    const latest = `${directory}/store/latest`;
    const results = readFileSync(`${latest}/results.edn`, "utf8");
    expect(readFileSync(`${latest}/jepsen.log`, "utf8")).toBe(`${results}\n${line}\n`);
    // Maelstrom's jepsen.log supplies the load and other settings. eddy's must not, even if the
    // run has lost its run.json.
    rmSync(`${latest}/run.json`);
    const { run } = await checkFile(latest);
    expect([run.end, run.load]).toEqual(["complete", undefined]);
  });

  test("with --edn, prints the full results before the summary", async () => {
    const { output } = await start([...VIRTUAL, "--node-count", "1", "--edn"]).ended;
    const results = readFileSync(`${directory}/store/latest/results.edn`, "utf8");
    expect(output).toStartWith(`Seed 7\n${results}\n${VALID}`);
  });

  test("summarises the injected faults, and stores results that eddy check reproduces", async () => {
    const args = ["--virtual", "--seed", "13", "--challenge", "3c", "--", "--strategy", "flood"];
    const { exitCode, output } = await start(args).ended;
    expect(exitCode).toBe(0);
    const faultsRow = "  faults           1 partition (10.4 s), 116 messages dropped\n";
    expect(output).toContain(faultsRow);
    const checked = await checkFile(`${directory}/store/latest`);
    expect(formatSummary(checked.summary)).toContain(faultsRow);
    expect(`${prettyEdn(verdictToEdn(checked.verdict))}\n`).toBe(
      readFileSync(`${directory}/store/latest/results.edn`, "utf8"),
    );
  });

  test("is deterministic: the same seed produces identical files", async () => {
    const args = [...VIRTUAL, "--nemesis", "partition,kill,loss", "--nemesis-interval", "0.3"];
    await start(args).ended;
    await start(args).ended;
    const [first = "", second = ""] = readdirSync(`${directory}/store/broadcast`);
    expect(first).not.toBe(second);
    const files = ["history.edn", "history.txt", "results.edn", "journal.jsonl", "run.json"];
    for (const file of files) {
      const read = (run: string) =>
        readFileSync(`${directory}/store/broadcast/${run}/${file}`, "utf8");
      expect(read(first)).toBe(read(second));
    }
  });

  test("if the verdict is invalid, prints the repeat command and then the verdict as EDN", async () => {
    const args = ["--virtual", "--time-limit", "2", "--rate=20", "--test-count", "3"];
    const { exitCode, output } = await start([...args, "--", "--strategy", "local"]).ended;
    expect(exitCode).toBe(1);
    const seed = /^Seed (\d+)\n/.exec(output)?.[1];
    expect(output).toContain(`\n${INVALID} lost value.\n  - `);
    expect(output).toContain(
      `eddy test --store ${directory}/store --virtual --rate 20 --time-limit 2 --seed ${seed} -- --strategy local\nAnalysis invalid!\n{:valid? false, `,
    );
  });

  test("with --test-count, runs several times with consecutive seeds", async () => {
    const { exitCode, output } = await start([...VIRTUAL, "--node-count", "1", "--test-count", "3"])
      .ended;
    expect(exitCode).toBe(0);
    expect(output.match(/^Seed \d+$/gm)).toEqual(["Seed 7", "Seed 8", "Seed 9"]);
    expect(output.match(/^Valid: /gm)).toHaveLength(3);
  });

  test("enforces a challenge's limits", async () => {
    const args = ["--virtual", "--seed", "1", "--challenge", "3d", "--time-limit", "1"];
    const { exitCode, output } = await start([...args, "--", "--strategy", "relay"]).ended;
    expect(exitCode).toBe(1);
    expect(output).toMatch(/ {2}- max latency: \d+ ms \(must be below 600 ms\)\n/);
    expect(readFileSync(`${directory}/store/latest/results.edn`, "utf8")).toMatch(
      / :challenge \{:valid\? false,\n {13}:name "3d",[^]*:valid\? false\}\n$/,
    );
    const check = await checkFile(`${directory}/store/latest`);
    expect(exitCodeFor(check.summary.validity)).toBe(1);
    expect(`${prettyEdn(verdictToEdn(check.verdict))}\n`).toBe(
      readFileSync(`${directory}/store/latest/results.edn`, "utf8"),
    );
  });
});

describe("usage errors", () => {
  test.each([
    ["--bin", "/nowhere", "--bin: /nowhere does not exist"],
    ["--bin", "/", `--bin: / ${IS_DIRECTORY}`],
    ["--", "--nope", "node arguments: unknown option --nope"],
    [
      "--bin",
      "/nowhere node.py",
      "--bin: /nowhere node.py does not exist\nTo run a program with arguments, use --command '/nowhere node.py'\n",
    ],
  ])("%s %s is rejected with an explanation", async (option, value, text) => {
    const { exitCode, output, errors } = await start([option, value]).ended;
    expect(exitCode).toBe(64);
    expect(output).toBe("");
    expect(errors).toStartWith(`eddy test: ${text}`);
    expect(errors).toEndWith("\nTry: eddy test --help\n");
  });

  test("--bin with an interpreter and a script suggests a --command that works", async () => {
    writeFileSync(`${directory}/my node.sh`, `exec '${executable()}'\n`);
    const load = "-w echo --node-count 1 --rate 100 --time-limit 1 --seed 1";
    const eddy = (node: string) =>
      Bun.spawnSync(["sh", "-c", `"$0" test ${load} ${node}`, executable()], { cwd: directory });
    const { exitCode, stderr } = eddy("--bin sh 'my node.sh'");
    const [suggestion = ""] = /--command .*/u.exec(stderr.toString()) ?? [];
    expect([exitCode, suggestion]).toEqual([64, `--command ${shellQuote("sh 'my node.sh'")}`]);
    expect(stderr.toString()).not.toContain("did you mean");
    expect(eddy(suggestion).exitCode).toBe(0);
    // Without a script, the user may have meant the program on PATH.
    expect(eddy("--bin sh").stderr.toString()).toContain("did you mean");
  });
});

describe("a test in real time", () => {
  let bin: string;

  /** Writes a node that runs `script` and then behaves like the built-in node. */
  function writeNode(script: string): void {
    bin = `${directory}/node`;
    writeFileSync(bin, `#!/bin/sh\n${script}\nexec '${executable()}'\n`);
    chmodSync(bin, 0o755);
  }

  test("keeps the history and prints the repeat command if a node cannot be restarted", async () => {
    writeNode('rm "$0"');
    const kills = ["--nemesis", "kill", "--kill-groups", "one", "--nemesis-interval", "0.5"];
    const args = ["--bin", bin, "--node-count", "1", "--seed", "1", ...kills];
    const { exitCode, output, errors } = await start(args).ended;
    expect(exitCode).toBe(3);
    expect(errors).toBe(`eddy test: ${bin} does not exist\n`);
    const run = `${directory}/store/broadcast/${readlinkSync(`${directory}/store/broadcast/latest`)}`;
    const lines = output.split("\n");
    expect(lines[1]).toBe(`${FAILED} Partial logs and history: ${run}`);
    expect(lines[2]).toStartWith("Repeat: ");
    expect(lines[2]).toContain(` test --store ${directory}/store `);
    expect(lines[2]).toEndWith(` --bin ${bin} --seed 1`);
    expect(readFileSync(`${run}/history.edn`, "utf8")).toContain(":f :kill, :value :one}\n");
    expect(readFileSync(`${run}/history.txt`, "utf8")).toContain(":kill\t:one\n");
  });

  test("runs --command in the current directory, with the node arguments appended", async () => {
    const node = relative(process.cwd(), executable());
    const line = `test -f package.json && './${node}' --log error`;
    const load = ["--node-count", "1", "--rate", "20", "--time-limit", "1", "--recovery", "0"];
    const strategy = ["--", "--strategy", "local"];
    const { exitCode } = await start(["--command", line, ...load, ...strategy]).ended;
    expect(exitCode).toBe(0);
  });

  test("follows a scenario on schedule, and inlines the steps in the repeat command", async () => {
    writeNode("");
    const steps =
      '100ms cut n1 from rest; 0.2s heal; 200ms kill n3; 0.3s broadcast "it\'s" at n2; ' +
      "500ms restart n3; 700ms pause n2; 800ms resume n2; 800ms kill n3";
    writeFileSync(`${directory}/steps.txt`, steps.replaceAll("; ", "\n"));
    // Use rate 0, because generated operations would block while waiting for n3 to restart.
    const load = ["--bin", bin, "--node-count", "4", "--rate", "0", "--time-limit", "1"];
    const args = [
      ...load,
      "--recovery",
      "1",
      "--seed",
      "1",
      "--scenario",
      `${directory}/steps.txt`,
    ];
    const { exitCode } = await start(args).ended;
    const entries = readHistory(readFileSync(`${directory}/store/latest/history.edn`));
    const faults = entries
      .filter(({ process }) => process === "nemesis")
      .map(({ timeNs, f, value }) => ({ timeMs: timeNs / 1e6, text: `${f} ${writeEdn(value)}` }));
    // Check n3's restarts separately from the order of the other events. On a busy machine, a
    // restart may complete only after later steps have run.
    const started = 'start {"n3" :started}';
    expect(faults.filter(({ text }) => text === started)).toHaveLength(2);
    expect(faults.map(({ text }) => text).filter((text) => text !== started)).toEqual([
      'start-cut "cut n1 from rest"',
      'start-cut [:isolated {"n0" #{"n1"}, "n1" #{"n0" "n2" "n3"}, "n2" #{"n1"}, "n3" #{"n1"}}]',
      "stop-cut nil",
      "stop-cut :network-healed",
      'kill ["n3"]',
      'kill {"n3" :killed}',
      'start ["n3"]',
      'pause ["n2"]',
      'pause {"n2" :paused}',
      'resume ["n2"]',
      'resume {"n2" :resumed}',
      'kill ["n3"]',
      'kill {"n3" :killed}',
      'start ["n3"]',
    ]);
    const times = [100, 100, 200, 200, 200, 200, 500, 500, 700];
    for (const [index, timeMs] of times.entries()) {
      expect(faults[index]?.timeMs).toBeGreaterThanOrEqual(timeMs);
    }
    expect(exitCode).toBe(0);
    const inlined = steps.replace("0.2s", "200ms").replace("0.3s", "300ms");
    const { repeat } = JSON.parse(readFileSync(`${directory}/store/latest/run.json`, "utf8"));
    expect(repeat).toContain(
      ` --scenario '${inlined.replace("'", "'\\''")}' --bin ${directory}/node --seed 1`,
    );
    const html = readFileSync(`${directory}/store/latest/report.html`, "utf8");
    const record = /id="record"[^>]*>([^<]+)</u.exec(html)?.[1] ?? "";
    const decoded = Bun.gunzipSync(Buffer.from(record, "base64"));
    expect(
      new TextDecoder().decode(decoded).includes("100ms cut n1 from rest; 200ms heal;"),
    ).toBeTrue();
  });
});

describe("no node outlives the harness", () => {
  let bin: string;
  let pids: number[];

  beforeEach(() => {
    bin = `${directory}/unresponsive`;
    writeFileSync(bin, "#!/bin/sh\nsleep 60 &\necho $! >&2\necho $$ >&2\nwait\n");
    chmodSync(bin, 0o755);
    pids = [];
  });

  afterAll(() => {
    for (const pid of pids) if (isAlive(pid)) process.kill(pid, "SIGKILL");
  });

  /** Starts a test, and waits until its five nodes have each started a child process. */
  async function startUnresponsive(script?: string): Promise<Run> {
    const run = start(["--bin", bin], script);
    await until(() => {
      pids = readPids();
      return pids.length === 10;
    });
    expect(pids.every(isAlive)).toBe(true);
    return run;
  }

  test.each([
    ["SIGINT", 130],
    ["SIGTERM", 143],
    ["SIGHUP", 129],
  ] as const)("when the harness receives %s", async (signal, code) => {
    const run = await startUnresponsive();
    run.process.kill(signal);
    const { exitCode, output } = await run.ended;
    expect(exitCode).toBe(code);
    // After Ctrl+C, a shell aborts a loop only if the program died of SIGINT. The harness must
    // therefore die of that signal, and not merely exit with code 130.
    expect(run.process.signalCode).toBe(signal === "SIGINT" ? signal : null);
    expect(output).toContain("\nThe test was interrupted, so there is no verdict.");
    expect(readdirSync(`${directory}/store/latest`)).toContain("report.html");
    await until(() => !pids.some(isAlive));
  });

  test.skipIf(process.platform !== "linux")(
    "when the harness ignores SIGHUP under nohup and is then terminated",
    async () => {
      const child = Bun.spawn(
        ["nohup", executable(), "test", "--bin", bin, "--store", `${directory}/store`],
        {
          stdin: "ignore",
          stdout: "pipe",
          stderr: "ignore",
        },
      );
      await until(() => readPids().length === 10);
      pids = readPids();
      child.kill("SIGHUP");
      await Bun.sleep(200);
      expect([child.exitCode, child.signalCode]).toEqual([null, null]);
      child.kill("SIGTERM");
      expect(await child.exited).toBe(143);
      await until(() => !pids.some(isAlive));
    },
  );

  test("when the harness is killed with SIGKILL before it reaches a verdict", async () => {
    const run = await startUnresponsive();
    // Give the harness time to register the last node with its watchdog. The watchdog is a separate
    // process that kills the registered nodes when the harness dies.
    await Bun.sleep(200);
    const { summary, path } = await checkFile(`${directory}/store`);
    expect(summary.text).toBe("The test is still running, so there is no verdict yet.");
    expect(path).toStartWith(realpathSync(`${directory}/store/latest`));
    run.process.kill("SIGKILL");
    await run.ended;
    await until(() => !pids.some(isAlive));
    const { run: stored, summary: ended } = await checkFile(`${directory}/store`);
    expect(ended.text).toContain("was killed");
    expect(stored.end).toBe("running");
    expect(stored.test).toMatchObject({
      args: expect.arrayContaining(["--bin", bin]),
      folder: process.cwd(),
    });
  });

  test("when the harness crashes", async () => {
    const run = await startUnresponsive(
      `process.on("SIGUSR2", () => { throw new Error("injected bug"); });\n${SCRIPT}`,
    );
    run.process.kill("SIGUSR2");
    const { exitCode, output, errors } = await run.ended;
    expect(exitCode).toBe(3);
    expect(errors).toStartWith("eddy test: Error: injected bug\n");
    expect(output).toContain(`\n${FAILED} Partial logs and history: `);
    expect(output).toContain("\nRepeat: ");
    expect(readdirSync(`${directory}/store/latest`)).toContain("history.edn");
    await until(() => !pids.some(isAlive));
  });
});

/** Reads the PIDs that the nodes of the latest run wrote to their logs. */
function readPids(): number[] {
  try {
    const logs = `${directory}/store/latest/node-logs`;
    const texts = readdirSync(logs).map((log) => readFileSync(`${logs}/${log}`, "utf8"));
    return texts.flatMap((text) => text.split("\n").filter(Boolean).map(Number));
  } catch {
    return [];
  }
}
