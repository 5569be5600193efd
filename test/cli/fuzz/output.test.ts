import { expect, test } from "bun:test";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { serve } from "../../harness/custom/runs.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { runEddy } from "../../support/process.ts";
import { inProcessPool, runTrial } from "../../support/runs.ts";
import { printed, search } from "../../support/search.ts";
import { scriptedSpec } from "../../support/spec.ts";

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

/** Returns the report of a stored finding, and the same report had it not been shrunk. */
async function findWrongEcho(options: string = ONE_RUN) {
  const wrong = serve(["echo"], () => () => ({ type: "echo_ok", echo: "wrong" }));
  const pool = inProcessPool(() => wrong);
  const report = { ...(await search(`-w echo ${options}`, pool)), path: "runs/echo/1" };
  const unshrunk = { ...report, conclusion: { ...report.conclusion!, shrunk: undefined } };
  return { report, unshrunk };
}

test("a stored run that was not shrunk gets a command to shrink it", async () => {
  const { report, unshrunk } = await findWrongEcho();
  expect(printed(unshrunk)).toMatch(/^Shrink: .* shrink runs\/echo\/1$/mu);
  expect(printed(report)).not.toContain("Shrink:");
  expect(printed({ ...unshrunk, path: undefined })).not.toContain("Shrink:");
  const command = parseFuzzArgs(["--history", "none"])!;
  expect(printed({ ...unshrunk, command })).not.toContain("Shrink:");
});

test("the command to shrink a run keeps --no-save, and says that it cannot keep --jobs 1", async () => {
  const { unshrunk } = await findWrongEcho(`${ONE_RUN} --no-save --jobs 1`);
  expect(printed(unshrunk)).toMatch(/ shrink --no-save runs\/echo\/1\n.*has no --jobs/u);
  expect(printed((await findWrongEcho()).unshrunk)).not.toContain("--jobs");
});

test("there is no command for a run in which eddy shrink would find nothing to shrink", async () => {
  const stuck = serve(["add", "read"], () => ({ type, element }) => {
    if (type === "read") return { type: "read_ok", value: [0] };
    return element === 0 ? { type: "add_ok" } : undefined;
  });
  const steps = ["0s cut n0 from n1", "0s broadcast 0 at n0", "1s broadcast 1 at n0"];
  const trial = await runTrial(scriptedSpec("-w g-set --node-count 2", ...steps), stuck);
  expect(failuresIn(trial)).toMatchObject([{ silence: { f: "add", isUnderFaults: true } }]);
  const { unshrunk } = await findWrongEcho();
  const conclusion = { ...unshrunk.conclusion, trial };
  expect(printed({ ...unshrunk, conclusion })).not.toContain("Shrink:");
});
