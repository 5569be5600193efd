import { expect, test } from "bun:test";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { serve } from "../../harness/custom/runs.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { runEddy } from "../../support/process.ts";
import { inProcessPool } from "../../support/runs.ts";
import { printed, search } from "../../support/search.ts";

const directory = emptyDirectory();

async function fuzz(line: string, ...args: readonly string[]) {
  const fuzzArgs = ["fuzz", "--json", "--seed", "1", ...line.split(" "), ...args];
  const { exitCode, stdout, stderr } = await runEddy("", fuzzArgs, { cwd: directory });
  return { exitCode, text: stderr.replaceAll("\n", " "), ...JSON.parse(stdout) };
}

test("a search that is too short for the basics says so, and still exits with 0", async () => {
  // With one job, the budget is spent before the second run of a second can end.
  const result = await fuzz("-w echo --nemesis partition --real-time --jobs 1 --time 1");
  expect(result.exitCode).toBe(0);
  expect(result.fuzz).toMatchObject({
    "not-covered": ["run-count", "burst", "long-partition", "node-count", "base-test"],
    "suggested-time": 120,
  });
  expect(result.text).toContain("Valid, but incomplete: no finding after 1 run");
  expect(result.text).toContain(
    "a partition of 5 s, a run with 5 nodes and the test that eddy test would run. Try --time 120.",
  );
});

test("a node that cannot start is reported without a search or a timeline", async () => {
  const { exitCode, text, finding } = await fuzz("--challenge 3c --real-time --command", "exit 7");
  expect(exitCode).toBe(3);
  expect(finding).toMatchObject({ status: "confirmed", "operation-count": 0 });
  expect(text).toContain("No attempt to start the nodes succeeded");
  expect(text).not.toContain("Shrink:");
});

test("the replay of a failure during start-up lists no operations", async () => {
  const line = "-w echo --node-count 1 --nemesis pause --real-time --test-count 1";
  const { finding } = await fuzz(line, "--command", "exit 7");
  const text = Bun.spawnSync(["sh", "-c", finding.reproduce], { cwd: directory }).stdout.toString();
  expect(text).toContain("No attempt to start the nodes succeeded");
  expect(text).not.toContain("Please echo");
});

const ONE_RUN = "--node-count 1 --test-count 1";

test("if nothing succeeded in an incomplete search, a --time follows the reason", async () => {
  const report = await search(
    `-w unique-ids ${ONE_RUN}`,
    inProcessPool(() => serve(["generate"], () => () => ({ type: "error", code: 11 }))),
  );
  const gaps = [{ name: "run-count", text: "20 runs", seconds: 30 }] as const;
  expect(printed({ ...report, gaps })).toContain(
    "Not covered: 20 runs. No operation succeeded in any run. Try --time 30.",
  );
  expect(printed(report)).not.toContain("--time");
  expect(printed({ ...report, gaps, signalExitCode: 130 })).not.toContain("--time");
});

test("a stored run that was not shrunk gets a command to shrink it", async () => {
  const wrong = serve(["echo"], () => () => ({ type: "echo_ok", echo: "wrong" }));
  const pool = inProcessPool(() => wrong);
  const report = { ...(await search(`-w echo ${ONE_RUN}`, pool)), path: "runs/echo/1" };
  const unshrunk = { ...report, conclusion: { ...report.conclusion!, shrunk: undefined } };
  expect(printed(unshrunk)).toMatch(/^Shrink: .* shrink runs\/echo\/1$/mu);
  expect(printed(report)).not.toContain("Shrink:");
  expect(printed({ ...unshrunk, path: undefined })).not.toContain("Shrink:");
  const command = parseFuzzArgs(["--history", "none"])!;
  expect(printed({ ...unshrunk, command })).not.toContain("Shrink:");
});
