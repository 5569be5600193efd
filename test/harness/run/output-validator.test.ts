import { describe, expect, test } from "bun:test";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { completeOptions, type TestOptions } from "../../../src/harness/workloads/test-options.ts";
import { type Outcome } from "../../../src/harness/run/outcome.ts";
import { runVirtual } from "../../support/runs.ts";
import { interceptRequests, nodeThatWrites } from "../node-programs.ts";

function run(makeProgram: NodeFactory, options: Partial<TestOptions> = {}): Promise<Outcome> {
  const defaults = { timeLimitSeconds: 2, rate: 20, seed: 3, nodes: ["n1", "n2", "n3"] };
  return runVirtual(completeOptions({ ...defaults, ...options }), makeProgram);
}

// Faithful mode handles a protocol violation as Maelstrom does, by muting the node. All further
// output from a muted node is ignored.
describe("in faithful mode", () => {
  test("a node that violates the protocol is muted, and the test continues", async () => {
    const { end, violations, history } = await run(nodeThatWrites("not JSON"), {
      isFaithful: true,
    });
    expect(end).toBe("complete");
    expect(violations.length).toBe(1);
    const final = history.filter(({ isFinal, type }) => isFinal && type !== "invoke");
    const failed = final.filter(({ type }) => type === "fail");
    expect([final.length, failed.length]).toEqual([3, 1]);
  });

  // A client disconnects when its request times out, which happens after 5 s.
  test("a node that replies to a disconnected client is muted", async () => {
    const late = interceptRequests("broadcast", ({ message, node, pass }) => {
      if (message.dest === "n1") node.after(6000, pass);
      else pass();
    });
    const { violations } = await run(late, { isFaithful: true, timeLimitSeconds: 20 });
    expect(violations.map(({ kind, node }) => `${kind} ${node}`)).toEqual(["late-answer n1"]);
  });
});

test("a node's CRLF line endings are accepted without a warning", async () => {
  const { end, warnings } = await run(
    nodeThatWrites('{"src":"n1","dest":"n3","body":{"type":"x"}}\r'),
  );
  expect([end, warnings]).toEqual(["complete", []]);
});
