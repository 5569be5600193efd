import { beforeEach, expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readRunOverview } from "../../../src/harness/store/run-list.ts";
import { QUEUE } from "../../harness/custom/files.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { runEddy } from "../../support/process.ts";

const directory = emptyDirectory();

const NODE_SOURCE = readFileSync(join(import.meta.dir, "local-queue.ts"), "utf8");
const NODE = "--bin local-queue.ts";
const FAILING_TEST = `test -w queue.ts --virtual --node-count 2 --time-limit 2 --seed 1 ${NODE}`;
const FUZZ = `fuzz -w queue.ts --virtual --seed 1 --jobs 1 --json ${NODE}`;

function write(name: string, text: string): void {
  writeFileSync(join(directory, name), text);
}

async function eddy(line: string, cwd = directory) {
  const { exitCode, stdout, stderr } = await runEddy("", line.split(" "), { cwd });
  return { exitCode, stdout, stderr };
}

beforeEach(() => {
  // The command lines are split at spaces, so they cannot hold the node's path in the clone.
  write("local-queue.ts", NODE_SOURCE);
  write("queue.ts", `${QUEUE}console.error("LOADED");`);
  write("stack.ts", QUEUE.replace('"queue"', '"stack"'));
});

test("a stored run needs -w again, with a file of the same workload", async () => {
  const { exitCode, stdout } = await eddy(FAILING_TEST);
  expect(exitCode).toBe(1);
  expect(stdout).toMatch(/^Shrink: .* shrink -w queue\.ts$/mu);
  expect(stdout).toMatch(/^Repeat: .* -w queue\.ts /mu);
  const overview = readRunOverview(join(directory, "store/latest"));
  expect(overview).toMatchObject({ workload: "queue", status: false });
  for (const command of ["check", "report", "shrink"]) {
    const { stderr } = await eddy(`${command} store`);
    expect(stderr).toContain("Pass the workload's file with -w");
    expect(stderr).not.toContain("LOADED");
    const other = await eddy(`${command} -w stack.ts store`);
    expect(other.stderr).toContain("its workload is queue, but -w specifies stack");
  }
  expect((await eddy("check -w queue.ts store")).exitCode).toBe(1);
  expect((await eddy("report -w queue.ts store")).exitCode).toBe(0);
});

test("shrink never loads the recorded file, and finds -w from another directory", async () => {
  await eddy(FAILING_TEST);
  write("queue.ts", 'throw new Error("the recorded file was loaded");');
  mkdirSync(join(directory, "other"));
  write("other/copy.ts", QUEUE);
  const { exitCode, stdout } = await eddy("shrink -w copy.ts ../store", join(directory, "other"));
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/^Reproduce: .* -w \S*other\/copy\.ts /mu);
});

test("a saved finding has only the workload's name, and is replayed with -w", async () => {
  const { finding } = JSON.parse((await eddy(`${FUZZ} --node-count 2`)).stdout);
  expect(finding).toMatchObject({ title: "not linearizable", "operation-count": 2 });
  const text = readFileSync(join(directory, finding.saved), "utf8");
  expect(text).toContain("\n-w queue\n");
  expect(text).not.toContain("queue.ts");
  write("eddy-regressions/unrelated.txt", text.replaceAll("-w queue", "-w lock"));
  const replay = `test --replay eddy-regressions ${NODE}`;
  expect((await eddy(`${replay} -w queue.ts`)).stdout).toContain("0 of 1 replay passed");
  expect((await eddy(replay)).stderr).toContain("Pass the workload's file with -w");
  expect((await eddy(`${replay} -w stack.ts`)).stderr).toContain("no saved findings for the stack");
  expect(Bun.spawnSync(["sh", "-c", finding.reproduce], { cwd: directory }).exitCode).toBe(1);
});

const CHECK_FEW = 'check(ops) { if (ops.length < 3) throw new Error("few"); }, model: {';

test.each([
  ["generate, in a test", FAILING_TEST, 'type: "dequeue"', ""],
  ["generate, in a worker", `${FUZZ} --node-count 1`, "random() <", "(process.send && x) <"],
  ["generate, in the search", `${FUZZ} --node-count 1`, "random() <", "(index > 5 && x) <"],
  ["step, in the search", `${FUZZ} --node-count 1`, "queue.slice(1)", "queue.x()"],
  ["check, while shrinking", `${FUZZ} --node-count 2`, "model: {", CHECK_FEW],
])("a mistake in %s is a usage error, and no finding", async (_, line, from, to) => {
  write("queue.ts", QUEUE.replace(from, to));
  const { exitCode, stderr } = await eddy(line);
  expect(exitCode).toBe(64);
  expect(stderr).toMatch(/^(?:Seed 1\n)?eddy \w+: Workload error at \S*queue\.ts.*\n$/u);
  expect(existsSync(join(directory, "eddy-regressions"))).toBe(false);
});

