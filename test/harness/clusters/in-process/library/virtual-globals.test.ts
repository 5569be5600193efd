/**
 * A node built on eddy's library can run inside eddy's own process. These tests cover the runtime
 * APIs that such a node can use.
 */

import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LIBRARY } from "../../../../../src/cli/library.ts";
import { openBackend } from "../../../../../src/harness/backends.ts";
import { type Outcome } from "../../../../../src/harness/run/outcome.ts";
import { completeSpec } from "../../../../../src/harness/spec.ts";
import { checkHistory } from "../../../../../src/harness/verdict/verdict.ts";
import { completeOptions } from "../../../../../src/harness/workloads/test-options.ts";
import { emptyDirectory } from "../../../../support/directory.ts";
import { type Run, startIn } from "../../../../support/test-command.ts";

const directory = emptyDirectory();

const OPTIONS = completeOptions({ workload: "echo", nodes: ["n0"], timeLimitSeconds: 1, seed: 1 });

/** Writes an echo node that executes `code` before each reply. */
function writeNode(path: string, code: string, prelude: string): void {
  writeFileSync(
    path,
    `import { Node } from "eddy";
${prelude}
export function makeNode(host) {
  const node = new Node(host);
  node.on("echo", async (request) => {
    ${code};
    node.reply(request, { type: "echo_ok", echo: request.body.echo });
  });
  return node;
}`,
  );
}

async function run(code: string, prelude = ""): Promise<Outcome & { readonly log: string }> {
  const runDirectory = mkdtempSync(join(directory, "run-"));
  const path = join(runDirectory, "node.ts");
  writeNode(path, code, prelude);
  const argv = [...process.argv];
  const spec = completeSpec({
    ...OPTIONS,
    clock: "virtual",
    node: { kind: "bin", path, args: [] },
  });
  const backend = await openBackend(spec, { library: LIBRARY });
  process.argv.splice(0, Infinity, ...argv);
  const outcome = await backend.run(spec, { directory: runDirectory });
  return { ...outcome, log: readFileSync(join(runDirectory, "node-logs/n0.log"), "utf8") };
}

const IMPORTS = `import { sleep } from "bun";
import * as timers from "node:timers";
import * as promises from "node:timers/promises";
import { promisify } from "node:util";
const fail = () => node.fail();
const after = (start) => new Promise((resolve) => start(resolve));`;

test.each([
  "await Bun.sleep(10)",
  "await sleep(new Date(Date.now() + 10))",
  "await after(setImmediate)",
  "await after(process.nextTick)",
  "await after(timers.setImmediate)",
  "await promises.setTimeout(10); await promises.setImmediate(); await promises.scheduler.wait(1)",
  "for await (const _ of promises.setInterval(10)) break",
  "await promisify(setTimeout)(10)",
  "await promisify(timers.setTimeout)(10); await promisify(setImmediate)()",
  "await after((done) => AbortSignal.timeout(10).addEventListener('abort', done))",
  "await after((done) => setTimeout(done, 10).refresh().unref())",
  "clearTimeout(null); clearInterval(undefined); clearTimeout(0); clearImmediate(null)",
  "clearTimeout(+setTimeout(fail, 1)); clearImmediate(setImmediate(fail)); await Bun.sleep(5)",
  "const end = Date.now() + 10; while (new Date() < end) await Bun.sleep(1)",
  "const end = performance.now() + 1; while (performance.now() < end);",
  "if (process.hrtime.bigint() === process.hrtime.bigint()) fail()",
])("supports %s", async (code) => {
  const { history, warnings, exceptions } = await run(code, IMPORTS);
  expect({ warnings, exceptions }).toEqual({ warnings: [], exceptions: [] });
  expect(new Set(history.map(({ type }) => type))).toEqual(new Set(["invoke", "ok"]));
  expect(checkHistory(history, { ...OPTIONS, isDurable: false }).validity).toBe(true);
});

// Only the executable shows whether the CLI has loaded that module too early (see `replaceTimers`).
test("node:timers/promises uses virtual time under `eddy test`", async () => {
  const path = join(directory, "node.ts");
  writeNode(path, "await promises.setTimeout(1000)", IMPORTS);
  const args = "--virtual -w echo --node-count 1 --seed 1 --time-limit 5 --bin".split(" ");
  expect(await startIn(directory, [...args, path]).ended).toMatchObject({ exitCode: 0 });
});

/** Runs `eddy test --virtual` on node.ts, with an echo workload whose file starts with `prelude`. */
function testWithWorkload(prelude: string): Run["ended"] {
  const path = join(directory, "workload.ts");
  writeFileSync(
    path,
    `${prelude}
export default {
  name: "ping",
  generate: () => ({ type: "echo", echo: 1 }),
  model: { initial: 0, step: (state) => ({ state, reply: { type: "echo_ok", echo: 1 } }) },
};`,
  );
  const args = "--virtual --node-count 1 --seed 1 --time-limit 5".split(" ");
  return startIn(directory, [...args, "-w", path, "--bin", join(directory, "node.ts")]).ended;
}

test.each(["node:timers/promises", "./node.ts"])(
  "node:timers/promises uses virtual time although the workload imports %s",
  async (name) => {
    writeNode(join(directory, "node.ts"), "await promises.setTimeout(1000)", IMPORTS);
    expect(await testWithWorkload(`import "${name}";`)).toMatchObject({ exitCode: 0 });
  },
);

test("a workload's own Math.random and Date.now do not override a node's", async () => {
  const code = `if (Math.random() === 2 || Date.now() === 2) throw new Error("overridden")`;
  writeNode(join(directory, "node.ts"), code, "");
  expect(await testWithWorkload("Math.random = Date.now = () => 2;")).toMatchObject({
    exitCode: 0,
  });
});

