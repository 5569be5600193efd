import { expect, test } from "bun:test";
import { Node } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { isClean, replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { type Trial } from "../../../src/harness/pool/pool.ts";
import { nodeNames } from "../../../src/harness/workloads/test-options.ts";
import { inProcessPool, NEVER_ABORTED } from "../../support/runs.ts";
import { search } from "../../support/search.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";

/** A pool of broadcast nodes that send each value to these peers, whatever `init` said. */
function poolWith(peerCount: number) {
  const makeNode: NodeFactory = (host) => {
    const node = new Node(host);
    const values = new Set<unknown>();
    node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
    node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...values] }));
    node.on("tell", ({ body }) => void values.add(body["message"]));
    node.on("broadcast", (request) => {
      const body = { type: "tell", message: request.body["message"] };
      for (const dest of new Set([...nodeNames(peerCount), ...node.nodeIds])) {
        host.write(JSON.stringify({ src: node.id, dest, body }));
      }
      node.reply(request, { type: "broadcast_ok" });
    });
    return node;
  };
  const sizes: number[] = [];
  const onTrial = ({ spec }: Trial): void => void sizes.push(spec.nodes.length);
  return { pool: inProcessPool(() => makeNode, { onTrial }), sizes };
}

const SEARCH = "--challenge 3e --no-faults --test-count 12";

test("a search finds the size of a built-in cluster in a few steps, and says so once", async () => {
  const { pool, sizes } = poolWith(25);
  const { exitCode, text } = await search(SEARCH, pool);
  expect(exitCode).toBe(0);
  expect(new Set(sizes).size).toBeLessThan(8);
  // This pool starts every run at once, so each of the 12 may make each of the four steps.
  expect(sizes.length).toBeLessThanOrEqual(12 * 5);
  expect(text.split("at least 25 nodes")).toHaveLength(2);
});

test("a search remembers that size", async () => {
  const { pool, sizes } = poolWith(5);
  await search("--challenge 3b --no-faults --time-limit 1 --test-count 40", pool);
  expect(sizes.slice(-20)).toEqual(Array(20).fill(5));
});

test("a message to a node that the base test lacks is still a violation", async () => {
  const { finding } = await search("--challenge 3b --test-count 2", poolWith(6).pool);
  expect(finding?.failure.text).toContain('unknown node "n5"');
});

test.each([
  [2, [1, 2]],
  [3, [1, 2, 3]],
  [25, [1, 2, 3, 9, 25]],
])("a replay with %d built-in peers tries the sizes %j", async (peerCount, expected) => {
  const { pool, sizes } = poolWith(peerCount);
  const spec = scriptedSpec("--node-count 1", "0s broadcast 0 at n0");
  const failure = { kind: "missing", type: "value", title: "lost value" } as const;
  const saved = { path: "", spec, base: parseSpec("--node-count 25"), failure, runCount: 1 };
  expect(isClean(await replayFinding(saved, pool, NEVER_ABORTED))).toBe(true);
  expect(sizes).toEqual(expected);
});
