/**
 * `bun test/releases/soak.ts` checks that command lines recorded for past releases still work. It
 * runs the lines in each release's soak.txt. Those lines are too slow for `make test`.
 */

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
let count = 0;
let failed = 0;
try {
  for (const file of find(directory, "soak.txt")) {
    const path = join(directory, file);
    for (const line of readLines(path)) {
      const { exitCode, errors } = await runLine(dirname(path), line);
      count++;
      if (exitCode === (CORRECTED_EXIT_CODES.get(line) ?? 0)) continue;
      failed++;
      console.log(`${dirname(file)}: exit code ${exitCode}: ${line}\n${errors}`);
    }
  }
} finally {
  rmSync(directory, { recursive: true });
}
console.log(`count: ${count} recorded command lines`);
process.exit(failed > 0 ? 1 : 0);
