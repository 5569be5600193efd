/** Runs the command lines in each release's soak.txt, which are too slow for `make test`. */

import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { find, readLines, unpackReleases, runLine } from "./workspace.ts";

/**
 * The expected exit codes of command lines for which the original release gave the wrong verdict.
 * Every other command line must exit with 0.
 */
const CORRECTED_EXIT_CODES: ReadonlyMap<string, number> = new Map([
  // The storm strategy floods the network, which keeps four nodes from replying to their final
  // reads. The verdict is therefore unknown.
  ["eddy test --virtual --time-limit 1 --seed 1 -- --strategy storm", 2],
]);

const directory = unpackReleases();
afterAll(() => rmSync(directory, { recursive: true }));

setDefaultTimeout(3_600_000);

const lines = find(directory, "soak.txt").flatMap((file) =>
  readLines(join(directory, file)).map((line) => [dirname(file), line] as const),
);

test.each(lines)("%s: %s", async (release, line) => {
  const { exitCode, errors } = await runLine(join(directory, release), line);
  expect(exitCode, errors).toBe(CORRECTED_EXIT_CODES.get(line) ?? 0);
});
