/** The shrinker, the search and a replay confirm a failure by the same rules, on both clocks. */

import { describe, expect, test } from "bun:test";
import { type Host, KV, Node } from "eddy";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { findingToJson } from "../../../src/cli/fuzz/finding.ts";
import orSet from "../../../src/examples/or-set-workload.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { fuzz } from "../../../src/harness/fuzz/fuzz.ts";
import { judge, replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { reproduceShrunk } from "../../../src/harness/fuzz/reproduce.ts";
import { type Pool, type Trial, type TrialOptions } from "../../../src/harness/pool/pool.ts";
import { shrink } from "../../../src/harness/shrink/shrink.ts";
import { type ClockKind, type RunSpec } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { register } from "../custom/runs.ts";
import { expectShrunk, shrinkInProcess } from "../shrink/in-process.ts";

const CLOCKS: readonly ClockKind[] = ["virtual", "real"];

/** Its real time is simulated too, but triage treats it as real. */
function poolOn(
  clock: ClockKind,
  choose: () => NodeFactory,
  onTrial?: (trial: Trial) => void,
): Pool {
  const isRealTime = clock === "real";
  const pool = inProcessPool(choose, { hasRealTime: isRealTime, onTrial });
  return {
    ...pool,
    clock,
    run: (spec, stop, options) => pool.run(spec, stop, { ...options, isRealTime }),
  };
}

function search(args: string, pool: Pool) {
  const options = parseFuzzArgs(`--command node --seed 1 --time 600 ${args}`.split(" "))!;
  return fuzz(options, pool, NEVER_ABORTED);
}

function scripted(args: string, scenario: string): RunSpec {
  return parseSpec([
    ...`${args} --rate 0 --time-limit 1 --seed 1`.split(" "),
    "--scenario",
    scenario,
  ]);
}

const OR_SET = register({ generate: orSet.generate, final: orSet.final!, check: orSet.check! });

/** An observed-remove set that sends its adds, and optionally its removes, at an interval. */
function gossipingSet(intervalMs: number, sendsRemoves = true): NodeFactory {
  return (host) => {
    const node = new Node(host);
    const added: Record<string, unknown> = {};
    const removed: Record<string, true> = {};
    node.on("add", (request) => {
      added[`${node.id} ${Object.keys(added).length}`] = request.body["element"];
      node.reply(request, { type: "add_ok" });
    });
    node.on("remove", (request) => {
      for (const tag in added) if (added[tag] === request.body["element"]) removed[tag] = true;
      node.reply(request, { type: "remove_ok" });
    });
    node.on("read", (request) => {
      const value = Object.keys(added).flatMap((tag) => (removed[tag] ? [] : [added[tag]]));
      node.reply(request, { type: "read_ok", value });
    });
    node.on("gossip", ({ body }) => {
      Object.assign(added, body["added"]);
      if (sendsRemoves) Object.assign(removed, body["removed"]);
    });
    node.every(intervalMs, () => {
      for (const peer of node.nodeIds) node.send(peer, { type: "gossip", added, removed });
    });
    return node;
  };
}

const SET_TEST = `-w ${OR_SET} --command node --node-count 2`;
const ADD = scripted(SET_TEST, '0s ask n0 {"type":"add","element":1}');

test("a real-time shrink keeps the bug, although less fails with a short recovery period", async () => {
  const base = parseSpec(`${SET_TEST} --time-limit 5 --rate 5 --seed 1`);
  const buggy = gossipingSet(4000, false);
  const original = await runTrial(base, buggy);
  const pool = poolOn("real", () => buggy);
  const options = { pool, seconds: 600, signal: NEVER_ABORTED, progress() {} };
  const shrunk = expectShrunk(
    await shrink({ ...original, failures: failuresIn(original) }, options),
  );
  expect(shrunk.plan.operations.map(({ body }) => body["type"])).toEqual(["add", "remove"]);
  expect([shrunk.status, shrunk.trial.spec.recoverySeconds]).toEqual(["confirmed", 10]);
  const saved = { ...reproduceShrunk(shrunk, base), path: "" };
  const { finding } = await replayFinding(saved, pool, NEVER_ABORTED);
  expect(finding).toMatchObject({ status: "confirmed", failure: { kind: "safety" } });
});

test("a failed check that never recurs is not shrunk, and proves nothing", async () => {
  const args = `${SET_TEST} --time-limit 1 --rate 5 --seed 1`;
  const originalNode = gossipingSet(60_000);
  expect(await shrinkInProcess(args, gossipingSet(2000), { originalNode })).toEqual({
    reason: "not-reproduced",
    text: expect.stringMatching(/Even the original run did not fail again\.$/u),
  });
});

test.each([
  ["is slow convergence if virtual time shows it, and then its cure", 40_000, "slow"],
  ["stays confirmed if virtual time shows no cure", 400_000, "confirmed"],
  ["stays confirmed if virtual time has caught up by then", 15_000, "confirmed"],
] as const)(
  "a write that real time lacks after its longest wait %s",
  async (_, virtualMs, status) => {
    const realRecoveries: number[] = [];
    const pool = inProcessPool(({ isRealTime }) => gossipingSet(isRealTime ? 40_000 : virtualMs), {
      hasRealTime: true,
      onTrial: ({ spec }) =>
        void (spec.clock === "real" && realRecoveries.push(spec.recoverySeconds)),
    });
    expect((await judge(ADD, pool, NEVER_ABORTED)).finding?.status).toBe(status);
    expect(Math.max(...realRecoveries)).toBeLessThanOrEqual(20);
  },
);

test("a loss that real time shows once is confirmed if it lasts in virtual time", async () => {
  let count = 0;
  const choose = ({ isRealTime }: TrialOptions) =>
    gossipingSet(isRealTime && count++ > 0 ? 100 : 400_000);
  const pool = inProcessPool(choose, { hasRealTime: true });
  const { finding } = await judge({ ...ADD, recoverySeconds: 5 }, pool, NEVER_ABORTED);
  expect(finding?.status).toBe("confirmed");
});

describe.each([...CLOCKS])("in %s time", (clock) => {
  test("a check of the final reads that more time satisfies is slow convergence", async () => {
    const pool = poolOn(clock, () => gossipingSet(15_000));
    const { conclusion } = await judge(ADD, pool, NEVER_ABORTED);
    const space = { base: ADD, challenge: undefined };
    expect(findingToJson(conclusion!, { space }, undefined)).toMatchObject({
      status: "slow",
      kind: "missing",
      title: "slow convergence",
    });
  });

  test("such a check is seen once if it does not recur", async () => {
    let count = 0;
    const pool = poolOn(clock, () => gossipingSet(count++ === 0 ? 60_000 : 2000));
    expect((await judge(ADD, pool, NEVER_ABORTED)).finding?.status).toBe("seen-once");
  });

  test("a final read that added latency delays is no hang, but a deadlock that it causes is", async () => {
    const base = scripted("-w g-counter --node-count 1", '0s ask n0 {"type":"add","delta":0}');
    const titleFor = async (node: NodeFactory): Promise<string | undefined> => {
      const pool = poolOn(clock, () => node);
      const harsh = { ...base, latencyMs: 200 };
      return (await judge(harsh, pool, NEVER_ABORTED, { base })).finding?.failure.title;
    };
    expect(await titleFor(counter(20, Infinity))).toBeUndefined();
    expect(await titleFor(counter(1, 100))).toBe("hang");
  });
});

/** A read takes `trips` calls to a service. An add that takes over `maxAddMs` blocks all reads. */
function counter(trips: number, maxAddMs: number): NodeFactory {
  return (host) => {
    const node = new Node(host);
    const store = new KV(node, "lin-kv");
    let isStuck = false;
    node.on("add", async (request) => {
      const startMs = host.now();
      await store.write("key", 0);
      isStuck ||= host.now() - startMs > maxAddMs;
      node.reply(request, { type: "add_ok" });
    });
    node.on("read", async (request) => {
      for (let trip = 0; trip < trips; trip++) await store.write("key", 0);
      if (!isStuck) node.reply(request, { type: "read_ok", value: 0 });
    });
    return node;
  };
}

/** Answers a request once it has had `trips` replies from `peer`, one after another. */
function generating(peer: string, trips: number): NodeFactory {
  return (host) => {
    const node = new Node(host);
    const body = { type: "write", key: 0, value: 0 };
    const ask = (): Promise<unknown> =>
      node
        .rpc(peer, body, { timeoutMs: 1000 })
        .catch(() => new Promise<void>((wake) => node.after(10, wake)).then(ask));
    node.on("write", (request) => node.reply(request, { type: "write_ok" }));
    node.on("generate", async (request) => {
      for (let trip = 0; trip < trips; trip++) await ask();
      node.reply(request, { type: "generate_ok", id: node.random() });
    });
    return node;
  };
}

/** Tells `peer` about each request, whether or not the cluster has such a node. */
function telling(peer: string): NodeFactory {
  return (host) => {
    const node = new Node(host);
    node.on("tell", () => {});
    node.on("generate", (request) => {
      host.write(JSON.stringify({ src: node.id, dest: peer, body: { type: "tell" } }));
      node.reply(request, { type: "generate_ok", id: node.random() });
    });
    return node;
  };
}

const AVAILABLE = "-w unique-ids --node-count 2 --availability total";

test.each([
  ["passes if only the added latency explains it", generating("lin-kv", 15), undefined],
  ["fails if it recurs without that latency", generating("n1", 1), "unavailable"],
])("a saved timeout from a harsh run %s", async (_, node, title) => {
  const steps = '0s isolate n0; 0s ask n0 {"type":"generate"}; 0s ask n0 {"type":"generate"}';
  const spec = scripted(`${AVAILABLE} --latency 200`, steps);
  const base = parseSpec(`${AVAILABLE} --seed 1`);
  const failure = { kind: "availability", type: "timeout", title: "" } as const;
  const saved = { spec, base, failure, runCount: 1, path: "" };
  const replay = await replayFinding(
    saved,
    poolOn("virtual", () => node),
    NEVER_ABORTED,
  );
  expect([replay.finding?.failure.title, replay.isComplete]).toEqual([title, true]);
  expect(replay.finding?.trial.spec.latencyMs ?? 0).toBe(0);
});

test("a node that blocks during a partition is found early, even with a low explicit rate", async () => {
  const args = `${AVAILABLE} --nemesis partition --rate 2 --test-count 3`;
  const { conclusion } = await search(
    args,
    poolOn("virtual", () => generating("n1", 1)),
  );
  expect([conclusion?.title, conclusion?.trial.spec.latencyMs]).toEqual(["unavailable", 0]);
});

test.each([
  ["n2", undefined],
  ["n7", "protocol violation"],
])("in a search of n1 to n5, a message to %s has the finding %p", async (peer, title) => {
  const sizes = new Set<number>();
  const pool = poolOn(
    "virtual",
    () => telling(peer),
    ({ spec, outcome }) => {
      if (outcome.end === "complete") sizes.add(spec.nodes.length);
    },
  );
  const { conclusion, coverage } = await search(
    "-w unique-ids --time-limit 1 --test-count 6",
    pool,
  );
  expect(conclusion?.title).toBe(title);
  if (title === undefined) expect([coverage.runCount, Math.min(...sizes)]).toEqual([6, 2]);
});

/** Works on one request at a time, for 3 s, and for 6 s once it has had ten. */
function tiring(host: Host): Node {
  const node = new Node(host);
  let count = 0;
  let freeMs = 0;
  node.on("generate", (request) => {
    freeMs = Math.max(freeMs, host.now()) + (++count > 10 ? 6000 : 3000);
    const body = { type: "generate_ok", id: node.random() };
    node.after(freeMs - host.now(), () => node.reply(request, body));
  });
  return node;
}

test("the shrinker does not add clients to keep a timeout", async () => {
  const args = `${AVAILABLE} --node-count 1 --rate 10 --time-limit 50 --seed 1`;
  const { plan, status } = expectShrunk(await shrinkInProcess(args, tiring));
  expect([plan.operations.length, status]).toEqual([11, "confirmed"]);
});

function constantIds(host: Host): Node {
  const node = new Node(host);
  node.on("generate", (request) => node.reply(request, { type: "generate_ok", id: 1 }));
  return node;
}

test.each([
  [false, true],
  [true, false],
])(
  "if sharing files is %p, shrinking during confirmation is %p",
  async (mayShareFiles, overlaps) => {
    const inner = poolOn("real", () => constantIds);
    let confirmingCount = 0;
    let hasOverlapped = false;
    const run: Pool["run"] = async (spec, signal, options) => {
      // Of the runs that go ahead of the search's, only the shrinker's report their start.
      const isConfirming = options?.isExclusive === true && options.onStart === undefined;
      hasOverlapped ||= confirmingCount > 0 && options?.isExclusive === true && !isConfirming;
      confirmingCount += Number(isConfirming);
      return inner
        .run(spec, signal, options)
        .finally(() => (confirmingCount -= Number(isConfirming)));
    };
    const args = "-w unique-ids --time-limit 1 --nemesis partition --test-count 1";
    const { conclusion } = await search(args, { ...inner, mayShareFiles, run });
    expect([conclusion?.shrunk?.plan.operations.length, hasOverlapped]).toEqual([2, overlaps]);
  },
);
