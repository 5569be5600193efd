/** The smallest program that replies to `init` using eddy's IO calls: a floor for startup time. */

import { writeSync } from "node:fs";

for await (const _ of Bun.stdin.stream()) {
  writeSync(1, '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}\n');
}
