import { describe, expect, test } from "bun:test";
import { Node } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { completeOptions, type TestOptions } from "../../../src/harness/workloads/test-options.ts";
import { type Outcome } from "../../../src/harness/run/outcome.ts";
import { runVirtual } from "../../support/runs.ts";
import { scriptedSpec } from "../../support/spec.ts";
import {
  interceptRequests,
  nodeThatWrites,
  reply,
  strategyNode,
  withRepeatedInit,
} from "../node-programs.ts";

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

test.each([
  ["echo", { type: "echo", echo: "a" }, ["late-answer"]],
  ["lin-kv", { type: "read", key: 0 }, []],
  ["unique-ids", { type: "generate" }, []],
  ["txn-list-append", { type: "txn", txn: [["r", 0, null]] }, []],
])("in %s, a late reply to a scenario's %j causes the warnings %j", async (name, body, kinds) => {
  const step = `0s ask n0 ${JSON.stringify(body)}`;
  const spec = { ...scriptedSpec(`-w ${name} --node-count 1`, step), timeLimitSeconds: 8 };
  const { warnings, history } = await runVirtual(spec, (host) => {
    const node = new Node(host);
    node.on(body.type, (request) => {
      node.after(6000, () => node.reply(request, { type: "error", code: 11 }));
    });
    return node;
  });
  expect(history[0]?.type).toBe("invoke");
  expect<readonly string[]>(warnings.map(({ kind }) => kind)).toEqual(kinds);
});

test.each([
  ["a peer", "n2", [{ nodes: ["n1"], errorCode: 13, reason: "bad" }]],
  ["a service", "lin-kv", []],
  ["the sender itself", "n1", []],
])("an error reply to %s (%s) gives the exceptions %j", async (_, dest, expected) => {
  const body = { type: "error", in_reply_to: 999, code: 13, text: "bad" };
  const { end, exceptions } = await run(nodeThatWrites(JSON.stringify({ src: "n1", dest, body })));
  expect(end).toBe("complete");
  expect(exceptions).toMatchObject(expected);
});

test("an error reply to a client gives no exception", async () => {
  const { history, exceptions } = await run(
    interceptRequests("broadcast", (call) => reply(call, { type: "error", code: 13, text: "bad" })),
  );
  expect(history.some(({ type }) => type === "info")).toBe(true);
  expect(exceptions).toEqual([]);
});

async function warningsOf(node: NodeFactory, ...steps: string[]): Promise<readonly string[]> {
  const spec = scriptedSpec("--node-count 1", ...steps, "1s broadcast 0 at n0");
  const { end, warnings } = await runVirtual(spec, node);
  expect(end).toBe("complete");
  return warnings.map(({ kind, count }) => `${kind} ×${count}`);
}

describe("the warning about a second reply to init", () => {
  const correct = strategyNode("relay");

  test.each([false, true])("is not a violation when faithful mode is %p", async (isFaithful) => {
    const { end, violations, warnings } = await run(withRepeatedInit(correct), { isFaithful });
    expect([end, violations]).toEqual(["complete", []]);
    expect(warnings).toMatchObject([{ kind: "repeated-init", count: 3 }]);
  });

  test("is given again after a restart", async () => {
    const steps = ["0s kill n0", "0.1s restart n0"];
    expect(await warningsOf(withRepeatedInit(correct), ...steps)).toEqual(["repeated-init ×2"]);
    expect(await warningsOf(correct, ...steps)).toEqual([]);
  });

  test("is the one about a late reply if the client has disconnected", async () => {
    const late = interceptRequests("init", (call) => {
      call.pass();
      call.node.after(100, () => reply(call, { type: "init_ok" }));
    });
    expect(await warningsOf(late)).toEqual(["late-answer ×1"]);
  });

  test("is not given for a restart during init", async () => {
    const slow = interceptRequests("init", ({ node, pass }) => void node.after(200, pass));
    const steps = ["0s kill n0", "0.1s restart n0", "0.2s kill n0", "0.3s restart n0"];
    expect(await warningsOf(slow, ...steps)).toEqual([]);
  });

  test("is not given if a scenario sends init again", async () => {
    const step = '0s ask n0 {"type":"init","node_id":"n0","node_ids":["n0"]}';
    expect(await warningsOf(correct, step, step)).toEqual([]);
  });

  test("is not given for messages to a node", async () => {
    const line = '{"src":"n0","dest":"n0","body":{"type":"init_ok","in_reply_to":1}}';
    const node = interceptRequests("init", ({ host, pass }) => {
      host.write(line);
      host.write(line);
      pass();
    });
    expect(await warningsOf(node)).toEqual([]);
  });

  test("is not given if the first message lacked in_reply_to", async () => {
    const node = interceptRequests("init", (call) => {
      reply(call, { type: "init_ok", in_reply_to: undefined });
      call.pass();
    });
    expect(await warningsOf(node)).toEqual(["unmatched-answer ×1"]);
  });
});

test.each([
  ["n0", ["n1", "n2"], true],
  ["n9", ["n1", "n2"], false],
  ["n0", ["a", "n1"], false],
])("that a message to %s among %j says which tests have an n0 is %p", async (dest, nodes, says) => {
  const line = JSON.stringify({ src: "n1", dest, body: { type: "hello" } });
  const { violations } = await run(nodeThatWrites(line), { nodes });
  expect(violations).toMatchObject([{ kind: "stranger", dest }]);
  expect(violations[0]?.message.includes("at n0 with --node-count or in a challenge")).toBe(says);
});
