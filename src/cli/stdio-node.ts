/** `eddy` without a command: runs a node on stdin and stdout. */

import { writeSync } from "node:fs";
import { DEFAULT_LOG_LEVEL, type LogLevel } from "../node/host.ts";
import { StdioHost } from "../node/stdio/host.ts";
import { type DataOptions } from "../node/stdio/data-file.ts";
import { makeNode, NODE_DEFAULTS, type NodeOptions } from "../broadcast/make-node.ts";
import { isatty } from "./tty.ts";

const INTERACTIVE_HINT = `eddy is running as a Maelstrom node and reading one JSON message per line from
stdin. Press Ctrl+D to exit. To test this node, or your own:
    eddy test --challenge 3b
    eddy test --challenge 3b --bin ./my-node
For more, run: eddy --help
`;

/** Runs the built-in node until its input ends or the process receives a signal. */
export async function runStdioNode(
  options: NodeOptions = NODE_DEFAULTS,
  logLevel: LogLevel = DEFAULT_LOG_LEVEL,
  data?: DataOptions,
): Promise<never> {
  // Without a hint, an interactive user would see a program that appears to hang.
  if (isatty(0)) writeSync(2, INTERACTIVE_HINT);
  const openDisk = data && (await import("../node/stdio/data-file.ts")).dataDirectory(data);
  return new StdioHost(logLevel, openDisk).run((host) => makeNode(host, options));
}
