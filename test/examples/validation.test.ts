/** The TypeScript examples reject malformed requests instead of acknowledging them. */

import { expect, test } from "bun:test";
import { type Host, type Node } from "eddy";
import { makeNode as counterGossip } from "../../src/examples/counter-gossip.ts";
import { makeNode as counterSeqKv } from "../../src/examples/counter-seq-kv.ts";
import { makeNode as echo } from "../../src/examples/echo.ts";
import { makeNode as gSet } from "../../src/examples/g-set.ts";
import { makeNode as linKvProxy } from "../../src/examples/lin-kv-proxy.ts";
import { makeNode as lists } from "../../src/examples/lists.ts";
import { makeNode as log } from "../../src/examples/log.ts";
import { makeNode as registers } from "../../src/examples/registers.ts";
import { MemoryHost } from "../../src/testing/memory-host.ts";
import { init, INIT_OK, line } from "../support/messages.ts";

test.each<[string, object, (host: Host) => Node]>([
  ["echo.ts", { type: "echo" }, echo],
  ["g-set.ts", { type: "add" }, gSet],
  ["g-set.ts", { type: "gossip", values: 1 }, gSet],
  ["counter-gossip.ts", { type: "add", delta: "1" }, counterGossip],
  ["counter-gossip.ts", { type: "gossip", parts: { n2: { operations: 1 } } }, counterGossip],
  ["counter-seq-kv.ts", { type: "add", delta: 0.5 }, counterSeqKv],
  ["lin-kv-proxy.ts", { type: "read" }, linKvProxy],
  ["lin-kv-proxy.ts", { type: "write", key: 1 }, linKvProxy],
  ["lin-kv-proxy.ts", { type: "cas", key: 1, from: 2 }, linKvProxy],
  ["lists.ts", { type: "txn" }, lists],
  ["lists.ts", { type: "txn", txn: [["w", 1, 2]] }, lists],
  ["lists.ts", { type: "txn", txn: [["append", 1]] }, lists],
  ["log.ts", { type: "send", key: "k" }, log],
  ["log.ts", { type: "poll", offsets: { k: -1 } }, log],
  ["log.ts", { type: "commit_offsets" }, log],
  ["log.ts", { type: "list_committed_offsets", keys: "k" }, log],
  ["registers.ts", { type: "txn", txn: [["append", 1, 2]] }, registers],
  ["registers.ts", { type: "txn", txn: [7] }, registers],
  ["registers.ts", { type: "gossip", writes: [{ key: 1, value: 2 }] }, registers],
])("%s rejects %j", (_, body, makeNode) => {
  const host = new MemoryHost();
  const node = makeNode(host);
  node.receive(init());
  node.receive(line("c1", { ...body, msg_id: 2 }));
  host.pass(0, node);
  expect(host.take()).toMatchObject([INIT_OK, { dest: "c1", body: { type: "error", code: 12 } }]);
});
