/**
 * Tests that each acknowledged value survives a restart, and keeps its position in the log of the
 * node that accepted the value. An incarnation is one run of a node's process, from start to exit.
 * On disk, a `life` record marks the start of each incarnation.
 */

import { describe, expect, test } from "bun:test";
import { STRATEGY_NAMES, type StrategyName } from "../../src/broadcast/strategies/index.ts";
import { makeNode } from "../../src/broadcast/make-node.ts";
import { init, line, push, topology } from "../support/messages.ts";
import { parseEnvelope, readValues, seededHost, takeMessages, type TestNode } from "./fixtures.ts";

const NODE_IDS = ["n1", "n2", "n3"];

/** Values from clients and from peers, including a duplicate and some that are not integers. */
const LINES: readonly string[] = [
  topology(["n2", "n3"]),
  line("c1", { type: "broadcast", message: 1, msg_id: 10 }),
  line("c1", { type: "broadcast", message: { a: ["€", 1.5] }, msg_id: 11 }),
  push([["n2", 5, 0, [20, 21]]]),
  line("n3", { type: "broadcast", message: 30, msg_id: 1 }),
  line("c1", { type: "broadcast", message: 1, msg_id: 12 }),
  line("c1", { type: "broadcast", message: "end", msg_id: 13 }),
];

let bootCount = 0;

/** Starts a new incarnation of a node on the given disk. */
function boot(disk: string[] | undefined, strategy: StrategyName = "tree", id = "n1"): TestNode {
  const host = seededHost(bootCount++);
  host.disk = disk;
  const node = makeNode(host, { strategy });
  node.receive(init(NODE_IDS, id));
  return { host, node };
}

function broadcast({ node }: TestNode, value: number): void {
  node.receive(line("c1", { type: "broadcast", message: value, msg_id: value }));
}

/** Returns the `msg_id` of each broadcast acknowledged since the last call. */
function takeAcks({ host }: TestNode): number[] {
  return takeMessages(host)
    .filter(({ body }) => body["type"] === "broadcast_ok")
    .map(({ body }) => Number(body["in_reply_to"]));
}

/** Connects the nodes for ten seconds, and returns the lines that they exchanged. */
function exchange(nodes: readonly TestNode[]): string[] {
  const delivered: string[] = [];
  for (let step = 0; step < 1000; step++) {
    for (const { host, node } of nodes) host.pass(10, node);
    for (const { host } of nodes) {
      for (const text of host.lines.splice(0)) {
        const { dest } = parseEnvelope(text);
        const target = nodes.find(({ node }) => node.id === dest);
        if (target === undefined) continue;
        delivered.push(text);
        target.node.receive(text);
      }
    }
  }
  return delivered;
}

describe.each(STRATEGY_NAMES)("%s", (strategy) => {
  test("restores its values after a restart", () => {
    const disk: string[] = [];
    const first = boot(disk, strategy);
    for (const input of LINES) first.node.receive(input);
    const before = readValues(first);
    expect(before.length).toBeGreaterThanOrEqual(4);
    const second = boot(disk, strategy);
    expect(readValues(second)).toEqual(before);
    second.node.receive(line("c1", { type: "broadcast", message: 2, msg_id: 14 }));
    expect(readValues(boot(disk, strategy)).toSorted()).toEqual([...before, 2].toSorted());
  });

  test("does not persist duplicates", () => {
    const disk: string[] = [];
    const { node } = boot(disk, strategy);
    for (const input of LINES) node.receive(input);
    const { length } = disk;
    for (const input of LINES) node.receive(input);
    expect(disk.length).toBe(length);
  });

  test("writes records that every other strategy can restore", () => {
    const disk: string[] = [];
    const first = boot(disk, strategy);
    for (const input of LINES) first.node.receive(input);
    for (const other of STRATEGY_NAMES) {
      expect(readValues(boot([...disk], other)).toSorted()).toEqual(readValues(first).toSorted());
    }
  });
});

test("a restarted node restores its neighbours instead of falling back to the default grid topology", () => {
  const disk: string[] = [];
  boot(disk, "retry").node.receive(topology(["n3"]));
  const { host, node } = boot(disk, "retry");
  host.take();
  node.receive(line("c1", { type: "broadcast", message: 7 }));
  expect(host.lines).toEqual([expect.stringContaining('"dest":"n3"')]);
});

test("a restarted node forwards its restored values again", () => {
  const disk: string[] = [];
  const first = boot(disk, "flood");
  first.node.receive(topology(["n3"]));
  broadcast(first, 7);
  expect(boot(disk, "flood").host.lines).toContainEqual(expect.stringContaining('"message":7'));
});

describe("a restarted `direct` node", () => {
  test.each([
    ["its own", line("c1", { type: "broadcast", message: 7, msg_id: 1 })],
    ["a peer's", push([["n2", 5, 0, [7]]])],
  ])("syncs with every peer right after init_ok if it restored %s value", (_, input) => {
    const disk: string[] = [];
    boot(disk, "direct").node.receive(input);
    expect(takeMessages(boot(disk, "direct").host)).toMatchObject([
      { body: { type: "init_ok" } },
      { dest: "n2", body: { type: "push", ask: true } },
      { dest: "n3", body: { type: "push", ask: true } },
    ]);
  });

  test.each([
    ["an empty disk", []],
    ["no disk", undefined],
  ])("with %s sends nothing before its first message, and starts no sync then", (_, disk) => {
    const idle = boot(disk, "direct");
    idle.host.pass(60_000, idle.node);
    expect(takeMessages(idle.host)).toMatchObject([{ body: { type: "init_ok" } }]);
    // Start again, because a random sync is due by now.
    const { host, node } = boot(disk, "direct");
    node.receive(topology([]));
    expect(takeMessages(host).map(({ body }) => body["type"])).toEqual(["init_ok", "topology_ok"]);
  });
});

