/** The watchdog needs seconds of CPU time to report a busy loop, so this test has its own file. */

import { expect, test } from "bun:test";
import { emptyDirectory } from "../../../support/directory.ts";
import { canTrace } from "../../../support/tracing.ts";
import { runTest } from "./run.ts";
import { ECHO, shellNode } from "./shell-node.ts";

const directory = emptyDirectory();

test.if(canTrace)("a busy loop stops the test, with advice to run without --virtual", async () => {
  const node = shellNode(directory, "init; while :; do :; done");
  const { exitCode, output } = await runTest(...ECHO, ...node);
  expect(exitCode).toBe(3);
  expect(output.replaceAll(/\s+/gu, " ")).toMatch(/Node n0 .* busy loop .* without --virtual/u);
});