test("a search is unknown if the checker gave up on every run", async () => {
  // Enqueues in any order give a new state, and none of the orders explains the last reply.
  const steps = Array.from({ length: 12 }, (_, value) => {
    return `0s ask n0 {"type":"enqueue","value":${value}}`;
  });
  write("steps.txt", [...steps, '1s ask n0 {"type":"dequeue"}'].join("\n"));
  write("queue.ts", QUEUE.replace("queue[0] ?? null", "-1"));
  const { exitCode, stdout } = await eddy(
    `${FUZZ} --node-count 1 --rate 0 --scenario steps.txt --test-count 1`,
  );
  expect(exitCode).toBe(2);
  expect(JSON.parse(stdout).fuzz).toMatchObject({ "run-count": 1, "unchecked-run-count": 1 });
});

test("a search is unknown if no operation ever succeeded", async () => {
  // The node answers both requests with "not supported".
  write("queue.ts", QUEUE.replaceAll(/"(en|de)queue"/gu, '"$1list"'));
  const { exitCode, stderr } = await eddy(`${FUZZ} --node-count 1 --test-count 2`);
  expect(exitCode).toBe(2);
  expect(stderr).toContain("No operation succeeded in any run.");
});

test.each([
  ["test -w queue.ts", "specify a node with --bin or --command"],
  [`test -w queue ${NODE}`, "To use your own workload, pass its file"],
  [`fuzz -w missing.ts ${NODE}`, "There is no workload file at missing.ts"],
  [`play -w queue.ts ${NODE}`, "cannot use the workload file queue.ts here"],
])("rejects eddy %s", async (line, message) => {
  const { exitCode, stderr } = await eddy(line);
  expect(exitCode).toBe(64);
  expect(stderr).toContain(message);
});

test("what a workload prints goes to stderr, so it cannot corrupt --json", async () => {
  const calls = ["console.log", "log", "process.stdout.write", "write", "Bun.stdout.write"];
  const prints = calls.map((call, index) => `${call}("<${index}>");`).join("");
  const prelude = `import { log } from "node:console"; import { writeSync } from "fs";
    const write = (text) => writeSync(1, text); queueMicrotask(() => console.log("<later>"));`;
  write("queue.ts", `${prelude}${QUEUE}${prints}`);
  for (const line of [`${FAILING_TEST} --json`, "check -w queue.ts --json store"]) {
    const { stdout, stderr } = await eddy(line);
    expect(JSON.parse(stdout)).toMatchObject({ "valid?": false });
    for (const mark of [...calls.keys(), "later"]) expect(stderr).toContain(`<${mark}>`);
  }
});

const HIDDEN_QUEUE = `const hidden = []; ${QUEUE}`
  .replace("[...queue, request.value]", "(hidden.push(request.value), [])")
  .replace("queue[0]", "hidden.shift()");

test.each([
  ["a rejection", `Promise.reject(new Error("oops")); ${QUEUE}`, ":1, in a timer or promise: oops"],
  [
    "a rejection with no stack",
    `Promise.reject("oops"); ${QUEUE}`,
    ", in a timer or promise: oops",
  ],
  [
    "a rejection in step",
    QUEUE.replace("queue[0]", 'void Promise.reject(new Error("oops"))'),
    ":12, in a timer or promise: oops",
  ],
  ["a step with hidden state", HIDDEN_QUEUE, ", in step: it is not pure"],
])("every command blames the workload for %s", async (_, source, text) => {
  await eddy(FAILING_TEST);
  const run = realpathSync(join(directory, "store/latest"));
  write("queue.ts", source);
  const lines = [
    FAILING_TEST,
    `${FUZZ} --node-count 1`,
    `check -w queue.ts ${run}`,
    `shrink -w queue.ts ${run}`,
  ];
  for (const line of lines) {
    const { exitCode, stderr } = await eddy(line);
    expect([line, exitCode, stderr]).toEqual([
      line,
      64,
      expect.stringContaining(`queue.ts${text}`),
    ]);
    expect(stderr).not.toContain("in a node");
  }
});

test("a rejection during a test is a workload error, with JSON", async () => {
  write("late.ts", 'export async function fail() {\nthrow new Error("oops"); }');
  write(
    "queue.ts",
    `import { fail } from "./late.ts"; ${QUEUE.replace("random() <", "(fail(), random()) <")}`,
  );
  const { stdout } = await eddy(`${FAILING_TEST} --json`);
  expect(JSON.parse(stdout).run).toMatchObject({
    "exit-code": 64,
    error: expect.stringContaining("late.ts:2, in a timer or promise: oops"),
  });
});

test("a node's rejection is not the workload's, even in a module that both import", async () => {
  write("both.ts", 'export async function fail() { await 0; throw new Error("oops"); }');
  write("queue.ts", `import "./both.ts"; ${QUEUE}`);
  write(
    "node.ts",
    `${NODE_SOURCE}import { fail } from "./both.ts"; fail(); Promise.reject("text");`,
  );
  const { exitCode, stderr } = await eddy(
    "test -w queue.ts --virtual --node-count 1 --time-limit 2 --seed 1 --bin node.ts",
  );
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining("Uncaught error in a node")]);
});

test("a check that remembers earlier runs is not a finding", async () => {
  const check = 'check() { if (calls++ > 0) return { message: "seen before" }; }, model: {';
  write("queue.ts", `let calls = 0; ${QUEUE.replace("model: {", check)}`);
  const { exitCode, stderr } = await eddy(`${FUZZ} --node-count 1`);
  expect([exitCode, stderr]).toEqual([64, expect.stringContaining("in check: it is not pure")]);
});
