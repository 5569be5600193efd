import { expect, test } from "bun:test";
import { BroadcastServer } from "../../src/broadcast/server.ts";
import { STRATEGIES } from "../../src/broadcast/strategies/index.ts";
import { Node } from "../../src/node/node.ts";
import { MemoryHost } from "../../src/testing/memory-host.ts";
import { init, line, message, topology } from "../support/messages.ts";
import { startNode } from "./fixtures.ts";

/** The request with which the `retry` strategy forwards the value 5. */
function request(dest: string, msgId: number): unknown {
  return message(dest, { type: "broadcast", message: 5, msg_id: msgId });
}

test("the retry strategy sends a new request every second until the neighbour acknowledges", () => {
  const { host, node } = startNode("retry", ["n2", "n3"]);
  node.receive(line("c2", { type: "broadcast", message: 5 }));
  expect(host.take()).toEqual([request("n2", 1), request("n3", 2)]);
  node.receive(line("n3", { type: "broadcast_ok", in_reply_to: 2 }));
  host.pass(999, node);
  expect(host.take()).toEqual([]);
  host.pass(1001, node);
  expect(host.take()).toEqual([request("n2", 3), request("n2", 4)]);
  node.receive(line("n2", { type: "broadcast_ok", in_reply_to: 1 }));
  host.pass(60_000, node);
  expect([host.take(), host.wakeMs]).toEqual([[], Infinity]);
});

test("the retry strategy never gives up, however long a partition lasts", () => {
  const { host, node } = startNode("retry", ["n2"]);
  node.receive(line("c2", { type: "broadcast", message: 5 }));
  host.pass(600_000, node);
  expect(host.take().length).toBe(601);
});

test("the retry strategy does not treat an error reply as an acknowledgement", async () => {
  const { host, node } = startNode("retry", ["n2"]);
  node.receive(line("c2", { type: "broadcast", message: 5 }));
  host.take();
  node.receive(line("n2", { type: "error", in_reply_to: 1, code: 11, text: "not yet" }));
  await Bun.sleep(0);
  host.pass(1000, node);
  expect(host.take()).toEqual([message("n2", { type: "broadcast", message: 5, msg_id: 2 })]);
});

// The `resend` strategy identifies its requests by a `g_id` field instead of a `msg_id`.
test("replies with gossip_ok to a broadcast that has a g_id", () => {
  const { host, node } = startNode("flood", []);
  node.receive(line("n2", { type: "broadcast", message: 1, g_id: 7 }));
  expect(host.take()).toEqual([message("n2", { type: "gossip_ok", g_id: 7 })]);
});

test("the resend strategy retries every second until the recipient acknowledges the g_id", () => {
  const { host, node } = startNode("resend", ["n2", "n3"]);
  node.receive(line("c2", { type: "broadcast", message: 5 }));
  const toN2 = message("n2", { type: "broadcast", message: 5, g_id: 1 });
  const toN3 = message("n3", { type: "broadcast", message: 5, g_id: 2 });
  expect(host.take()).toEqual([toN2, toN3]);
  node.receive(line("n3", { type: "gossip_ok", g_id: 2 }));
  node.receive(line("n3", { type: "gossip_ok", g_id: 1 }));
  node.receive(line("n2", { type: "gossip_ok", g_id: 77 }));
  host.pass(1000, node);
  expect(host.take()).toEqual([toN2]);
  node.receive(line("n2", { type: "gossip_ok", g_id: 1 }));
  host.pass(60_000, node);
  expect([host.take(), host.wakeMs]).toEqual([[], Infinity]);
});

test("every strategy stores each broadcast, and acknowledges those with a msg_id or g_id", () => {
  for (const [name, { make }] of Object.entries(STRATEGIES)) {
    const host = new MemoryHost();
    const node = new Node(host);
    new BroadcastServer(node, make);
    node.receive(init(["n1", "n2"]));
    node.receive(topology([]));
    host.take();
    node.receive(line("n2", { type: "broadcast", message: 1 }));
    node.receive(line("n2", { type: "broadcast", message: 2, msg_id: 8 }));
    node.receive(line("n2", { type: "broadcast", message: 3, g_id: 9 }));
    node.receive(line("c1", { type: "read", msg_id: 4 }));
    const replies = host.take().filter((sent) => /_ok/.test(JSON.stringify(sent)));
    expect([name, ...replies]).toEqual([
      name,
      message("n2", { type: "broadcast_ok", in_reply_to: 8 }),
      message("n2", { type: "gossip_ok", g_id: 9 }),
      message("c1", { type: "read_ok", messages: [1, 2, 3], in_reply_to: 4 }),
    ]);
  }
});

/** The message with which n2 forwards the value 5. */
function forwarded(dest: string): unknown {
  return message(dest, { type: "broadcast", message: 5 }, "n2");
}

test("uses a grid if no topology arrives within 1 s, but adopts a topology that arrives later", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  new BroadcastServer(node, STRATEGIES.relay.make);
  node.receive(init(["n1", "n2", "n3", "n4", "n5"], "n2"));
  host.pass(5000, node);
  expect(host.take()).toEqual([message("c0", { type: "init_ok", in_reply_to: 1 }, "n2")]);
  node.receive(line("n1", { type: "broadcast", message: 5 }, "n2"));
  host.pass(999, node);
  expect(host.take()).toEqual([]);
  host.pass(1, node);
  expect(host.take()).toEqual([forwarded("n5"), forwarded("n3")]);
  node.receive(topology(["n3", "n4"], "n2"));
  expect(host.take()).toEqual([
    forwarded("n4"),
    message("c1", { type: "topology_ok", in_reply_to: 1 }, "n2"),
  ]);
});

test("the storm strategy logs a warning when it starts", () => {
  expect(startNode("storm").host.logged).toEqual([
    "warn The storm strategy forwards every value forever. Expect requests to time out.",
  ]);
});

test("logs the neighbours, and warns about any that are not peers", () => {
  const host = new MemoryHost("info");
  const node = new Node(host);
  new BroadcastServer(node, STRATEGIES.flood.make);
  node.receive(init(["n1", "n2"]));
  node.receive(topology(["n1", "n9", "n2"]));
  expect(host.logged.slice(1)).toEqual([
    "warn Ignoring neighbours that are not peers of this node: n1, n9",
    "info neighbours: n2",
  ]);
});

test("ignores a g_id from a client", () => {
  const { host, node } = startNode("flood");
  node.receive(line("c2", { type: "broadcast", message: 1, g_id: 7 }));
  expect([host.take(), host.logged]).toEqual([[], []]);
});

test("forwards a value once, even if the value arrived twice while the topology was unknown", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  new BroadcastServer(node, STRATEGIES.flood.make);
  node.receive(init(["n1", "n2"], "n2"));
  host.take();
  node.receive(line("c2", { type: "broadcast", message: 5 }, "n2"));
  node.receive(line("c3", { type: "broadcast", message: 5 }, "n2"));
  host.pass(1000, node);
  expect(host.take()).toEqual([forwarded("n1")]);
});
