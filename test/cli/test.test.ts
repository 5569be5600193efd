import { resultsOf } from "../../src/tester/store/results.ts";
import { afterAll, beforeEach, describe, expect, test } from "bun:test";
import {
  chmodSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  writeFileSync,
} from "node:fs";
import { relative } from "node:path";
import { checkFile } from "../../src/tester/store/check.ts";
import { summaryText } from "../../src/cli/text.ts";
import { exitCodeFor } from "../../src/cli/exit.ts";
import { prettyEdn, writeEdn } from "../../src/tester/history/edn.ts";
import { readHistory } from "../tester/verdict/histories.ts";
import { executable } from "../support/executable.ts";
import { SCRIPT, startIn, type Run } from "../support/test-command.ts";
import { isAlive, until } from "../support/waiting.ts";
import { emptyFolder } from "../support/folder.ts";
import { FAILED, INVALID, IS_FOLDER, VALID } from "../support/said.ts";

const folder = emptyFolder();

function start(args: readonly string[], script?: string): Run {
  return startIn(folder, args, script);
}

const VIRTUAL = ["--virtual", "--seed", "7", "--time-limit", "2", "--rate", "20"];

describe("--durable", () => {
  const kills = ["--nemesis", "kill", "--kill-groups", "all", "--nemesis-interval", "1"];
  const load = ["--seed", "3", "--rate", "50", "--concurrency", "20n", "--recovery", "4"];
  const args = ["--durable", "--time-limit", "5", ...load, ...kills];

  test("gives eddy's own nodes disks in virtual time, and nothing is lost", async () => {
    const { exitCode, output, errors } = await start(["--virtual", ...args]).ended;
    expect([exitCode, errors]).toEqual([0, ""]);
    expect(output).toContain(VALID);
    expect(readFileSync(`${folder}/store/latest/results.edn`, "utf8")).toContain(":durable? true");
  });

  test("gives other programs a new folder to run in, so that no test finds files of another", async () => {
    const bin = `${folder}/keeper`;
    writeFileSync(bin, `#!/bin/sh\n: > "kept by $$"\nexec '${executable()}'\n`);
    chmodSync(bin, 0o755);
    for (const count of [1, 2]) {
      const short = ["--time-limit", "1", "--recovery", "1", "--node-count", `${count}`];
      await start(["--durable", "--bin", bin, ...short]).ended;
      expect(readdirSync(`${folder}/store/latest/node-data`)).toHaveLength(count);
    }
  });

  test("is what --data-dir is called in virtual time", async () => {
    const given = ["--", "--data-dir", folder, "--run-id", "1"];
    const { exitCode, errors } = await start(["--virtual", ...given]).ended;
    expect(exitCode).toBe(64);
    expect(errors).toContain("with --virtual, use --durable to give nodes disks");
  });
});

test("a workload that eddy's own node does not serve is refused, with an example that passes", async () => {
  const { exitCode, output, errors } = await start(["--challenge", "5b"]).ended;
  expect([exitCode, output]).toEqual([64, ""]);
  expect(errors).toContain("eddy's own node does not serve kafka: name a node with --bin");
  expect(errors).toContain("test -w kafka --virtual --bin src/examples/log.ts");
});

