import { describe, expect, test } from "bun:test";
import { STRATEGIES, type StrategyName } from "../../../src/broadcast/strategies/index.ts";
import { inProcessBackend } from "../../../src/harness/clusters/in-process/backend.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { execute, type RunResult } from "../../../src/harness/execute.ts";
import { parseScenario } from "../../../src/harness/run/faults/scenario.ts";
import { completeSpec, type RunSpec } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { nodeNames } from "../../../src/harness/workloads/test-options.ts";
import { strategyNode } from "../node-programs.ts";

type Body = Readonly<Record<string, unknown>>;

interface Peer {
  readonly id: string;
  readonly others: readonly string[];
  /** The next node in a ring. */
  readonly next: string;
  /** Adds a fresh `msg_id`, unless the body has that field. */
  send(dest: string, body: Body): void;
  every(intervalMs: number, action: () => void): void;
}

/** The traffic between nodes, which takes no part in serving the clients. */
interface Protocol {
  onStart?(peer: Peer): void;
  onRequest?(peer: Peer): void;
  onMessage?(peer: Peer, src: string, body: Body): void;
}

/** A node for the echo workload that also runs a protocol. If `isMute`, it answers no request. */
function nodeWith(protocol: Protocol, isMute = false): NodeFactory {
  return (host) => {
    let peer: Peer;
    let lastId = 0;
    let onWake: (() => void) | undefined;
    function makePeer(id: string, ids: readonly string[]): Peer {
      return {
        id,
        others: ids.filter((other) => other !== id),
        next: ids[(ids.indexOf(id) + 1) % ids.length] ?? id,
        send(dest, body) {
          host.write(JSON.stringify({ src: id, dest, body: { msg_id: ++lastId, ...body } }));
        },
        every(intervalMs, action) {
          onWake = () => {
            host.wakeAt(host.now() + intervalMs);
            action();
          };
          host.wakeAt(host.now() + intervalMs);
        },
      };
    }
    let hasStarted = false;
    return {
      receive(line) {
        const { src, body } = JSON.parse(line);
        if (!src.startsWith("c")) return protocol.onMessage?.(peer, src, body);
        if (body.type === "init") {
          peer = makePeer(body.node_id, body.node_ids);
          return peer.send(src, { type: "init_ok", in_reply_to: body.msg_id });
        }
        if (!hasStarted) protocol.onStart?.(peer);
        hasStarted = true;
        protocol.onRequest?.(peer);
        if (!isMute) peer.send(src, { type: "echo_ok", echo: body.echo, in_reply_to: body.msg_id });
      },
      wake: () => onWake?.(),
    };
  };
}

/** `lineMs` is the CPU time that a node takes for each message. */
function run(node: NodeFactory, options: Partial<RunSpec>, lineMs = 0): Promise<RunResult> {
  const defaults = { workload: "echo", seed: 1, rate: 10, timeLimitSeconds: 3 } as const;
  const spec = completeSpec({ ...defaults, nodes: nodeNames(2), latencyMs: 10, ...options });
  return execute(spec, inProcessBackend(node, { lineMs }));
}

function sendToAll(peer: Peer, body: Body): void {
  for (const other of peer.others) peer.send(other, body);
}

/** Tells the other nodes about each request, and answers every message with `answer`. */
function answersEverything(answer: (body: Body) => Body): Protocol {
  return {
    onRequest: (peer) => sendToAll(peer, { type: "note" }),
    onMessage: (peer, src, body) =>
      peer.send(src, { in_reply_to: body["msg_id"], ...answer(body) }),
  };
}

const REPLY_LOOPS: Readonly<Record<string, Protocol>> = {
  acknowledgements: answersEverything(() => ({ type: "ack" })),
  "errors that quote what they reject": answersEverything(({ msg_id }) => {
    return { type: "error", text: `unknown message ${msg_id}` };
  }),
  "replies that copy the msg_id": answersEverything(({ msg_id }) => ({ type: "ack", msg_id })),
  "errors without IDs": answersEverything(() => ({ type: "error", msg_id: undefined })),
  "replies named after the request": answersEverything(({ type }) => ({ type: `${type}_ok` })),
};

const STORM = { kind: "crash", type: "overload", title: "message storm" };