test("a workload's own timers do not override a node's", async () => {
  const code = `await Bun.sleep(10); await after(setTimeout); await after(timers.setImmediate);
    await promises.setTimeout(10); await promisify(setTimeout)(10)`;
  writeNode(join(directory, "node.ts"), code, IMPORTS);
  const prelude = `Bun.sleep = () => new Promise(() => {});
    globalThis.setTimeout = require("node:timers").setImmediate = () => {};
    require("node:timers/promises");`;
  expect(await testWithWorkload(prelude)).toMatchObject({ exitCode: 0 });
});

test("a workload's change to node:timers/promises does not reach a node's promisify", async () => {
  writeNode(join(directory, "node.ts"), "await promisify(setTimeout)(10)", IMPORTS);
  const prelude = 'require("node:timers/promises").setTimeout = () => new Promise(() => {});';
  expect(await testWithWorkload(prelude)).toMatchObject({ exitCode: 0 });
});

test.each([
  ["works on node:timers", "void promisify(timers.setTimeout)(1)"],
  [
    "honours a signal",
    `promisify(setImmediate)(0, { signal: AbortSignal.abort() }).then(fail, () => {});
    promisify(setTimeout)(0, 0, { signal: AbortSignal.abort() }).then(fail, () => {})`,
  ],
])("in a workload, promisify %s", async (_, code) => {
  writeNode(join(directory, "node.ts"), "", "");
  expect(await testWithWorkload(`${IMPORTS}\n${code};`)).toMatchObject({ exitCode: 0 });
});

test("clocks follow virtual time, and a rerun gets the same times and random numbers", async () => {
  const code = `const start = Date.now();
    await Bun.sleep(200);
    console.error("slept", Math.round((Date.now() - start) / 10), new Date(), Math.random())`;
  const { log } = await run(code);
  expect(log).toContain("slept 20 2025-01-01T00:00:00.");
  expect((await run(code)).log).toBe(log);
});

test.each([
  ["process.exit(0)", "exited with code 0"],
  ["process.exit(3)", "exited with code 3"],
  ["process.abort()", "was killed by SIGABRT"],
  ["process.kill(process.pid, 'SIGKILL')", "was killed by SIGKILL"],
])("%s ends the node but not the harness", async (code, how) => {
  const { end, violations, log } = await run(`console.error("giving up"); ${code}`);
  expect([end, violations[0]?.kind]).toEqual(["violation", "early-exit"]);
  expect(violations[0]?.message).toStartWith(`Node n0 ${how} during the test.`);
  expect(violations[0]?.message).toContain("\n  giving up");
  expect(log).toEndWith(" giving up\n");
});

test("reports a node that exits while its module is still loading", async () => {
  const { violations } = await run("", "process.exit(2);");
  expect(violations[0]?.message).toStartWith("Node n0 exited with code 2 before writing any");
});

const FS_IMPORTS = `import fs, { writeFileSync, writeSync } from "node:fs";
import * as bare from "fs";
if (require("node:fs") !== fs || require("fs") !== fs) throw new Error("fs has two copies");`;

test.each([
  ["console.error('hello %d', 1)", undefined],
  ["process.stderr.write('hello 1\\n')", undefined],
  ["console.log('hello', 1)", "console.log"],
  ["process.stdout.write('hello 1\\n')", "process.stdout.write"],
  ["process.stdout.end('hello 1')", "process.stdout.end"],
  ["writeSync(2, 'hello 1\\n')", undefined],
  ["writeSync(1, 'hello 1\\n')", "fs.writeSync"],
  ["bare.writeSync(1, Buffer.from('-hello 1-'), 1, 7)", "fs.writeSync"],
  ["writeSync(fs.openSync('/dev/stdout', 'w'), 'hello 1')", "fs.writeSync"],
  ["writeFileSync('/dev/stdout', 'hello 1')", "fs.writeFileSync"],
  ["require('fs').appendFileSync(1, 'hello 1')", "fs.appendFileSync"],
  ["fs.writevSync(1, [Buffer.from('hello'), Buffer.from(' 1')])", "fs.writevSync"],
  ["await new Promise((done) => fs.write(1, 'hello 1', done))", "fs.write"],
  ["fs.createWriteStream('', { fd: 1 }).write('hello 1')", "fs.createWriteStream"],
  ["Bun.stdout.writer().write('hello 1')", "Bun.stdout.writer"],
])("the output of %s goes to the node's log", async (code, call) => {
  const { log, warnings, end } = await run(code, FS_IMPORTS);
  expect(log).toContain(" hello 1\n");
  expect(warnings.map(({ message }) => message.split(",")[0])).toEqual(
    call ? [`Node n0 called ${call}`] : [],
  );
  expect(end).toBe("complete");
});

test.each([
  ["Bun.sleepSync(1)", "Bun.sleepSync"],
  ["Bun.file('data')", "Bun.file"],
  ["process.on('uncaughtException', () => {})", 'process.on("uncaughtException")'],
])("warns that %s is not supported", async (code, call) => {
  const { warnings } = await run(code);
  expect(warnings).toMatchObject([
    { kind: "unsupported-call", message: expect.stringContaining(`called ${call}, which`) },
  ]);
});

test("reports an exception in an async timer callback", async () => {
  const { exceptions } = await run("setTimeout(async () => { throw new RangeError('oh'); })");
  expect(exceptions).toMatchObject([{ nodes: ["n0"], reason: "RangeError: oh" }]);
});