describe("a test in virtual time", () => {
  test("prints the seed first, then what the results mean, and leaves the rest in the store", async () => {
    const { exitCode, output, errors } = await start([...VIRTUAL, "--", "--strategy", "relay"])
      .ended;
    expect(errors).toBe("");
    expect(exitCode).toBe(0);
    expect(output.split("\n")).toEqual([
      "Seed 7",
      expect.stringContaining(VALID),
      "",
      expect.stringMatching(/^ {2}operations {2}\d+, all ok$/),
      expect.stringMatching(/^ {2}rate {8}\d+\.\d operations a second \(asked for: 20\)$/),
      expect.stringMatching(
        /^ {2}messages {4}\d\.\d\d an operation between servers, 6 a broadcast; without batches$/,
      ),
      "              4 or more",
      "  latency     median 0 ms, 95 % 0 ms, 99 % 0 ms, longest 0 ms until every read",
      "              shows a value",
      "",
      `Results: ${folder}/store/broadcast/${readlinkSync(`${folder}/store/broadcast/latest`)}`,
      expect.stringMatching(
        /^\{:valid\? true, :ok-count \d+, .*:lost-count 0, :msgs-per-op \S+, .*:ok-fraction 1\.0, .*\}$/,
      ),
      "",
    ]);
    const latest = `${folder}/store/latest`;
    expect(readdirSync(latest).toSorted()).toEqual([
      "history.edn",
      "history.txt",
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

  test("prints the results before that with --edn", async () => {
    const { output } = await start([...VIRTUAL, "--edn"]).ended;
    const results = readFileSync(`${folder}/store/latest/results.edn`, "utf8");
    expect(output).toStartWith(`Seed 7\n${results}\n${VALID}`);
  });

  test("says what its faults did, and eddy check says the same", async () => {
    const args = ["--virtual", "--seed", "13", "--challenge", "3c", "--", "--strategy", "flood"];
    const { exitCode, output } = await start(args).ended;
    expect(exitCode).toBe(0);
    const said = "  faults      1 × partition for 10.4 s (n0, n1, n2, n3, n4); 116 messages\n";
    expect(output).toContain(said);
    const checked = await checkFile(`${folder}/store/latest`);
    expect(summaryText(checked.summary)).toContain(said);
    expect(`${prettyEdn(resultsOf(checked.verdict))}\n`).toBe(
      readFileSync(`${folder}/store/latest/results.edn`, "utf8"),
    );
  });

  test("is the same again with the same seed, byte for byte", async () => {
    const args = [...VIRTUAL, "--nemesis", "partition,kill,loss", "--nemesis-interval", "1"];
    await start(args).ended;
    await start(args).ended;
    const [first = "", second = ""] = readdirSync(`${folder}/store/broadcast`);
    expect(first).not.toBe(second);
    const files = ["history.edn", "history.txt", "results.edn", "journal.jsonl", "run.json"];
    for (const file of files) {
      const read = (run: string) =>
        readFileSync(`${folder}/store/broadcast/${run}/${file}`, "utf8");
      expect(read(first)).toBe(read(second));
    }
  });

  test("that fails tells the command that repeats it, and its verdict last", async () => {
    const args = ["--virtual", "--time-limit", "5", "--rate=20", "--test-count", "3"];
    const { exitCode, output } = await start([...args, "--", "--strategy", "local"]).ended;
    expect(exitCode).toBe(1);
    const seed = /^Seed (\d+)\n/.exec(output)?.[1];
    expect(output).toContain(`\n${INVALID}\n  - `);
    expect(output).toContain(
      `eddy test --virtual --time-limit 5 --rate=20 --store ${folder}/store --seed ${seed} -- --strategy local\n{:valid? false, `,
    );
  });

  test("goes on with the next seed as often as asked", async () => {
    const { exitCode, output } = await start([...VIRTUAL, "--test-count", "3"]).ended;
    expect(exitCode).toBe(0);
    expect(output.match(/^Seed \d+$/gm)).toEqual(["Seed 7", "Seed 8", "Seed 9"]);
    expect(output.match(/^Valid: /gm)).toHaveLength(3);
  });

  test("judges a challenge's limits as well", async () => {
    const args = ["--virtual", "--seed", "1", "--challenge", "3d", "--time-limit", "1"];
    const { exitCode, output } = await start([...args, "--", "--strategy", "relay"]).ended;
    expect(exitCode).toBe(1);
    expect(output).toMatch(/ {2}- \d+ ms longest latency, the limit is 600\n/);
    expect(readFileSync(`${folder}/store/latest/results.edn`, "utf8")).toMatch(
      / :challenge \{:valid\? false,\n {13}:name "3d",[^]*:valid\? false\}\n$/,
    );
    const check = await checkFile(`${folder}/store/latest`);
    expect(exitCodeFor(check.summary.validity)).toBe(1);
    expect(`${prettyEdn(resultsOf(check.verdict))}\n`).toBe(
      readFileSync(`${folder}/store/latest/results.edn`, "utf8"),
    );
  });
});

describe("wrong usage", () => {
  test.each([
    ["--bin", "/nowhere", "--bin: /nowhere does not exist"],
    ["--bin", "/", `--bin: / ${IS_FOLDER}`],
    ["--", "--nope", "the node's arguments: there is no option --nope"],
    [
      "--bin",
      "/nowhere node.py",
      "--bin: /nowhere node.py does not exist\nIf it is a program with arguments: --command '/nowhere node.py'\n",
    ],
  ])("%s %s is refused with what it must be", async (option, value, text) => {
    const { exitCode, output, errors } = await start([option, value]).ended;
    expect(exitCode).toBe(64);
    expect(output).toBe("");
    expect(errors).toStartWith(`eddy test: ${text}`);
    expect(errors).toEndWith("\nTry: eddy test --help\n");
  });
});

describe("a test of processes", () => {
  let bin: string;

  /** A node that does this at its start, and then what eddy does. */
  function writeNode(script: string): void {
    bin = `${folder}/node`;
    writeFileSync(bin, `#!/bin/sh\n${script}\nexec '${executable()}'\n`);
    chmodSync(bin, 0o755);
  }

  test("that cannot start a node again keeps its history, and says how to repeat it", async () => {
    writeNode('rm "$0"');
    const kills = ["--nemesis", "kill", "--kill-groups", "one", "--nemesis-interval", "0.5"];
    const args = ["--bin", bin, "--node-count", "1", "--seed", "1", ...kills];
    const { exitCode, output, errors } = await start(args).ended;
    expect(exitCode).toBe(3);
    expect(errors).toBe(`eddy test: ${bin} does not exist\n`);
    const run = `${folder}/store/broadcast/${readlinkSync(`${folder}/store/broadcast/latest`)}`;
    const lines = output.split("\n");
    expect(lines[1]).toBe(`${FAILED} Logs and history so far: ${run}`);
    expect(lines[2]).toStartWith("Repeat: ");
    expect(lines[2]).toEndWith(`--store ${folder}/store --seed 1`);
    expect(readFileSync(`${run}/history.edn`, "utf8")).toContain(":f :kill, :value :one}\n");
    expect(readFileSync(`${run}/history.txt`, "utf8")).toContain(":kill\t:one\n");
  });

  test("runs a line of the shell in the present folder, with the arguments behind it", async () => {
    const node = relative(process.cwd(), executable());
    const line = `test -f package.json && './${node}' --log error`;
    const load = ["--node-count", "1", "--rate", "20", "--time-limit", "1", "--recovery", "0"];
    const strategy = ["--", "--strategy", "local"];
    const { exitCode } = await start(["--command", line, ...load, ...strategy]).ended;
    expect(exitCode).toBe(0);
  });

  test("has the faults of a scenario at their times, and is repeated with its words", async () => {
    writeNode("");
    const steps =
      '100ms cut n1 from rest; 0.2s heal; 200ms kill n3; 0.3s broadcast "it\'s" at n2; ' +
      "500ms restart n3; 700ms pause n2; 800ms resume n2; 800ms kill n3";
    writeFileSync(`${folder}/steps.txt`, steps.replaceAll("; ", "\n"));
    // Other operations would wait for the answers of n3.
    const load = ["--bin", bin, "--node-count", "4", "--rate", "0", "--time-limit", "1"];
    const args = [...load, "--recovery", "1", "--seed", "1", "--scenario", `${folder}/steps.txt`];
    const { exitCode } = await start(args).ended;
    const entries = readHistory(readFileSync(`${folder}/store/latest/history.edn`));
    const noted = entries
      .filter(({ process }) => process === "nemesis")
      .map(({ timeNs, f, value }) => ({ timeMs: timeNs / 1e6, text: `${f} ${writeEdn(value)}` }));
    // On a busy machine n3 is up again only after further steps.
    const started = 'start {"n3" :started}';
    expect(noted.filter(({ text }) => text === started)).toHaveLength(2);
    expect(noted.map(({ text }) => text).filter((text) => text !== started)).toEqual([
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
    for (const [place, timeMs] of times.entries()) {
      expect(noted[place]?.timeMs).toBeGreaterThanOrEqual(timeMs);
    }
    expect(exitCode).toBe(0);
    const words = steps.replace("0.2s", "200ms").replace("0.3s", "300ms");
    const { repeat } = JSON.parse(readFileSync(`${folder}/store/latest/run.json`, "utf8"));
    expect(repeat).toContain(` --scenario '${words.replace("'", "'\\''")}' --seed 1`);
    const page = readFileSync(`${folder}/store/latest/report.html`, "utf8");
    const record = /id="record"[^>]*>([^<]+)</u.exec(page)?.[1] ?? "";
    const shown = Bun.gunzipSync(Buffer.from(record, "base64"));
    expect(
      new TextDecoder().decode(shown).includes("100ms cut n1 from rest; 200ms heal;"),
    ).toBeTrue();
  });
});

describe("no node outlives the tester", () => {
  let bin: string;
  let pids: number[];

  beforeEach(() => {
    bin = `${folder}/deaf`;
    writeFileSync(bin, "#!/bin/sh\nsleep 60 &\necho $! >&2\necho $$ >&2\nwait\n");
    chmodSync(bin, 0o755);
    pids = [];
  });

  afterAll(() => {
    for (const pid of pids) if (isAlive(pid)) process.kill(pid, "SIGKILL");
  });

  /** Starts a test and waits for its nodes: five, with a child each. */
  async function startDeaf(script?: string): Promise<Run> {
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
  ] as const)("that is ended by %s", async (signal, code) => {
    const run = await startDeaf();
    run.process.kill(signal);
    const { exitCode, output } = await run.ended;
    expect(exitCode).toBe(code);
    // After Ctrl+C a shell ends its loop only if the program died of the signal.
    expect(run.process.signalCode).toBe(signal === "SIGINT" ? signal : null);
    expect(output).toContain("\nThe test was interrupted, so there is no verdict.");
    expect(readdirSync(`${folder}/store/latest`)).toContain("report.html");
    await until(() => !pids.some(isAlive));
  });

  test.skipIf(process.platform !== "linux")("that goes on after SIGHUP under nohup", async () => {
    const child = Bun.spawn(
      ["nohup", executable(), "test", "--bin", bin, "--store", `${folder}/store`],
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
  });

  test("that is ended by SIGKILL, and has no verdict", async () => {
    const run = await startDeaf();
    // The tester must have come to note the last node that it started.
    await Bun.sleep(200);
    const { summary, path } = await checkFile(`${folder}/store`);
    expect(summary.text).toBe("The test still runs, so there is no verdict yet.");
    expect(path).toStartWith(realpathSync(`${folder}/store/latest`));
    run.process.kill("SIGKILL");
    await run.ended;
    await until(() => !pids.some(isAlive));
    const { run: stored, summary: ended } = await checkFile(`${folder}/store`);
    expect(ended.text).toContain("was ended by force");
    expect(stored.end).toBe("running");
    expect(stored.test).toMatchObject({
      args: expect.arrayContaining(["--bin", bin]),
      folder: process.cwd(),
    });
  });

  test("that fails itself", async () => {
    const run = await startDeaf(
      `process.on("SIGUSR2", () => { throw new Error("a mistake of ours"); });\n${SCRIPT}`,
    );
    run.process.kill("SIGUSR2");
    const { exitCode, output, errors } = await run.ended;
    expect(exitCode).toBe(3);
    expect(errors).toStartWith("eddy test: Error: a mistake of ours\n");
    expect(output).toContain(`\n${FAILED} Logs and history so far: `);
    expect(output).toContain("\nRepeat: ");
    expect(readdirSync(`${folder}/store/latest`)).toContain("history.edn");
    await until(() => !pids.some(isAlive));
  });
});

/** What the nodes of the latest run wrote into their logs. */
function readPids(): number[] {
  try {
    const logs = `${folder}/store/latest/node-logs`;
    const texts = readdirSync(logs).map((log) => readFileSync(`${logs}/${log}`, "utf8"));
    return texts.flatMap((text) => text.split("\n").filter(Boolean).map(Number));
  } catch {
    return [];
  }
}
