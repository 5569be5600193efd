/** Tests that a delta skips the logs of finished origins, but never a log with something due. */

import { describe, expect, spyOn, test } from "bun:test";
import { type Gossip } from "../../../src/broadcast/gossip/gossip.ts";
import { BroadcastServer } from "../../../src/broadcast/server.ts";
import { direct } from "../../../src/broadcast/strategies/direct.ts";
import { tree } from "../../../src/broadcast/strategies/tree.ts";
import { type StrategyContext } from "../../../src/broadcast/strategy.ts";
import { Node } from "../../../src/node/node.ts";
import { MemoryHost } from "../../../src/testing/memory-host.ts";
import { init, line, push, topology } from "../../support/messages.ts";
import fc from "../../support/properties.ts";
import { takeMessages, type TestNode } from "../fixtures.ts";

interface GossipNode extends TestNode {
  readonly gossip: Gossip;
}

/** Starts n1, whose only peer is n2. */
function start(strategy: (context: StrategyContext) => Gossip): GossipNode {
  const host = new MemoryHost();
  const node = new Node(host);
  const started: Gossip[] = [];
  new BroadcastServer(node, (context) => started.push(strategy(context)));
  node.receive(init(["n1", "n2"]));
  node.receive(topology([]));
  const [gossip] = started;
  if (gossip === undefined) throw new Error("The strategy did not start");
  return { host, node, gossip };
}

function broadcast(value: number): string {
  return line("c1", { type: "broadcast", message: value });
}

/** A push of any kind from n2, with segments from four of its incarnations. */
const ANY_PUSH = fc
  .tuple(
    fc.array(fc.tuple(fc.nat(3), fc.nat(2), fc.constantFrom([], [7], [7, 8])), { maxLength: 3 }),
    fc.constantFrom({}, {}, {}, { ask: true }, { re: true }),
    fc.boolean(),
  )
  .map(([runs, kind, ack]) =>
    push(
      runs.map((run) => ["n2", ...run]),
      { ...kind, ack },
    ),
  );

describe.each([
  ["tree", tree],
  ["direct", direct],
])("%s", (name, strategy) => {
  test("sends and acknowledges new values without looking at finished logs", () => {
    const { host, node, gossip } = start(strategy);
    const finished = Array.from({ length: 100 }, (_, life) => ["n2", life, 0, [life]]);
    node.receive(push(finished, { re: true, ack: true }));
    node.receive(push(finished, { ask: true, ack: true }));
    host.pass(500, node);
    host.take();

    const lookups = spyOn(gossip.peer("n2").sent, "get");
    node.receive(push([["n2", 100, 0, [100]]], { ack: true }));
    node.receive(broadcast(101));
    host.pass(500, node);
    expect(takeMessages(host).map(({ body }) => body["runs"])).toEqual([
      [
        ["n1", expect.any(Number), 0, [101]],
        ["n2", 100, 1, []],
      ],
    ]);
    expect(new Set(lookups.mock.calls.map(([log]) => log)).size).toBe(2);
  });

  test("finds the same due values and acknowledgements as a scan of every log", () => {
    const step = fc.oneof(ANY_PUSH, ANY_PUSH, fc.nat(5).map(broadcast), fc.nat(4000));
    fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 40 }), (steps) => {
        const { host, node, gossip } = start(strategy);
        const peer = gossip.peer("n2");
        for (const lineOrMs of steps) {
          if (typeof lineOrMs === "string") node.receive(lineOrMs);
          else host.pass(lineOrMs, node);
          const unsent = gossip.logs.filter((log) => (peer.sent.get(log) ?? 0) < log.length);
          const held = unsent.filter((log) => (peer.has.get(log) ?? 0) >= log.length);
          const lacked = unsent.filter((log) => !held.includes(log));
          expect([gossip.hasValuesFor(peer), gossip.hasAcksFor(peer)]).toEqual([
            lacked.some(({ origin }) => name === "tree" || origin.name === "n1"),
            peer.wantsAcks && held.length > 0,
          ]);
        }
      }),
    );
  });
});
