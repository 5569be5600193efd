/**
 * These tests cause message storms. They are too slow for `make test`, so `make soak` runs them.
 */

import { expect, test } from "bun:test";
import { emptyDirectory } from "../support/directory.ts";
import { validHeadline } from "../support/expected-text.ts";
import { runCommand } from "../support/process.ts";
import { startIn } from "../support/test-command.ts";

const directory = emptyDirectory();

test("eddy compare reports null latencies if no value became stable (visible to all reads)", async () => {
  const { output } = await runCommand("compare", "--json", "--strategies", "storm", "--seed", "5");
  expect(output).toContain('"p50-ms":null');
});

test("eddy test does not report a message storm for the built-in `storm` strategy", async () => {
  const load = ["--node-count", "2", "--rate", "0", "--scenario", "0s broadcast 0 at n0"];
  const time = ["--latency", "1", "--time-limit", "1", "--recovery", "20"];
  const args = ["--virtual", "--seed", "1", ...load, ...time, "--", "--strategy", "storm"];
  const { output, exitCode } = await startIn(directory, args).ended;
  expect(output).toContain(`\n${validHeadline(1)}`);
  expect(exitCode).toBe(0);
});
