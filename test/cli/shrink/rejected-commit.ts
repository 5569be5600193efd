/** A kafka node that rejects every commit. */

import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { logNode } from "../../harness/triage/log-node.ts";

export const makeNode: NodeFactory = logNode({ rejects: ({ type }) => type === "commit_offsets" });