test("a node without a disk restarts with no values", () => {
  const { node } = boot(undefined);
  for (const input of LINES) node.receive(input);
  expect(readValues(boot(undefined))).toEqual([]);
});

test("a node persists its incarnation, its neighbours, its own values and segments of its peers' logs", () => {
  const disk: string[] = [];
  const { node } = boot(disk);
  for (const input of LINES) node.receive(input);
  expect(disk).toEqual([
    expect.stringMatching(/^\{"life":\d+\}$/),
    '{"neighbours":["n2","n3"]}',
    "1",
    '"{\\"a\\":[\\"€\\",1.5]}"',
    '["n2",5,0,[20,21]]',
    "30",
    '"\\"end\\""',
  ]);
});

test.each(["null", "1.5", '"{"', '["n9",1,0,[1]]', '{"life":"x"}', "[]"])(
  "a node replies to init with an error if its disk holds the corrupt record %s",
  (record) => {
    const { host } = boot([record]);
    expect(host.lines).toEqual([expect.stringContaining('"type":"error"')]);
  },
);

test.each(["tree", "direct", "retry"] as const)(
  "%s retains every acknowledged value, no matter which record was the last to be written before a crash",
  (strategy) => {
    const values = new Map<number, unknown>([
      [10, 1],
      [11, { a: ["€", 1.5] }],
      [13, "end"],
    ]);
    const disk: string[] = [];
    const running = boot(disk, strategy);
    running.host.take();
    /** Each acknowledged value, with the number of records on disk at that moment. */
    const acked: [count: number, value: unknown][] = [];
    for (const input of LINES) {
      running.node.receive(input);
      for (const id of takeAcks(running)) {
        if (values.has(id)) acked.push([disk.length, values.get(id)]);
      }
    }
    expect(acked.length).toBe(3);
    for (let count = 0; count <= disk.length; count++) {
      const restored = readValues(boot(disk.slice(0, count), strategy));
      for (const [ackedAt, value] of acked) {
        if (count >= ackedAt) expect(restored).toContainEqual(value);
      }
    }
  },
);

test("the cluster converges after a node restarts from a stale backup", () => {
  const disk: string[] = [];
  const peer = boot([], "tree", "n2");
  const first = boot(disk);
  peer.node.receive(topology([], "n2"));
  first.node.receive(topology([]));
  for (const value of [1, 2]) broadcast(first, value);
  const backup = [...disk];
  for (const value of [3, 4]) broadcast(first, value);
  exchange([first, peer]);
  expect(readValues(peer).toSorted()).toEqual([1, 2, 3, 4]);
  // The backup lacks 3 and 4. If the restart did not begin a new incarnation, 5 and 6 would get the
  // log indexes that 3 and 4 already have.
  const second = boot(backup);
  for (const value of [5, 6]) broadcast(second, value);
  exchange([second, peer]);
  const all = [1, 2, 3, 4, 5, 6];
  expect(readValues(peer).toSorted()).toEqual(all);
  expect(readValues(second).toSorted()).toEqual(all);
  // The recovered values have been persisted again.
  expect(readValues(boot(backup)).toSorted()).toEqual(all);
});

test("a restarted node receives only the values that it lacks", () => {
  const disk: string[] = [];
  const first = boot(disk);
  const peer = boot([], "tree", "n2");
  first.node.receive(topology([]));
  peer.node.receive(topology([], "n2"));
  for (let value = 0; value < 50; value++) broadcast(first, value);
  exchange([first, peer]);
  peer.node.receive(line("c1", { type: "broadcast", message: 99 }, "n2"));
  const second = boot(disk);
  const fromPeer = exchange([second, peer]).filter((text) => text.startsWith('{"src":"n2"'));
  expect(readValues(second)).toContain(99);
  expect(fromPeer.filter((text) => text.includes("[0,1,"))).toEqual([]);
});

test("a node republishes restored values that lie beyond a gap in a peer's log", () => {
  // Older releases wrote disks like this one. In n3's log, 7 is at index 0 and 9 is at index 5. The
  // entries between them are missing, so the node republishes 9 by appending it to its own log.
  const disk = ['{"life":1}', '["n3",4712,0,[7]]', '["n3",4712,5,[9]]'];
  const first = boot(disk);
  expect(readValues(first)).toEqual([7, 9]);
  const peer = boot([], "tree", "n2");
  peer.node.receive(topology([], "n2"));
  exchange([first, peer]);
  expect(readValues(peer).toSorted()).toEqual([7, 9]);
  expect(readValues(boot(disk)).toSorted()).toEqual([7, 9]);
});

test("a node that has republished values from beyond a gap keeps its own log consistent across a restart", () => {
  const disk = ['{"life":1}', '["n3",4712,0,[7]]', '["n3",4712,5,[9]]'];
  const first = boot(disk);
  const peer = boot([], "tree", "n2");
  for (const { node } of [first, peer]) node.receive(topology([], node.id));
  exchange([first, peer]);
  broadcast(first, 1);
  exchange([boot(disk), peer]);
  expect(readValues(peer).toSorted()).toEqual([1, 7, 9]);
});

test("a node appends a value to the disk before it sends the acknowledgement", () => {
  const disk: string[] = [];
  const running = boot(disk);
  running.node.receive(topology([]));
  const diskAtWrite: string[][] = [];
  running.host.write = () => diskAtWrite.push([...disk]);
  broadcast(running, 7);
  expect(diskAtWrite).toEqual([expect.arrayContaining(["7"])]);
});
