/** Counts the lines on stdin, reading them with Bun's console iterator. */

import { writeSync } from "node:fs";

let count = 0;
for await (const line of console) {
  if (line !== "") count++;
}
writeSync(1, `${count}\n`);
