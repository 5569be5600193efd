import { expect, test } from "bun:test";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { canIsolate, mayShareFiles } from "../../../src/harness/clusters/isolation.ts";
import { openPool } from "../../../src/harness/pool/pool.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { executable } from "../../support/executable.ts";
import { runEddy } from "../../support/process.ts";
import { NEVER_ABORTED } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { canTrace } from "../../support/tracing.ts";

const directory = emptyDirectory();

const ONE_NODE = ["--challenge", "1", "--rate", "0", "--time-limit", "0"];

/** Each of these nodes fails to start if it finds the file that an earlier run left behind. */
const SHELL_NODE = `#!/bin/sh
mkdir in-cwd "$TMPDIR/in-tmp" || exit 1
read -r init
echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
read -r nothing`;

const LIBRARY_NODE = `import { mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { Node } from "eddy";
export function makeNode(host) {
  const node = new Node(host);
  node.on("echo", (request) => {
    for (const path of ["in-cwd", tmpdir() + "/in-tmp"]) mkdirSync(path);
    node.reply(request, { type: "echo_ok", echo: request.body.echo });
  });
  return node;
}`;

async function fuzzTwice(name: string, source: string, args: readonly string[]) {
  writeFileSync(join(directory, name), source, { mode: 0o755 });
  const { stdout } = await runEddy(
    "",
    ["fuzz", ...ONE_NODE, "--bin", name, "--test-count", "2", "--jobs", "1", "--json", ...args],
    { cwd: directory, env: { PATH: process.env["PATH"] ?? "", TMPDIR: directory } },
  );
  return { isValid: JSON.parse(stdout)["valid?"], files: readdirSync(directory) };
}

test.each(["--real-time", ...(canTrace ? ["--virtual"] : [])])(
  "with %s, each run has its own working directory and TMPDIR",
  async (clock) => {
    expect(await fuzzTwice("node", SHELL_NODE, [clock])).toEqual({
      isValid: true,
      files: ["node"],
    });
  },
);

test("so has each run of a program that runs in eddy's process", async () => {
  const args = ["--virtual", "--availability", "total"];
  const scenario = ["--scenario", '0s ask n0 {"type":"echo","echo":"a"}'];
  expect(await fuzzTwice("node.ts", LIBRARY_NODE, [...args, ...scenario])).toEqual({
    isValid: true,
    files: ["node.ts"],
  });
});

test.each([
  [["--interval", "5"], true, false],
  [["package.json"], false, true],
  [["--config=package.json"], false, true],
  [["--data", "/var/data"], true, true],
])(
  "a node with the arguments %j: can be isolated %p, may share files %p",
  (args, isIsolated, isShared) => {
    const node = { kind: "bin", path: "node", args } as const;
    expect([canIsolate(node), mayShareFiles(node)]).toEqual([isIsolated, isShared]);
  },
);

test.each([
  [false, true],
  [true, false],
])(
  "two runs of a --command with isExclusive %p may share files: %p",
  async (isExclusive, shares) => {
    const spec = parseSpec([...ONE_NODE, "--command", `'${executable()}'`]);
    await using pool = await openPool(spec, { isRealTime: true });
    const long = { ...spec, timeLimitSeconds: isExclusive ? 0 : 600, rate: 1 };
    const started = Promise.withResolvers<void>();
    void pool.run(long, NEVER_ABORTED, { isExclusive, onStart: () => started.resolve() });
    await started.promise;
    const trial = await pool.run(spec, NEVER_ABORTED, { isExclusive });
    expect(trial?.mayHaveSharedFiles).toBe(shares);
  },
);
