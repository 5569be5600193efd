import { describe, setDefaultTimeout } from "bun:test";
import { join } from "node:path";
import { compileRaft, raftArgs } from "../bench/fuzz/raft/index.ts";
import { compileBeforeAll } from "../support/compile.ts";
import { sharedDirectory } from "../support/directory.ts";
import { canTrace, isInstalled } from "../support/tracing.ts";
import { NODES, RAFT_FINDING, testFinding } from "./replays.ts";

setDefaultTimeout(600_000);

describe.if(canTrace)("a saved finding", () => {
  for (const [name, node] of Object.entries(NODES)) testFinding(name, node);
});

describe.if(canTrace && isInstalled("go", "the Raft finding"))("a finding in Raft", () => {
  const executable = join(sharedDirectory(), "raft");
  compileBeforeAll(() => compileRaft(executable));
  testFinding(RAFT_FINDING, (hasBug) =>
    raftArgs(executable, hasBug ? "old-term-commit" : undefined),
  );
});
