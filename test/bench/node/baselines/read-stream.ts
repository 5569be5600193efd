/** Counts the lines on stdin. The input is read in the same way as in eddy's event loop. */

import { writeSync } from "node:fs";
import { LineSplitter } from "../../../../src/node/stdio/lines.ts";

let count = 0;
const lines = new LineSplitter(
  () => count++,
  () => {},
);
for await (const chunk of Bun.stdin.stream()) lines.push(chunk);
lines.end();
writeSync(1, `${count}\n`);
