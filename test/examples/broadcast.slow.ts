/**
 * Tests the commands in the header comment of each starter node except the first, which
 * broadcast.test.ts covers. These tests take too long for `make test`, so `make soak` runs them.
 *
 *     bun test ./test/examples/broadcast.slow.ts
 */

import { emptyDirectory } from "../support/directory.ts";
import { STARTER_NODES, testHeaderCommands } from "./starter-nodes.ts";

const directory = emptyDirectory();

for (const node of STARTER_NODES.slice(1)) testHeaderCommands(node, directory);
