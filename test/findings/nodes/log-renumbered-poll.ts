/** Bug: a poll numbers its messages from 0, whichever offset it starts from. */

import { hasBug } from "../../bench/fuzz/nodes/runtime.ts";
import { serveLog } from "./log.ts";

await serveLog(async (log, start) =>
  log.slice(start).map((msg, index) => [hasBug ? index : start + index, msg]),
);
