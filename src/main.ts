/**
 * The entry point of the executable. With no arguments it runs a node. The command-line interface
 * is loaded only if there are arguments, so that a node starts faster.
 */

import { runStdioNode } from "./cli/stdio-node.ts";

if (process.argv.length > 2) {
  const { main } = await import("./cli/main.ts");
  await main(process.argv.slice(2));
} else {
  await runStdioNode();
}
