import { expect, test } from "bun:test";
import { chmodSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { executable } from "../../support/executable.ts";
import { startIn } from "../../support/test-command.ts";
import { until } from "../../support/waiting.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { STOPPED, VALID } from "../../support/expected-text.ts";

const directory = emptyDirectory();

const VIRTUAL = ["--virtual", "--seed", "7", "--time-limit", "2", "--rate", "20"];

/** Runs a test with --json, asserts that stdout is a single JSON line, and parses it. */
async function runJson(args: readonly string[]) {
  const { exitCode, output, errors } = await startIn(directory, ["--json", ...args]).ended;
  expect(output.split("\n")).toEqual([expect.stringMatching(/^\{.*\}$/), ""]);
  const { run, ...results } = JSON.parse(output);
  expect(run["exit-code"]).toBe(exitCode);
  return { run, results, errors };
}

const KEYS = [
  "end",
  "exit-code",
  "seed",
  "test-count",
  "store",
  "repeat",
  "duration-ms",
  "violations",
  "warnings",
  "error",
];

test("--json prints the results and run details on stdout, and everything else on stderr", async () => {
  const { run, results, errors } = await runJson(VIRTUAL);
  expect(Object.keys(run)).toEqual(KEYS);
  const { store, repeat, "duration-ms": durationMs, ...others } = run;
  expect(others).toEqual({
    end: "complete",
    "exit-code": 0,
    seed: 7,
    "test-count": 1,
    violations: [],
    warnings: [],
    error: null,
  });
  expect(durationMs).toBeGreaterThan(11_000);
  expect(repeat).toEndWith(
    ` test --json --store ${directory}/store --virtual --rate 20 --time-limit 2 --seed 7`,
  );
  expect(results).toEqual(JSON.parse(readFileSync(`${store}/results.json`, "utf8")));
  expect(results["valid?"]).toBe(true);
  expect(errors).toStartWith(`Seed 7\n${VALID}`);
});

test("with --test-count, --json reports the first test that fails", async () => {
  const args = [...VIRTUAL, "--test-count", "3", "--", "--strategy", "local"];
  const { run, results } = await runJson(args);
  expect([run.end, run["exit-code"], run["test-count"], run.seed]).toEqual(["complete", 1, 1, 7]);
  expect([results["valid?"], results["workload"]["lost-count"] > 0]).toEqual([false, true]);
  expect(run.repeat).toEndWith(" --time-limit 2 --seed 7 -- --strategy local");
});

test("with --test-count, --json reports the last test if every test passes", async () => {
  const { run } = await runJson([...VIRTUAL, "--test-count", "2"]);
  expect([run.seed, run["test-count"]]).toEqual([8, 2]);
});

test("--json reports a protocol violation and the run directory", async () => {
  const bin = `${directory}/broken`;
  writeFileSync(bin, "#!/bin/sh\nread -r line; echo hello; sleep 60\n");
  chmodSync(bin, 0o755);
  const { run, results, errors } = await runJson(["--bin", bin, "--node-count", "1"]);
  expect(results).toEqual({ "valid?": null });
  expect([run.end, run["exit-code"], run.error]).toEqual(["violation", 3, null]);
  expect(run.violations).toEqual([
    {
      kind: "bad-line",
      node: "n0",
      "time-ms": expect.any(Number),
      message: expect.stringContaining("is not a valid message: invalid JSON"),
    },
  ]);
  expect(readdirSync(run.store)).toContain("history.edn");
  expect(errors).toContain(`\n${STOPPED}`);
});

test("a run is invalid if no read gets a well-formed reply, and eddy check agrees", async () => {
  const bin = `${directory}/wrong-field.mjs`;
  writeFileSync(
    bin,
    `import { Node } from "eddy";
export function makeNode(host) {
  const node = new Node(host);
  const replyWith = (body) => (request) => node.reply(request, body);
  node.on("topology", replyWith({ type: "topology_ok" }));
  node.on("broadcast", replyWith({ type: "broadcast_ok" }));
  node.on("read", replyWith({ type: "read_ok", values: [] }));
  return node;
}`,
  );
  const { run, results } = await runJson(["--virtual", "--bin", bin, "--rate", "50"]);
  expect([results["valid?"], run.end, run["exit-code"]]).toEqual([false, "unanswered", 1]);
  const check = Bun.spawn([executable(), "check", run.store], { stdout: "pipe" });
  expect(await check.stdout.text()).toMatch(
    /^Invalid: the nodes did not reply correctly .*\n[^]*Node n\d did not reply to read /,
  );
  expect(await check.exited).toBe(1);
});

test("--json reports each kind of warning once", async () => {
  const bin = `${directory}/trailing-text`;
  writeFileSync(bin, `#!/bin/sh\n'${executable()}' | sed -u 's/$/ x/'\n`);
  chmodSync(bin, 0o755);
  const short = ["--node-count", "1", "--time-limit", "1", "--recovery", "0"];
  const { run, results } = await runJson(["--bin", bin, ...short, "-w", "echo", "--rate", "9"]);
  expect(results["valid?"]).toBe(true);
  // A busy machine may add a low-rate warning.
  const warnings = run.warnings.filter(({ kind }: { kind: string }) => kind !== "low-rate");
  expect(warnings).toEqual([
    {
      kind: "rest-of-line",
      count: expect.any(Number),
      node: "n0",
      "time-ms": expect.any(Number),
      message: expect.stringContaining("Ignored text:\n    x\nFull line:"),
    },
  ]);
  expect(warnings[0].count).toBeGreaterThan(1);
});

test("--json reports an interrupted run", async () => {
  const bin = `${directory}/unresponsive`;
  writeFileSync(bin, "#!/bin/sh\necho up >&2; sleep 60\n");
  chmodSync(bin, 0o755);
  const { process, ended } = startIn(directory, ["--bin", bin, "--json"]);
  await until(() => {
    try {
      return readFileSync(`${directory}/store/latest/node-logs/n1.log`, "utf8") !== "";
    } catch {
      return false;
    }
  });
  process.kill("SIGINT");
  const { exitCode, output } = await ended;
  const { run, ...results } = JSON.parse(output);
  expect([exitCode, run.end, run["exit-code"]]).toEqual([130, "aborted", 130]);
  expect(results).toEqual({ "valid?": null });
});

test("--json reports a failure of the harness", async () => {
  writeFileSync(`${directory}/file`, "");
  const args = ["--virtual", "--json", "--store", `${directory}/file`, "--", "--log", "warn"];
  const child = Bun.spawn([executable(), "test", "--seed", "1", ...args], {
    stdout: "pipe",
    stderr: "pipe",
  });
  const { run, ...results } = JSON.parse(await child.stdout.text());
  expect(results).toEqual({ "valid?": null });
  expect(run).toMatchObject({ end: "failed", "exit-code": 3, seed: 1, store: null });
  expect(run.error).toContain(`${directory}/file`);
  expect(await child.exited).toBe(3);
});

test("--json prints nothing on stdout after a usage error", async () => {
  const { exitCode, output } = await startIn(directory, ["--json", "--rate", "fast"]).ended;
  expect([exitCode, output]).toEqual([64, ""]);
});
