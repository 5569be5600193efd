/** A kafka node whose polls take as many milliseconds as its argument says, unless they are empty. */

import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { logNode } from "../../harness/triage/log-node.ts";

const DELAY_MS = Number(process.argv[2]);

export const makeNode: NodeFactory = logNode({
  delayMs: ({ polled }) => (polled > 0 ? DELAY_MS : 0),
});
