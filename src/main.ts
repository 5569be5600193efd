/** The executable. With no arguments it runs a node, and skips loading the CLI to start faster. */

import { serve } from "./cli/serve.ts";

if (process.argv.length > 2) {
  const { main } = await import("./cli/main.ts");
  await main(process.argv.slice(2));
} else {
  await serve();
}
