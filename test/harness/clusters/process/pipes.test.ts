import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { sharedDirectory } from "../../../support/directory.ts";

const directory = sharedDirectory();

const HARNESS = `
  import { spawnPiped } from ${JSON.stringify(`${import.meta.dir}/../../../../src/harness/clusters/process/pipes.ts`)};
  process.on("SIGINT", () => {});
  const { child } = spawnPiped("fifo", (stdio) => Bun.spawn(["true"], { stdio }));
  process.exit(await child.exited);`;

test("Ctrl+C does not kill the mkfifo that creates a node's pipes", async () => {
  // Like a terminal, this mkfifo interrupts the harness's whole process group.
  const mkfifo = `#!/bin/sh\nkill -INT -$PPID && exec ${Bun.which("mkfifo")} "$@"\n`;
  writeFileSync(`${directory}/mkfifo`, mkfifo, { mode: 0o755 });
  const harness = Bun.spawn([process.execPath, "--eval", HARNESS], {
    env: { ...process.env, PATH: `${directory}:${process.env["PATH"]}` },
    stderr: "pipe",
    detached: true,
  });
  expect([await harness.stderr.text(), await harness.exited]).toEqual(["", 0]);
});
