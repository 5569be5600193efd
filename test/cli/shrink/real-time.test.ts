import { expect, test } from "bun:test";
import { join } from "node:path";
import { shellQuote } from "../../../src/harness/history/text.ts";
import { runEddy } from "../../support/process.ts";
import { sharedDirectory } from "../../support/directory.ts";
import { hasTools } from "../../support/tools.ts";

const directory = sharedDirectory();

test.if(hasTools(["python3"], "the test of shrinking a crash in real time"))(
  "shrinks a crashing test to one broadcast, and prints the node's log path relative to the run directory",
  async () => {
    // Find the real interpreter. The python3 on PATH may be a version manager's slow shim.
    const python = await Bun.$`python3 -c 'import sys; print(sys.executable, end="")'`.text();
    const program = [
      "--command",
      `${shellQuote(python)} -S ${shellQuote(join(import.meta.dir, "gossip.py"))}`,
      "--node-count",
      "2",
    ];
    const store = join(directory, "crashes");
    await runEddy("", ["test", ...program, "--store", store, "--", "crash-on-zero"]);
    const { stdout } = await runEddy("", ["shrink", "--real-time", "--no-save", store]);
    expect(stdout).toContain(" stderr (node-logs/n0.log):\n");
    expect(stdout).toMatch(
      /^Failed: crash \((?:.* to 1,|1 operation) on 1 node, with no latency\)\n\n .* broadcast 0 → no reply\n ✗ .* crash/u,
    );
  },
  60_000,
);
