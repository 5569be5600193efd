/** `eddy test` quotes a process's errors, and `eddy check` repeats them from the store. */

import { expect, test } from "bun:test";
import { realpathSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory, writeFiles } from "../support/directory.ts";
import { goFailure } from "../support/go-log.ts";
import { runCommand } from "../support/process.ts";
import { startIn } from "../support/test-command.ts";

const directory = emptyDirectory();

/** Runs two echo nodes in real time. n0 gets one request, and runs `action` before it replies. */
async function runEcho(
  action: string,
): Promise<{ exitCode: number; output: string; path: string }> {
  const program = `for await (const line of console) {
  if (line === "") continue;
  const { src, dest, body } = JSON.parse(line);
  const send = (to, body) => console.log(JSON.stringify({ src: dest, dest: to, body }));
  const log = (text) => require("node:fs").writeSync(2, text + "\\n");
  if (body.type === "error") continue;
  if (body.type === "echo") { ${action} }
  send(src, { type: body.type + "_ok", in_reply_to: body.msg_id, echo: body.echo });
}`;
  writeFiles(directory, { "node.js": program });
  const { exitCode, output } = await startIn(directory, [
    ..."-w echo --node-count 2 --rate 0 --time-limit 1".split(" "),
    "--scenario",
    '0s ask n0 {"type":"echo","echo":"a"}',
    "--bin",
    process.execPath,
    "--",
    join(directory, "node.js"),
  ]).ended;
  return { exitCode, output, path: realpathSync(join(directory, "store/latest")) };
}

function unwrap(text: string): string {
  return text.replaceAll(/\s+/gu, " ");
}

const LOG_FAILURE = `log(${JSON.stringify(goFailure("bad", { values: Array(200).fill(0) }))});`;

test.each([
  [
    "an error reply",
    'send("n1", { type: "error", in_reply_to: 1, code: 13, text: "bad" });',
    "n0 replied to a peer with error 13 (crash): bad",
  ],
  ["a Go handler's error", LOG_FAILURE, "n0 logged an error (PATH/node-logs/n0.log): bad"],
])("test and check quote %s in the same words", async (_, action, sentence) => {
  const tested = await runEcho(action);
  const checked = await runCommand("check", tested.path);
  for (const { exitCode, output } of [tested, checked]) {
    expect(unwrap(output.replaceAll(tested.path, "PATH"))).toContain(sentence);
    expect(exitCode).toBe(0);
  }
});

test("the report of a Go panic leaves out the node's earlier error", async () => {
  const { exitCode, output } = await runEcho(
    `${LOG_FAILURE} log("panic: worse"); process.exit(2);`,
  );
  expect(unwrap(output)).toMatch(/Error in stderr \(.*n0\.log\): panic: worse/u);
  expect(output).not.toMatch(/logged an|Exception handling/u);
  expect(exitCode).toBe(3);
});
