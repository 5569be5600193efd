/** Checks that traced runs are deterministic, in every language runtime that is installed. */

import { describe, expect, setDefaultTimeout, test } from "bun:test";
import { compileBeforeAll } from "../../../support/compile.ts";
import { sharedDirectory } from "../../../support/directory.ts";
import { canTrace, isInstalled } from "../../../support/tracing.ts";
import { runTest } from "./run.ts";
import { RUNTIMES } from "./runtimes.ts";

const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1);

/**
 * To keep the runs quick, these options use fewer nodes and a shorter time limit than the real
 * challenge. Most of a run's time goes into starting the runtime on each node.
 */
const OPTIONS =
  "--virtual --challenge 3c --node-count 3 --time-limit 8 --nemesis-interval 2 --recovery 3";

const directory = sharedDirectory();

setDefaultTimeout(600_000);

for (const { name, tool, prepare } of RUNTIMES) {
  describe.if(canTrace && isInstalled(tool, `the traced ${name} node`))(`a ${name} node`, () => {
    let node: readonly string[] = [];
    compileBeforeAll(() => {
      node = prepare(directory);
    });

    test.each(SEEDS)("repeats its journal with seed %d", async (seed) => {
      const args = ["--seed", `${seed}`, ...OPTIONS.split(" "), ...node];
      const first = await runTest(...args);
      expect(first.output).toContain("Valid: no values lost");
      expect(first.exitCode).toBe(0);
      expect((await runTest(...args)).journal).toBe(first.journal);
    });
  });
}
