import { expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory } from "../../support/directory.ts";
import { executable } from "../../support/executable.ts";
import { runEddy } from "../../support/process.ts";
import { until } from "../../support/waiting.ts";

const directory = emptyDirectory();

/** Saves a finding in which n0 broadcasts a value after these steps. */
function save(name: string, kind: string, ...steps: readonly string[]): void {
  const header = ["eddy finding 1", "failure: old bug", `kind: ${kind}`, "found with:", "runs: 1"];
  const run = "-w broadcast --node-count 2 --rate 0 --time-limit 1 --seed 1";
  const lines = [...header, run, ...steps, "0s broadcast 0 at n0", "end"];
  writeFileSync(join(directory, name), lines.join("\n"));
}

function replay(args: string) {
  return runEddy("", ["test", "--replay", ...args.split(" ")], { cwd: directory });
}

test("replays every finding in a directory, and stores and explains those that fail", async () => {
  save("a.txt", "crash early-exit", "--virtual", "0s cut n0 from n1");
  save("b.txt", "crash early-exit", "--virtual");
  const { exitCode, stdout } = await replay(". --json -- --strategy relay");
  const { run, replays, ...json } = JSON.parse(stdout);
  expect([exitCode, run["exit-code"], json]).toEqual([1, 1, { "valid?": false }]);
  expect(replays).toMatchObject([
    { file: "a.txt", "valid?": false, finding: { title: "lost value", store: run.store } },
    { file: "b.txt", "valid?": true, finding: null },
  ]);
  expect(replays[0].finding.explanation).toContain("n0 sent value 0 to n1");
  expect(replays[0].finding.explanation).toEndWith("records a different failure: old bug.");

  const stored = await Bun.file(join(directory, run.store, "run.json")).text();
  expect(stored).toContain("n0 sent value 0 to n1");

  const fixed = await replay(`${run.store} -- --strategy retry`);
  expect(fixed.exitCode).toBe(0);
  expect(fixed.stdout).toEndWith("Valid: 1 of 1 replay passed.\nEverything looks good!\n");
});

test("reads the extension of a file in any letter case", async () => {
  save("a.TXT", "safety phantom");
  const { stdout } = await replay(". --virtual");
  expect(stdout).toStartWith("Replayed a.TXT: passed");
});

test("skips the ._NAME.txt files in which macOS keeps attributes", async () => {
  save("a.txt", "safety phantom");
  writeFileSync(join(directory, "._a.txt"), "\0\u0005\u0016\u0007");
  const { exitCode, stdout } = await replay(". --virtual");
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining("1 of 1 replay passed")]);
});

test("with --virtual, replays a real-time finding in virtual time and says so", async () => {
  save("a.txt", "crash early-exit");
  const { stdout } = await replay("a.txt --virtual --test-count 2");
  expect(stdout).toStartWith("Replayed a.txt: passed (2 runs in virtual time; saved in real time)");
});

test.each([
  [29, false],
  [30, true],
])("for a finding that needs %d runs, that a pass is weak evidence is %p", async (runs, isWeak) => {
  save("a.txt", "crash early-exit", "--virtual");
  const path = join(directory, "a.txt");
  writeFileSync(path, readFileSync(path, "utf8").replace("runs: 1", `runs: ${runs}`));
  const { exitCode, stdout } = await replay("a.txt --test-count 1");
  expect([exitCode, stdout.includes("weak evidence")]).toEqual([0, isWeak]);
});

test("a signal ends a replay, which then has no verdict", async () => {
  save("a.txt", "crash early-exit");
  const args = ["--replay", "a.txt", "--json", "--command", "touch started; exec sleep 600;"];
  const child = Bun.spawn([executable(), "test", ...args], { cwd: directory, stderr: "ignore" });
  await until(() => existsSync(join(directory, "started")));
  child.kill("SIGTERM");
  expect(await child.exited).toBe(143);
  expect(await child.stdout.json()).toMatchObject({ "valid?": null, run: { end: "aborted" } });
});

test.each([
  [".", "has no saved findings"],
  ["missing.txt", "missing.txt does not exist"],
  [". --latency 5", "--latency cannot be used with --replay"],
])("rejects --replay %s", async (args, message) => {
  const { exitCode, stderr } = await replay(args);
  expect(stderr).toContain(message);
  expect(exitCode).toBe(64);
});
