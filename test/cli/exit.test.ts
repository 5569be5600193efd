import { expect, test } from "bun:test";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory } from "../support/directory.ts";
import { startIn } from "../support/test-command.ts";
import { until } from "../support/waiting.ts";

const directory = emptyDirectory();

test("the process exits immediately on a second signal", async () => {
  const script = `import { abortOnSignal } from "${join(import.meta.dir, "../../src/cli/exit.ts")}";
    abortOnSignal();
    setInterval(() => process.kill(process.pid, "SIGTERM"), 100);
    setTimeout(() => process.exit(0), 5000);`;
  expect(await Bun.spawn([process.execPath, "-e", script]).exited).toBe(143);
});

test("a single signal stops `eddy test` even if a node is stuck in an infinite loop", async () => {
  const bin = `${directory}/endless.ts`;
  writeFileSync(
    bin,
    `import { writeFileSync } from "node:fs";
import { Node } from "eddy";
export function makeNode(host) {
  const node = new Node(host);
  node.onInit(() => {
    writeFileSync("${directory}/stuck", "");
    for (;;);
  });
  return node;
}`,
  );
  const { process, ended } = startIn(directory, ["--virtual", "--bin", bin]);
  await until(() => existsSync(`${directory}/stuck`));
  process.kill("SIGTERM");
  expect((await ended).exitCode).toBe(143);
});
