import { expect, test } from "bun:test";
import { join } from "node:path";
import { play } from "../../support/process.ts";
import { sharedFolder } from "../../support/folder.ts";

const directory = sharedFolder();

test.skipIf(Bun.which("python3") === null)(
  "shrinks a crashing process to one broadcast, and names its log relative to the stored run",
  async () => {
    const program = ["--command", `python3 ${join(import.meta.dir, "gossip.py")}`];
    const store = join(directory, "crashes");
    await play("", ["test", ...program, "--store", store, "--", "crash-on-zero"]);
    const { stdout } = await play("", ["shrink", store]);
    expect(stdout).toContain("\nLast lines of stderr (node-logs/n0.log):\n");
    expect(stdout).toMatch(/^With 1 node \(.*\):\n\n {4}0 ms {3}broadcast 0 at n0$/mu);
  },
  60_000,
);
