/** Searches, shrinks and replays warn about a library node's stdout and unsupported calls. */

import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory, writeFiles } from "../support/directory.ts";
import { runEddy } from "../support/process.ts";

const directory = emptyDirectory();

/** Writes an echo node that makes both kinds of call, and replies with the expression `echo`. */
function writeNode(echo: string): void {
  writeFiles(directory, {
    "node.ts": `import { Node } from "eddy";
export function makeNode(host) {
  const node = new Node(host);
  node.on("echo", (request) => {
    console.log("got", request.body);
    Bun.sleepSync(1);
    node.reply(request, { type: "echo_ok", echo: ${echo} });
  });
  return node;
}`,
  });
}

const LOAD = "--virtual -w echo --node-count 1 --rate 20 --time-limit 1 --seed 1 --bin node.ts";

/** Runs a command, and expects this exit code and one warning of each kind, on stderr. */
async function expectWarnings(line: string, exitCode: number): Promise<void> {
  const result = await runEddy("", line.split(" "), { cwd: directory });
  const warning = /(?<=Node n0 called )[\w.]+/gu;
  expect(result.stderr.match(warning)).toEqual(["console.log", "Bun.sleepSync"]);
  expect([result.exitCode, result.stdout.match(warning)]).toEqual([exitCode, null]);
}

test("a search with several workers warns once, and still passes", async () => {
  writeNode("request.body.echo");
  await expectWarnings(`fuzz --jobs 2 --test-count 6 ${LOAD}`, 0);
});

test("a failing search, its shrink and a replay of two findings each warn once", async () => {
  writeNode('"wrong"');
  await expectWarnings(`fuzz --jobs 1 ${LOAD}`, 1);
  await expectWarnings("shrink", 0);
  const saved = join(directory, "eddy-regressions/echo");
  const [name = ""] = readdirSync(saved);
  writeFiles(saved, { "copy.txt": readFileSync(join(saved, name), "utf8") });
  await expectWarnings("test --virtual --replay eddy-regressions --bin node.ts", 1);
});