describe("a reply loop under the budget", () => {
  const oneRequest = parseScenario('0s ask n0 {"type":"echo","echo":"a"}', ["n0"]);

  test.each(Object.entries(REPLY_LOOPS))("is a failure of a valid run: %s", async (_, protocol) => {
    const slowNetwork = { latencyMs: 100, rate: 0, scenario: oneRequest };
    const slowNodes = { latencyMs: 0, nodes: nodeNames(3), rate: 2 };
    for (const [options, lineMs] of [
      [slowNetwork, 0],
      [slowNodes, 20],
    ] as const) {
      const result = await run(nodeWith(protocol), options, lineMs);
      expect([result.run.end, result.summary.validity]).toEqual(["complete", true]);
      expect(failuresIn(result)).toMatchObject([STORM]);
    }
  });

  test("is told from a token by the chains that pile up", async () => {
    const node = nodeWith(answersEverything(() => ({ type: "note" })));
    expect(failuresIn(await run(node, {}))).toMatchObject([STORM]);
  });

  test("is not said to end where it was detected", async () => {
    const node = nodeWith(answersEverything(() => ({ type: "ack" })));
    const [failure] = failuresIn(await run(node, {}));
    expect(failure?.text).toMatch(/exchanged at least 12 replies .*\nOne of them, from n\d:/u);
  });

  test("is found in what run.json stores", async () => {
    const node = nodeWith(answersEverything(() => ({ type: "ack" })));
    const { run: facts, history, verdict } = await run(node, {});
    const stored = { run: JSON.parse(JSON.stringify(facts)), history, ...(verdict && { verdict }) };
    expect(failuresIn(stored)).toMatchObject([STORM]);
  });
});

test.each([0, 1])(
  "a reply loop over the budget is named, even if its first msg_id is %d",
  async (id) => {
    const protocol: Protocol = {
      ...answersEverything(({ msg_id }) => ({ type: "error", msg_id })),
      onRequest: (peer) => sendToAll(peer, { type: "note", msg_id: id }),
    };
    const { outcome } = await run(nodeWith(protocol), { latencyMs: 0, hasJitter: false });
    expect(outcome.violations[0]?.message).toContain("Do not reply to a reply.");
  },
);

function tokenRing(fields: (body: Body) => Body): Protocol {
  const pass = (peer: Peer, body: Body): void =>
    peer.send(peer.next, { type: "token", ...fields(body) });
  return {
    onStart: (peer) => peer.id === "n0" && pass(peer, { msg_id: 1 }),
    onMessage: (peer, _, body) => pass(peer, body),
  };
}

/** Sends `ping` on a timer, and answers it with `ping_ok`. */
function heartbeats(ping: Body, pong: (body: Body) => Body, copies = 1): Protocol {
  return {
    onStart: (peer) =>
      peer.every(50, () => {
        for (let copy = 0; copy < copies; copy++) sendToAll(peer, { type: "ping", ...ping });
      }),
    onMessage(peer, src, body) {
      if (body["type"] === "ping") peer.send(src, { type: "ping_ok", ...pong(body) });
    },
  };
}

/** Gossips to a node again as soon as it acknowledges. `fields` are added to every answer. */
function pacedGossip(fields: (body: Body) => Body): Protocol {
  const gossip = { type: "gossip", values: [1, 2] };
  return {
    onStart: (peer) => sendToAll(peer, gossip),
    onMessage(peer, src, body) {
      peer.send(src, { ...(body["type"] === "ack" ? gossip : { type: "ack" }), ...fields(body) });
    },
  };
}

/** Each node's periodic gossip acknowledges the last message that it received. */
function piggybacking(): Protocol {
  const lastIds = new Map<string, unknown>();
  return {
    onStart: (peer) =>
      peer.every(50, () => {
        for (const other of peer.others) {
          peer.send(other, { type: "gossip", in_reply_to: lastIds.get(`${other}>${peer.id}`) });
        }
      }),
    onMessage: (peer, src, body) => lastIds.set(`${src}>${peer.id}`, body["msg_id"]),
  };
}

const asReply = ({ msg_id }: Body): Body => ({ in_reply_to: msg_id });

