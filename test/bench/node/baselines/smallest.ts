/**
 * The smallest program that replies to `init` using the same IO calls as eddy. It gives a lower
 * bound on startup time.
 */

import { writeSync } from "node:fs";

for await (const _ of Bun.stdin.stream()) {
  writeSync(1, '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}\n');
}
