/**
 * Tests one gossiping node, n1, by feeding it scripted `push` messages from its peers. In those
 * messages, `ask` marks a sync request, `re` marks a sync response, and `runs` holds log segments
 * as `[node, incarnation, first index, values]`. `echo` holds a timestamp that n1 sent earlier.
 */

import { describe, expect, test } from "bun:test";
import { MAX_TICK_MS } from "../../../src/broadcast/gossip/config.ts";
import { type Gossip } from "../../../src/broadcast/gossip/gossip.ts";
import { PROTOCOL_VERSION } from "../../../src/broadcast/gossip/wire.ts";
import { BroadcastServer } from "../../../src/broadcast/server.ts";
import { tree } from "../../../src/broadcast/strategies/tree.ts";
import { Node } from "../../../src/node/node.ts";
import { MemoryHost } from "../../../src/testing/memory-host.ts";
import { init, line, push, topology } from "../../support/messages.ts";
import { type Envelope, startNode, takeMessages, type TestNode } from "../fixtures.ts";

interface TreeNode extends TestNode {
  readonly gossip: Gossip;
}

/** Starts n1 with the `tree` strategy, and discards the sync request that it sends at time 0. */
function startTree(nodeIds: readonly string[] = ["n1", "n2"]): TreeNode {
  const host = new MemoryHost();
  const node = new Node(host);
  const started: Gossip[] = [];
  new BroadcastServer(node, (context) => started.push(tree(context)));
  node.receive(init(nodeIds));
  node.receive(topology([]));
  host.take();
  const [gossip] = started;
  if (gossip === undefined) throw new Error("The strategy did not start");
  return { host, node, gossip };
}

function emptyPush(src: string, fields: object): string {
  return line(src, { type: "push", v: PROTOCOL_VERSION, runs: [], total: 0, at: 0, ...fields });
}

function broadcast(value: unknown): string {
  return line("c1", { type: "broadcast", message: value });
}

/** Advances the clock, and returns the messages sent in the meantime. */
function sentDuring({ host, node }: TestNode, durationMs: number): Envelope[] {
  host.pass(durationMs, node);
  return takeMessages(host);
}

describe("RTT estimate", () => {
  test("takes a sample from an echoed timestamp", () => {
    const { host, node, gossip } = startTree();
    host.pass(200, node);
    node.receive(push([], { re: true, echo: 0 }));
    expect(gossip.rtt).toMatchObject({ sampleCount: 1, smoothedMs: 200 });
  });

  test("ignores a round trip that spans a stall of this process, then resumes sampling", () => {
    const { host, node, gossip } = startTree();
    // Time passes without any timer firing, as it does in a suspended process.
    host.nowMs = 3000;
    node.receive(push([], { re: true, echo: 0 }));
    expect(gossip.rtt.sampleCount).toBe(0);
    host.pass(50, node);
    node.receive(push([], { echo: 3000 }));
    expect(gossip.rtt).toMatchObject({ sampleCount: 1, smoothedMs: 50 });
  });

  test("ignores a timestamp from the future", () => {
    const { node, gossip } = startTree();
    node.receive(push([], { re: true, echo: 90_000 }));
    expect(gossip.rtt.sampleCount).toBe(0);
  });

  test("caps an unusually long round trip", () => {
    const { host, node, gossip } = startTree();
    host.pass(60_000, node);
    node.receive(push([], { re: true, echo: 0 }));
    expect(gossip.rtt.smoothedMs).toBe(MAX_TICK_MS);
  });
});

describe("backoff", () => {
  test.each([10, 140, 600, 3000])("settles at 3.5 to 7 s between retries (RTT %d ms)", (rttMs) => {
    const { host, node, gossip } = startTree(["n0", "n1"]);
    for (let i = 0; i < 20; i++) gossip.rtt.addSample(rttMs);
    host.pass(3_600_000, node);
    host.take();
    const retriesMs = sentDuring({ host, node }, 60_000).map(({ body }) => Number(body["at"]));
    const gapsMs = retriesMs.slice(1).map((timeMs, i) => timeMs - (retriesMs[i] ?? NaN));
    expect(gapsMs.length).toBeGreaterThan(5);
    expect(Math.min(...gapsMs)).toBeGreaterThanOrEqual(3500);
    expect(Math.max(...gapsMs)).toBeLessThanOrEqual(7000);
  });
});

describe("size limits", () => {
  const anyIncarnation = expect.any(Number);

  test("a sync request reports only the log's length if the values are too large to resend", () => {
    const child = startTree(["n0", "n1"]);
    child.node.receive(broadcast("x".repeat(20_000)));
    child.host.take();
    expect(sentDuring(child, 700)).toMatchObject([
      { dest: "n0", body: { ask: true, runs: [["n1", anyIncarnation, 1, []]] } },
    ]);
  });

  test("a truncated segment is followed by an empty segment that gives the log's full length", () => {
    const root = startTree();
    for (const letter of "abc") root.node.receive(broadcast(letter.repeat(300_000)));
    const twoValues = [expect.any(String), expect.any(String)];
    expect(sentDuring(root, 0)[0]?.body["runs"]).toEqual([
      ["n1", anyIncarnation, 0, twoValues],
      ["n1", anyIncarnation, 3, []],
    ]);
  });
});

describe("the tree strategy", () => {
  test("sends no batches to a child that is presumed dead, and sends the missed values once the child responds", () => {
    const root = startTree();
    sentDuring(root, 10_000);
    root.node.receive(broadcast(7));
    expect(sentDuring(root, 0)).toEqual([]);
    root.node.receive(push([], { re: true, ack: true }));
    expect(takeMessages(root.host)).toMatchObject([
      { dest: "n2", body: { runs: [["n1", expect.any(Number), 0, [7]]] } },
    ]);
  });

  test("a child that returns to its preferred parent notifies its substitute parent", () => {
    // The preferred parent of n1 is n0. While n0 is silent, n1 adopts n2 as a substitute.
    const child = startTree(["n0", "n1", "n2"]);
    sentDuring(child, 10_000);
    child.node.receive(emptyPush("n2", { re: true, root: "n0" }));
    expect(takeMessages(child.host)).toMatchObject([{ dest: "n2", body: { ack: true } }]);
    child.node.receive(emptyPush("n0", { re: true, root: "n0" }));
    expect(takeMessages(child.host).map(({ dest, body }) => [dest, body["ack"]])).toEqual([
      ["n2", undefined],
      ["n0", true],
    ]);
  });
});

describe("the direct strategy", () => {
  test("delays an acknowledgement by three seconds, then sends it in a message with no values", () => {
    const receiver = startNode("direct");
    receiver.node.receive(push([["n2", 5, 0, [7]]], { ack: true }));
    expect(sentDuring(receiver, 3000)).toEqual([]);
    expect(sentDuring(receiver, 1000)).toMatchObject([
      { dest: "n2", body: { runs: [["n2", 5, 1, []]] } },
    ]);
  });
});
