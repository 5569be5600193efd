import { describe, expect, test } from "bun:test";
import { symlinkSync } from "node:fs";
import { openPool } from "../../../src/harness/pool/pool.ts";
import { emptyDirectory, writeFiles } from "../../support/directory.ts";
import { executable } from "../../support/executable.ts";
import { runCommand } from "../../support/process.ts";
import { NEVER_ABORTED } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";

function echoTest(seconds: number) {
  const args = ["--challenge", "1", "--rate", "0", "--time-limit", `${seconds}`];
  return parseSpec([...args, "--bin", executable()]);
}

test("an exclusive run stops the other runs, and they restart when it ends", async () => {
  const pool = await openPool(echoTest(0), { isRealTime: true });
  const events: string[] = [];
  const restarted = Promise.withResolvers<void>();
  const long = pool.run(echoTest(600), NEVER_ABORTED, {
    onStart() {
      if (events.push("long") > 1) restarted.resolve();
    },
  });
  const options = { isExclusive: true, onStart: () => events.push("exclusive") };
  const exclusive = await pool.run(echoTest(0), NEVER_ABORTED, options);
  await restarted.promise;
  await pool[Symbol.asyncDispose]();
  expect(exclusive?.outcome.end).toBe("complete");
  expect(events).toEqual(["long", "exclusive", "long"]);
  expect(await long).toBeUndefined();
});

test("a queued run never starts if it is aborted while it waits", async () => {
  const pool = await openPool(echoTest(0), { isRealTime: true, jobs: 1 });
  const abort = new AbortController();
  let startCount = 0;
  const onStart = (): number => startCount++;
  const runs = [1, 2].map(() => pool.run(echoTest(600), abort.signal, { onStart }));
  abort.abort();
  expect(await Promise.all(runs)).toEqual([undefined, undefined]);
  await pool[Symbol.asyncDispose]();
  expect(startCount).toBe(1);
});

describe("a node that both clocks run as a process", () => {
  const directory = emptyDirectory();

  test("gets its warning once", async () => {
    symlinkSync(executable(), `${directory}/link`);
    const args = ["--bin", `${directory}/link`, "--time-limit", "0", "--test-count", "1"];
    const { errors } = await runCommand("fuzz", "-w", "echo", "--node-count", "1", ...args);
    expect(errors.match(/is a symlink/gu)).toHaveLength(1);
  });
});

test("a cluster that is too large for one process per node stays in virtual time", async () => {
  const spec = parseSpec(["--node-count", "1000"]);
  await expect(openPool(spec, { isRealTime: true })).rejects.toThrow("smaller --node-count");
  const traced = parseSpec(["--node-count", "1000", "--command", "cat"]);
  await expect(openPool(traced)).rejects.toThrow("smaller --node-count");
  const args = ["--node-count", "1000", "--time-limit", "0", "--test-count", "1", "--json"];
  const { output } = await runCommand("fuzz", "-w", "echo", ...args);
  expect(JSON.parse(output).fuzz).toMatchObject({ "run-count": 1, "real-time-run-count": 0 });
});

describe("a worker that cannot send", () => {
  const directory = emptyDirectory();

  test.each([
    ["its result", 'type === "recorded"', [], "could not send its result"],
    [
      "even the error",
      '!["ready", "progress"].includes(type)',
      ["--virtual"],
      "exited with code 1",
    ],
  ])("%s ends the command", async (_, isBroken, options, text) => {
    // A library node runs inside the worker, so it can spoil the worker's messages.
    writeFiles(directory, {
      "node.ts": `import { Node } from "eddy";
        const send = process.send.bind(process);
        process.send = ({ type, ...rest }, ...args) =>
          send({ type, ...rest, extra: ${isBroken} && JSON.rawJSON("1") }, ...args);
        export const makeNode = (host) => new Node(host);`,
    });
    const args = ["-w", "echo", "--jobs", "1", "--no-save", "--bin", `${directory}/node.ts`];
    const { exitCode, errors } = await runCommand("fuzz", ...args, ...options);
    expect([exitCode, errors]).toEqual([3, expect.stringContaining(text)]);
  });
});
