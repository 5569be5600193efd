/**
 * Tests the message exchanges of the `tree` and `direct` strategies, as described in
 * src/broadcast/gossip/README.md.
 *
 * Each node's values form a log, of which every other node keeps a copy. In a trace, `n3 0:[7]` is
 * the value 7 at index 0 of n3's log. `n3 1` reports that the sender's copy of n3's log has length
 * 1. A trailing `ack` means that the sender asks for an acknowledgement.
 */

import { expect, test } from "bun:test";
import { Cluster } from "./cluster.ts";

const FOUR_NODES = ["n0", "n1", "n2", "n3"];

test("sends a value up to the root at once, then down to the other nodes", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.broadcast("n3", 7);
  cluster.advance(2300);
  expect(cluster.takeTrace()).toEqual([
    "n3 → n0  delta n3 0:[7], ack",
    "n0 → n1  delta n3 0:[7]",
    "n0 → n2  delta n3 0:[7]",
    "n3 → n0  sync n3 0:[7], ack",
    "n0 → n3  sync-ok n3 1",
  ]);
  expect(cluster.readAll()).toEqual([[7], [7], [7], [7]]);
});

test("sends each child one delta per batching window, with both values and acknowledgements", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.broadcast("n0", 0);
  cluster.advance(210);
  cluster.takeTrace();
  cluster.broadcast("n1", 1);
  cluster.broadcast("n2", 2);
  cluster.advance(350);
  expect(cluster.takeTrace()).toEqual([
    "n1 → n0  delta n1 0:[1], ack",
    "n2 → n0  delta n2 0:[2], ack",
    "n0 → n1  delta n1 1 n2 0:[2]",
    "n0 → n2  delta n1 0:[1] n2 1",
    "n0 → n3  delta n1 0:[1] n2 0:[2]",
  ]);
});

test("resends an unacknowledged value in a sync request", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.shouldDrop = (src) => src === "n2";
  cluster.broadcast("n2", 7);
  cluster.advance(150);
  cluster.shouldDrop = () => false;
  cluster.advance(2500);
  expect(cluster.takeTrace().slice(0, 3)).toEqual([
    "n2 → n0  delta n2 0:[7], ack",
    "n2 → n0  sync n2 0:[7], ack",
    "n0 → n2  sync-ok n2 1",
  ]);
  expect(cluster.readAll()).toEqual([[7], [7], [7], [7]]);
});

test("buffers an out-of-order value, and syncs to fill the gap", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.shouldDrop = (_, dest) => dest === "n1";
  cluster.broadcast("n3", 7);
  cluster.advance(250);
  cluster.shouldDrop = () => false;
  cluster.broadcast("n3", 8);
  cluster.advance(400);
  expect(cluster.read("n1")).toEqual([]);
  cluster.takeTrace();
  cluster.advance(1000);
  expect(cluster.takeTrace()).toContain("n0 → n1  sync-ok n3 0:[7 8]");
  expect(cluster.readAll()).toEqual([
    [7, 8],
    [7, 8],
    [7, 8],
    [7, 8],
  ]);
});

test("detects a lost batch from the value count in the next batch, even if the batches extend different logs", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.shouldDrop = (_, dest) => dest === "n1";
  cluster.broadcast("n3", 7);
  cluster.advance(250);
  cluster.shouldDrop = () => false;
  cluster.broadcast("n2", 8);
  cluster.advance(1500);
  expect(cluster.read("n1")).toEqual([8, 7]);
});

test("recovers from the loss of the last batch, because the parent probes its children", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.shouldDrop = (_, dest) => dest === "n1";
  cluster.broadcast("n0", 7);
  cluster.advance(150);
  cluster.shouldDrop = () => false;
  cluster.takeTrace();
  cluster.advance(3000);
  expect(cluster.takeTrace().slice(-3)).toContain("n0 → n1  delta n0 0:[7]");
  expect(cluster.readAll()).toEqual([[7], [7], [7], [7]]);
});

test("uses the live node with the lowest ID as the root until the original root restarts", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.kill("n0");
  cluster.broadcast("n3", 7);
  cluster.advance(8000);
  expect(cluster.takeTrace()).toContain("n3 → n1  delta, ack");
  cluster.broadcast("n2", 8);
  cluster.advance(8000);
  expect([cluster.read("n1"), cluster.read("n2"), cluster.read("n3")]).toEqual([
    [7, 8],
    [7, 8],
    [7, 8],
  ]);
  cluster.start("n0");
  cluster.advance(8000);
  cluster.takeTrace();
  cluster.broadcast("n3", 9);
  cluster.advance(150);
  expect(cluster.takeTrace()[0]).toBe("n3 → n0  delta n3 1:[9], ack");
  expect(cluster.read("n0")).toEqual([7, 8, 9]);
});

test("brings a restarted child up to date after a heartbeat", () => {
  const cluster = new Cluster(FOUR_NODES);
  cluster.broadcast("n3", 7);
  cluster.advance(1500);
  cluster.kill("n1");
  cluster.start("n1");
  cluster.advance(11_000);
  expect(cluster.read("n1")).toEqual([7]);
});

test("the `direct` strategy sends to every node, and syncs with a node that does not acknowledge", () => {
  const cluster = new Cluster(["n0", "n1", "n2"], "direct");
  cluster.broadcast("n1", 5);
  expect(cluster.takeTrace()).toEqual([
    "n1 → n0  delta n1 0:[5], ack",
    "n1 → n2  delta n1 0:[5], ack",
  ]);
  cluster.shouldDrop = (src, dest) => src === "n1" && dest === "n2";
  cluster.broadcast("n1", 6);
  cluster.advance(150);
  cluster.shouldDrop = () => false;
  cluster.advance(10_000);
  expect(cluster.readAll()).toEqual([
    [5, 6],
    [5, 6],
    [5, 6],
  ]);
});