const TIMED: Readonly<Record<string, Protocol>> = {
  "periodic resends": {
    onStart: (peer) =>
      peer.every(50, () => [1, 2, 3].map((value) => sendToAll(peer, { type: "gossip", value }))),
  },
  "heartbeats with replies": heartbeats({}, asReply),
  "heartbeats that are rejected": heartbeats({}, (body) => ({ type: "error", ...asReply(body) })),
  "in_reply_to: 0 in every message": heartbeats({ in_reply_to: 0 }, () => ({ in_reply_to: 0 })),
  "in_reply_to: null in every request": heartbeats({ in_reply_to: null }, asReply),
  "heartbeats with one ID": heartbeats({ msg_id: 1 }, () => ({ msg_id: 1, in_reply_to: 1 })),
  "piggybacked acknowledgements": piggybacking(),
};

/** A duplicate would multiply these protocols' messages, which is a real storm. */
const UNTIMED: Readonly<Record<string, Protocol>> = {
  "a token ring": tokenRing(() => ({})),
  "a token that is passed as a reply": tokenRing(asReply),
  "gossip paced by replies": pacedGossip((body) => (body["type"] === "ack" ? {} : asReply(body))),
  "gossip paced by acknowledgements without IDs": pacedGossip(() => ({ msg_id: undefined })),
  "gossip that replies to acknowledgements": pacedGossip(asReply),
  "a long exchange of news": {
    onStart: (peer) => peer.send(peer.next, { type: "fetch", page: 0 }),
    onMessage(peer, src, body) {
      peer.send(src, { type: "page", page: Number(body["page"]) + 1, ...asReply(body) });
    },
  },
};

describe("there is no storm in", () => {
  const networks = [
    { nodes: nodeNames(2), latencyMs: 2 },
    { nodes: nodeNames(2), latencyMs: 300, timeLimitSeconds: 8 },
    { nodes: nodeNames(4), latencyMs: 10, latencyDistribution: "exponential" },
  ] as const;

  test.each(Object.entries({ ...TIMED, ...UNTIMED }))("%s", async (name, protocol) => {
    const faults = name in TIMED ? (["duplicate", "loss"] as const) : [];
    for (const network of networks) {
      const options = { ...network, faults, nemesisIntervalSeconds: 0.5 };
      const { outcome } = await run(nodeWith(protocol), options);
      expect(outcome.net.servers.messages).toBeGreaterThan(20);
      expect([outcome.end, outcome.storm]).toEqual(["complete", undefined]);
    }
  });

  test("bursts of requests and replies without IDs", async () => {
    const noId = { msg_id: undefined };
    const { outcome } = await run(nodeWith(heartbeats(noId, () => noId, 30)), {}, 0.5);
    expect([outcome.end, outcome.storm?.replyLoop]).toEqual(["complete", undefined]);
  });

  const strategies = Object.keys(STRATEGIES).filter((name) => name !== "storm") as StrategyName[];
  test.each(strategies)("the %s strategy", async (strategy) => {
    const { outcome } = await run(strategyNode(strategy), {
      workload: "broadcast",
      nodes: nodeNames(5),
      faults: ["partition", "duplicate"],
      nemesisIntervalSeconds: 0.5,
      recoverySeconds: 2,
    });
    expect([outcome.end, outcome.storm]).toEqual(["complete", undefined]);
  });
});

describe("the likely cause of a hang", () => {
  test.each([
    [0, 10],
    [0, 30],
    [100, 20],
  ])(
    "is a storm if slow nodes forward duplicates (%d ms, %d ms of CPU)",
    async (latencyMs, lineMs) => {
      const options = { workload: "broadcast", nodes: nodeNames(5), latencyMs } as const;
      const result = await run(strategyNode("storm"), options, lineMs);
      expect(result.run.end).toBe("complete");
      expect(failuresIn(result)[0]).toMatchObject({
        kind: "hang",
        text: expect.stringMatching(
          /sent the same message to n\d many times in quick succession\. The first request .* sent at [\d.]+ s:/u,
        ),
      });
    },
  );

  test("is not a storm that had died down", async () => {
    const dyingStorm: Protocol = {
      onStart: (peer) => sendToAll(peer, { type: "gossip" }),
      onMessage(peer, _, body) {
        if (Number(body["msg_id"]) < 200) sendToAll(peer, { type: "gossip" });
      },
    };
    const result = await run(nodeWith(dyingStorm, true), { nodes: nodeNames(3) });
    expect(result.outcome.storm?.echo).toBeDefined();
    expect(failuresIn(result)[0]).toMatchObject({
      kind: "hang",
      text: expect.not.stringContaining("storm"),
    });
  });
});
