/** The names of the nodes in a search's smaller clusters, and in its findings. */

import { expect, test } from "bun:test";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { inProcessPool } from "../../support/runs.ts";
import { search } from "../../support/search.ts";
import { echoNode, interceptRequests, reply } from "../node-programs.ts";

test.each([
  ["-w echo", ["n1", "n2", "n3", "n4", "n5"]],
  ["--challenge 3b -w echo", ["n0", "n1", "n2", "n3", "n4"]],
])("a search with %s takes the first of %j", async (args, names) => {
  const clusters: (readonly string[])[] = [];
  const pool = inProcessPool(() => echoNode, {
    hasRealTime: true,
    onTrial: ({ spec }) => void clusters.push(spec.nodes),
  });
  await search(`${args} --time-limit 1 --test-count 8`, pool);
  expect(clusters).toContainEqual(names.slice(0, 2));
  expect(clusters).toEqual(clusters.map(({ length }) => names.slice(0, length)));
});

/**
 * If `isBuggy`, the node gets the search's requests wrong. It gets the shrinker's guesses right, so
 * shrinking has to start from the recorded run.
 */
function wrongEcho(isBuggy: (nodes: readonly string[]) => boolean): NodeFactory {
  return interceptRequests("echo", (call) => {
    const { echo } = call.message.body;
    const isWrong = isBuggy(call.node.nodeIds) && /\d\d/u.test(String(echo));
    reply(call, { type: "echo_ok", echo: isWrong ? "wrong" : echo });
  });
}

const needsTwoNodes = wrongEcho(({ length }) => length === 2);
const needsN2 = wrongEcho((nodes) => nodes.includes("n2"));

test.each([
  ["is renamed from n0 if it fails there too", "-w echo", needsTwoNodes, "n0,n1"],
  ["keeps the names that its failure needs", "-w echo", needsN2, "n1,n2"],
  ["keeps the names of the whole test", "-w echo --nodes n1,n2", needsTwoNodes, "n1,n2"],
])("a finding on n1 and n2 %s", async (_, args, node, expected) => {
  const pool = inProcessPool(() => node);
  const { finding, conclusion } = await search(`${args} --test-count 1`, pool);
  expect(finding?.trial.spec.nodes).toEqual(["n1", "n2"]);
  expect(conclusion?.shrunk?.trial.spec.nodes.join()).toBe(expected);
});
