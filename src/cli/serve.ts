/** `eddy` without a command: a node on standard input and output. */

import { writeSync } from "node:fs";
import { isatty } from "node:tty";
import { type LogLevel } from "../node/host.ts";
import { StdioHost } from "../node/stdio/host.ts";
import { type DataOptions } from "../node/stdio/data-file.ts";
import { makeNode, NODE_DEFAULTS, type NodeOptions } from "../broadcast/make-node.ts";

/** A line per message costs more than the message, so a node logs only trouble. */
export const DEFAULT_LOG_LEVEL: LogLevel = "warn";

const INTERACTIVE_HINT = `eddy is running as a Maelstrom node and reading one JSON message per line from
stdin. Press Ctrl+D to exit. To test this node, or your own:
    eddy test --challenge 3b
    eddy test --challenge 3b --bin ./my-node
For more, run: eddy --help
`;

/** Runs until the input ends or a signal comes. */
export async function serve(
  options: NodeOptions = NODE_DEFAULTS,
  logLevel: LogLevel = DEFAULT_LOG_LEVEL,
  data?: DataOptions,
): Promise<never> {
  // A person typed this and would wait in silence.
  if (isatty(0)) writeSync(2, INTERACTIVE_HINT);
  const openDisk = data && (await import("../node/stdio/data-file.ts")).dataFolder(data);
  return new StdioHost(logLevel, openDisk).run((host) => makeNode(host, options));
}
