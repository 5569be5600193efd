import { describe, expect, test } from "bun:test";
import { compileBeforeAll } from "../../../support/compile.ts";
import { sharedDirectory } from "../../../support/directory.ts";
import { canTrace, isInstalled } from "../../../support/tracing.ts";
import { runTest } from "./run.ts";
import { RUNTIMES } from "./runtimes.ts";

const directory = sharedDirectory();

/**
 * The scenario cuts the link between the two nodes for long enough that several retries are lost.
 * The run therefore passes only if the node's retry timer works.
 */
const OPTIONS = [
  ..."--virtual --seed 1 --node-count 2 --time-limit 2 --rate 10 --recovery 1".split(" "),
  "--scenario",
  "0s cut n0 from n1",
];

for (const { name, tool, prepare } of RUNTIMES) {
  describe.if(canTrace && isInstalled(tool, `the traced ${name} node`))(`a ${name} node`, () => {
    let node: readonly string[] = [];
    compileBeforeAll(() => {
      node = prepare(directory);
    });

    test("passes in virtual time and is deterministic", async () => {
      const first = await runTest(...OPTIONS, ...node);
      expect(first.output).toContain("Valid: no values lost");
      expect(first.journal).toContain('"type":"ack"');
      expect((await runTest(...OPTIONS, ...node)).journal).toBe(first.journal);
    });
  });
}
