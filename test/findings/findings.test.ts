/** `make soak` replays every finding, through findings.slow.ts. */

import { describe, expect, test } from "bun:test";
import { find } from "../releases/workspace.ts";
import { canTrace } from "../support/tracing.ts";
import { NODES, RAFT_FINDING, RELEASES, testFinding } from "./replays.ts";

test("every recorded finding has a node with its bug", () => {
  expect(find(RELEASES, "**/findings/*")).toEqual([...Object.keys(NODES), RAFT_FINDING].toSorted());
});

describe.if(canTrace)("a finding whose client resumes", () => {
  const name = "0.7.2/findings/inconsistent-offsets.txt";
  testFinding(name, NODES[name]!, "--test-count", "1", "--jobs", "1");
});
