/** Replays the findings that releases saved, on a node with its bug and on the same node without. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { programArgs } from "../bench/fuzz/nodes/index.ts";
import { sharedDirectory } from "../support/directory.ts";
import { runCommand } from "../support/process.ts";

export const RELEASES: string = join(import.meta.dir, "../releases");

/** The arguments that select a node. They must come last on eddy's command line. */
type NodeArgs = (hasBug: boolean) => readonly string[];

/** Its node has to be compiled, so it is set up in findings.slow.ts. */
export const RAFT_FINDING = "0.7.0/findings/not-linearizable.txt";

/** The node of each other finding, by the finding's path in RELEASES. */
export const NODES: Readonly<Record<string, NodeArgs>> = {
  "0.5.0/findings/lost-update-f2eee8.txt": script("../bench/fuzz/nodes/counter-lost-update.ts"),
  "0.5.0/workload/findings/not-linearizable-393c3b.txt": script(
    "nodes/queue-per-node.ts",
    "-w",
    join(RELEASES, "0.5.0/workload/queue.ts"),
  ),
  "0.6.0/findings/not-linearizable-be30d1.txt": script("../bench/fuzz/nodes/lin-kv-reused-ids.ts"),
  "0.7.1/findings/lost-request.txt": script("nodes/ids-dropped-request.ts"),
  "0.7.2/findings/inconsistent-offsets.txt": script("nodes/log-renumbered-poll.ts"),
  "0.7.2/findings/slow-final-read.txt": script("nodes/log-slow-poll.ts"),
  "0.7.5/findings/inconsistent-offsets-41a923.txt": script("nodes/log-renumbered-poll.ts"),
};

function script(path: string, ...args: readonly string[]): NodeArgs {
  const file = join(import.meta.dir, path);
  return (hasBug) => [...args, ...programArgs({ file, args }, hasBug)];
}

export function testFinding(name: string, node: NodeArgs, ...options: readonly string[]): void {
  const path = join(RELEASES, name);
  const store = sharedDirectory();
  const args = ["--replay", path, "--virtual", "--json", "--store", store, ...options];

  test(`${name} shows its saved failure on the node with the bug`, async () => {
    const [, title, kind, type] =
      /^failure: (.+)\nkind: (\S+) (\S+)$/mu.exec(readFileSync(path, "utf8")) ?? [];
    const { exitCode, output, errors } = await runCommand("test", ...args, ...node(true));
    expect(exitCode, errors).not.toBe(0);
    expect(JSON.parse(output).replays).toMatchObject([{ finding: { title, kind, type } }]);
  });

  test(`${name} passes without the bug`, async () => {
    const { exitCode, errors } = await runCommand("test", ...args, ...node(false));
    expect(exitCode, errors).toBe(0);
  });
}
