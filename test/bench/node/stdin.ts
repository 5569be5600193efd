/**
 * Compares two ways of reading lines from stdin: eddy's LineSplitter on `Bun.stdin.stream()`, and
 * Bun's `console` iterator. Both programs only count the lines.
 *
 *     bun test/bench/node/stdin.ts
 */

import { join } from "node:path";
import { broadcastLine, writeInput } from "./input.ts";
import { measureUsage, removeTempDir } from "./runners.ts";

const LINES = 1_000_000;
const ROUNDS = 5;

const readers = [
  { name: "Bun.stdin.stream() and LineSplitter", script: "read-stream.ts" },
  { name: "for await (const line of console)", script: "read-console.ts" },
].map(({ name, script }) => ({
  name,
  command: [process.execPath, join(import.meta.dir, "baselines", script)],
  bestSeconds: Infinity,
}));

try {
  const input = writeInput("lines", LINES, { line: (index) => broadcastLine(index, index) });
  for (let round = 0; round < ROUNDS; round++) {
    for (const reader of readers) {
      reader.bestSeconds = Math.min(
        reader.bestSeconds,
        (await measureUsage(reader, input)).seconds,
      );
    }
  }
} finally {
  removeTempDir();
}

console.log(`CPU time to read ${LINES.toLocaleString("en")} lines from a pipe, best of ${ROUNDS}:`);
for (const { name, bestSeconds } of readers) {
  console.log(`${name.padEnd(38)} ${bestSeconds.toFixed(2)} s`);
}
