import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { shellQuote } from "../../src/harness/history/text.ts";
import { emptyDirectory } from "../support/directory.ts";
import { executable } from "../support/executable.ts";
import { runCommand, runEddy } from "../support/process.ts";
import { canTrace } from "../support/tracing.ts";
import { isAlive, until } from "../support/waiting.ts";

const directory = emptyDirectory();

const COUNTER = join(import.meta.dir, "fuzz/counter.ts");

async function fuzzCounter(bug: string, runCount: number, ...options: readonly string[]) {
  const args = ["--challenge", "4", "--bin", COUNTER, "--seed", "1", "--test-count", `${runCount}`];
  const { exitCode, stdout, stderr } = await runEddy(
    "",
    ["fuzz", ...args, ...options, "--jobs", "1", "--json", "--", bug],
    { cwd: directory },
  );
  return { exitCode, text: stderr, ...JSON.parse(stdout) };
}

test("finds a lost update, shrinks the run, and stores only the shrunk run", async () => {
  const { exitCode, text, finding } = await fuzzCounter("lost-update", 30);
  expect(exitCode).toBe(1);
  expect(text).toMatch(/^Invalid: lost update \(run \d+, shrunk from \d+ operations to 2/mu);
  expect(finding).toMatchObject({ status: "confirmed", "operation-count": 2 });
  const runs = readdirSync(join(directory, "store/g-counter")).filter((name) => name !== "latest");
  expect(runs).toHaveLength(1);
  expect(existsSync(join(directory, finding.store, "report.html"))).toBe(true);
  expect(Bun.spawnSync(["sh", "-c", finding.reproduce], { cwd: directory }).exitCode).toBe(1);
});

test("saves a finding, and replays it before each later search", async () => {
  const { finding } = await fuzzCounter("lost-update", 30);
  const { saved } = finding;
  expect(saved).toMatch(/^eddy-regressions\/4\/lost-update-[\da-f]{6}\.txt$/u);
  expect(finding.reproduce).toEndWith(
    ` test --replay ${saved} --jobs 1 --bin ${shellQuote(COUNTER)} -- lost-update`,
  );
  const text = readFileSync(join(directory, saved), "utf8");
  expect(readFileSync(join(directory, finding.store, "finding.txt"), "utf8")).toBe(text);

  expect(await fuzzCounter("lost-update", 1)).toMatchObject({
    exitCode: 1,
    text: expect.not.stringContaining("Shrink:"),
    fuzz: { "run-count": 0 },
    finding: { title: "lost update", saved },
    replays: [{ file: saved, "valid?": false }],
  });
  expect(readdirSync(join(directory, "eddy-regressions/4"))).toHaveLength(1);
  expect(await fuzzCounter("none", 2)).toMatchObject({
    exitCode: 0,
    fuzz: { "run-count": 2 },
    replays: [{ file: saved, "valid?": true }],
  });
  expect((await fuzzCounter("none", 1, "--no-save")).replays).toEqual([]);
});

test.each([
  ["with --no-save", ["--no-save"]],
  ["if saving fails", []],
])("%s, the Reproduce command names the stored run's copy", async (_, options) => {
  await Bun.write(join(directory, "eddy-regressions"), "not a directory");
  const { exitCode, finding } = await fuzzCounter("lost-update", 30, ...options);
  expect([exitCode, finding.saved]).toEqual([1, null]);
  expect(finding.reproduce).toContain(` --replay ${finding.store}/finding.txt `);
});

test("reports slow convergence only if the whole search finds no worse failure", async () => {
  const { exitCode, finding, fuzz } = await fuzzCounter("slow", 4);
  expect(exitCode).toBe(2);
  expect(finding.status).toBe("slow");
  expect(fuzz["run-count"]).toBe(4);
});

test("if no run fails, lists the settings that the search varied and stores nothing", async () => {
  const { exitCode, text, finding, fuzz } = await fuzzCounter("none", 8);
  expect(exitCode).toBe(0);
  expect(finding).toBeNull();
  expect(text).toContain("Valid: no finding after 8 runs");
  expect(fuzz.varied).toMatchObject({
    faults: ["partition"],
    "clients-per-node": [1, expect.any(Number)],
  });
  expect(readdirSync(directory)).toEqual([]);
});

test("if a program cannot run in virtual time, falls back to real time and gives the reason", async () => {
  // This shell script mentions StdioHost, so eddy mistakes it for a program built on eddy's
  // library. eddy then tries to import the script, which fails.
  const script = join(directory, "node.js");
  await Bun.write(script, `#!/bin/sh\n# StdioHost\nexec '${executable()}'\n`);
  Bun.spawnSync(["chmod", "+x", script]);
  const args = ["--challenge", "1", "--bin", script, "--time-limit", "0", "--test-count", "1"];
  const { exitCode, output, errors } = await runCommand("fuzz", ...args);
  expect(errors).toMatch(/^Running in real time, because virtual time is unavailable: .*\n$/u);
  expect(output).toContain("(real time)");
  expect(exitCode).toBe(0);
});

test.if(canTrace)(
  "with --virtual, exits with 3 if a node does something that virtual time does not support",
  async () => {
    const args = ["--challenge", "1", "--virtual", "--command", "kill -STOP $$;"];
    const { exitCode, errors } = await runCommand("fuzz", ...args);
    expect(errors).toMatch(/^eddy fuzz: Node n0 was stopped by a signal .*\n$/u);
    expect(exitCode).toBe(3);
  },
);

test("Ctrl+C prints the result so far, and leaves no process or temporary file", async () => {
  const temporary = join(directory, "tmp");
  const pidFile = join(directory, "pids");
  mkdirSync(temporary);
  const node = `echo $$ >> '${pidFile}'; exec sleep 600;`;
  const child = Bun.spawn([executable(), "fuzz", "--real-time", "--command", node], {
    env: { ...process.env, TMPDIR: temporary },
  });
  await until(() => existsSync(pidFile));
  child.kill("SIGINT");
  await child.exited;
  expect(child.signalCode).toBe("SIGINT");
  expect(await child.stdout.text()).toContain("Interrupted: no run finished.");
  expect(readdirSync(temporary)).toEqual([]);
  const pids = readFileSync(pidFile, "utf8").split("\n").filter(Boolean).map(Number);
  expect(pids.filter(isAlive)).toEqual([]);
});

test("exits with 3 if a node crashes, and reports the crash even if the run cannot be stored", async () => {
  const file = join(directory, "file");
  await Bun.write(file, "");
  const args = ["--challenge", "1", "--command", "exit 7;", "--real-time", "--test-count", "1"];
  const { exitCode, output } = await runCommand(
    "fuzz",
    ...args,
    "--json",
    "--store",
    file,
    "--no-save",
  );
  expect(exitCode).toBe(3);
  expect(JSON.parse(output)).toMatchObject({ finding: { kind: "crash", store: null } });
});

test.each([
  [["--time", "0"], "--time must be"],
  [["--jobs", "0"], "--jobs must be"],
  [["--virtual", "--real-time"], "use only one"],
  [["--bin", "./missing"], "--bin"],
])("rejects %j", async (args, message) => {
  const { exitCode, errors } = await runCommand("fuzz", ...args);
  expect(errors).toContain(message);
  expect(exitCode).toBe(64);
});
