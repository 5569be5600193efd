/** Counts the lines on stdin, reading them as eddy's event loop does. */

import { writeSync } from "node:fs";
import { LineSplitter } from "../../../src/node/stdio/lines.ts";

let count = 0;
const lines = new LineSplitter(
  () => count++,
  () => {},
);
for await (const chunk of Bun.stdin.stream()) lines.push(chunk);
lines.end();
writeSync(1, `${count}\n`);
