/**
 * The cases of broadcast.test.ts that take too long for `make test`. `make soak` runs them.
 *
 *     bun test ./test/examples/heavy-broadcast.ts
 */

import { emptyDirectory } from "../support/directory.ts";
import { STARTER_NODES, testHeaderCommands } from "./starter-nodes.ts";

const directory = emptyDirectory();

for (const node of STARTER_NODES.slice(1)) testHeaderCommands(node, directory);
