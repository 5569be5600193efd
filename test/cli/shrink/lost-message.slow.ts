/**
 * Shrinks, in real time, a failure that is caused by a lost message. The shrinker confirms such a
 * failure with a ten-second recovery period, so this test takes half a minute and `make test`
 * leaves it out. Run it with `make soak` or with `bun test ./test/cli/shrink/lost-message.slow.ts`.
 */

import { expect, test } from "bun:test";
import { join } from "node:path";
import { shellQuote } from "../../../src/harness/history/text.ts";
import { runEddy } from "../../support/process.ts";
import { sharedDirectory } from "../../support/directory.ts";
import { hasTools } from "../../support/tools.ts";

const directory = sharedDirectory();

test.if(hasTools(["python3"], "the test of shrinking a lost message"))(
  "if a Python node never retransmits, its failure shrinks to one broadcast on two nodes",
  async () => {
    const program = ["--command", `python3 ${shellQuote(join(import.meta.dir, "gossip.py"))}`];
    const load = ["--seed", "3", "--rate", "20", "--time-limit", "3", "--recovery", "2"];
    const faults = ["--nemesis", "partition", "--nemesis-interval", "1"];
    await runEddy("", [
      "test",
      ...program,
      ...load,
      ...faults,
      "--store",
      directory,
      "--",
      "no-retry",
    ]);
    const { stdout } = await runEddy("", [
      "shrink",
      "--real-time",
      "--no-save",
      "--time",
      "150",
      directory,
    ]);
    const [headline, steps, , cause] = stdout.split("\n\n");
    expect(headline).toMatch(
      /^Invalid: lost value \(shrunk from \d+ operations to 1, on 2 nodes,\swith\sno\slatency\)$/u,
    );
    expect(steps).toMatch(/^ +\d+ ms +cut n0 from n1\n +\d+ ms +c\d+ → n0 +broadcast 0 /u);
    expect(cause).toContain("n0 sent value 0 to n1 once, ");
  },
  180_000,
);
