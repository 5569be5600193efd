/** Late is not never: lost requests, silent types of request, and what a search does with them. */

import { describe, expect, test } from "bun:test";
import { type Host, KV, type Message, Node } from "eddy";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { fuzz } from "../../../src/harness/fuzz/fuzz.ts";
import { judge, replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { type Pool } from "../../../src/harness/pool/pool.ts";
import { type RunSpec } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { withFailureNamed } from "../../../src/harness/triage/naming.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { search } from "../../support/search.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";

const GENERATE = '0s ask n0 {"type":"generate"}';

type Work = (node: Node, request: Message) => Promise<unknown>;

/** Replies once `work` is done, unless the client has timed out by then. */
function withholding(work: Work): NodeFactory {
  return (host) => {
    const node = new Node(host);
    node.on("generate", async (request) => {
      const deadlineMs = host.now() + 5000;
      await work(node, request);
      if (host.now() < deadlineMs) node.reply(request, { type: "generate_ok", id: node.random() });
    });
    return node;
  };
}

function sleep(node: Node, delayMs: number): Promise<void> {
  return new Promise((wake) => void node.after(delayMs, wake));
}

const NEVER = new Promise<never>(() => {});

/** Gives each node a counter of its own requests, from 1. */
function counting(work: (node: Node, count: number) => Promise<unknown>): NodeFactory {
  return (host) => {
    let count = 0;
    return withholding((node) => work(node, ++count))(host);
  };
}

async function callService(node: Node, trips: number): Promise<void> {
  for (let trip = 0; trip < trips; trip++) await new KV(node, "lin-kv").write("key", trip);
}

const losesFirst = counting((node, count) => (count === 1 ? NEVER : sleep(node, 0)));
const losesLast = counting((node, count) => (count === 2 ? NEVER : sleep(node, 0)));
const chatsAndLoses = counting((node, count) => {
  if (count === 1) node.every(500, () => void callService(node, 1));
  return count === 1 ? NEVER : sleep(node, 0);
});

const chatsAndWorks = counting((node, count) => {
  if (count === 1) node.every(500, () => void callService(node, 1));
  return callService(node, count === 1 ? 15 : 0);
});

const takesTurns: NodeFactory = (host) => {
  let turn = Promise.resolve();
  return withholding((node) => (turn = turn.then(() => sleep(node, 3000))))(host);
};

/** A lin-kv node that acknowledges writes only in a cluster of at least this size. */
function writing(minNodeCount: number): NodeFactory {
  return (host) => {
    const node = new Node(host);
    node.on("write", (request) => {
      if (node.nodeIds.length >= minNodeCount) node.reply(request, { type: "write_ok" });
    });
    return node;
  };
}

describe("under total availability, in a harsh run", () => {
  const AVAILABLE = "-w unique-ids --node-count 1 --availability total";
  const base = parseSpec(AVAILABLE);

  test.each<[string, NodeFactory, boolean, string[]]>([
    ["loses the first of two requests", losesFirst, true, []],
    ["loses the last, which also looks like a silence", losesLast, true, []],
    ["loses one while it sends periodic messages", chatsAndLoses, true, []],
    ["is still at work, and has a heartbeat of the same type", chatsAndWorks, false, []],
    ["is killed before it can reply", losesFirst, false, ["1s kill n0"]],
    ["is behind with a queue", takesTurns, false, []],
    ["is still at work on it", counting((node, n) => callService(node, n > 1 ? 0 : 15)), false, []],
  ])("a node that %s", async (_, node, isLost, faults) => {
    const spec = scriptedSpec(`${AVAILABLE} --latency 200`, GENERATE, GENERATE, ...faults);
    const pool = inProcessPool(() => node);
    const { finding, undecided } = await judge(spec, pool, NEVER_ABORTED, { base });
    expect([finding?.failure.title, undecided]).toEqual([
      isLost ? "unavailable" : undefined,
      undefined,
    ]);
  });

  test("a slow reply does not excuse a request that is lost after the node has caught up", async () => {
    const node = counting((own, count) =>
      count === 3 ? NEVER : sleep(own, count === 1 ? 3000 : 0),
    );
    const steps = ["0s", "4s", "5s", "5s"].map((time) => GENERATE.replace("0s", time));
    const spec = scriptedSpec(`${AVAILABLE} --latency 200 --time-limit 5`, ...steps);
    const { finding } = await judge(
      spec,
      inProcessPool(() => node),
      NEVER_ABORTED,
      { base },
    );
    expect(finding?.failure.isLost).toBe(true);
  });

  test("a request is not lost on fewer voters than the test has", async () => {
    const options = "-w lin-kv --availability total --node-count";
    const write = '0s ask n0 {"type":"write","key":0,"value":1}';
    const judged = await judge(
      scriptedSpec(`${options} 1`, write),
      inProcessPool(() => writing(2)),
      NEVER_ABORTED,
      {
        base: parseSpec(`${options} 3`),
      },
    );
    expect([judged.finding, judged.undecided]).toEqual([undefined, undefined]);
  });
});

/** A broadcast node that replies to a new value only if `acknowledges` resolves. */
function broadcasting(acknowledges: (node: Node, count: number) => Promise<unknown>): NodeFactory {
  return (host) => {
    const node = new Node(host);
    const values = new Set<unknown>();
    node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
    node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...values] }));
    node.on("tell", (request) => {
      values.add(request.body["value"]);
      node.reply(request, { type: "tell_ok" });
    });
    node.on("broadcast", async (request) => {
      const value = request.body["message"];
      if (!values.has(value)) {
        values.add(value);
        await Promise.all(node.nodeIds.map((peer) => tell(node, peer, value)));
        await acknowledges(node, values.size);
      }
      node.reply(request, { type: "broadcast_ok" });
    });
    return node;
  };
}

function tell(node: Node, peer: string, value: unknown): Promise<unknown> {
  const body = { type: "tell", value };
  return node.rpc(peer, body, { timeoutMs: 500 }).catch(() => tell(node, peer, value));
}

const waitsForPeers = broadcasting(async () => {});
const blocksAfterOne = broadcasting(async (_, count) => count > 1 && NEVER);

const blocksLater: NodeFactory = (host) =>
  broadcasting(async () => host.now() > 9000 && NEVER)(host);

function neverCommits(host: Host): Node {
  const node = new Node(host);
  node.on("send", (request) => node.reply(request, { type: "send_ok", offset: 0 }));
  node.on("poll", (request) => {
    const msgs = "0" in (request.body["offsets"] as object) ? { 0: [[0, 1]] } : {};
    node.reply(request, { type: "poll_ok", msgs });
  });
  node.on("commit_offsets", () => {});
  return node;
}

async function headline(spec: RunSpec, node: NodeFactory): Promise<string> {
  return withFailureNamed(await runTrial(spec, node)).summary.headline;
}

describe("one type of request", () => {
  const TWO = ["0s broadcast 0 at n0", "1s broadcast 1 at n0"];
  const PLAIN = scriptedSpec("--node-count 2", ...TWO);
  const PARTITIONED = scriptedSpec("--node-count 2", "500ms isolate n0", ...TWO);

  test("that blocks is named by a test, unless it timed out only during a fault", async () => {
    expect(await headline(PLAIN, blocksAfterOne)).toStartWith(
      "Valid by Maelstrom's rules: possible hang. The last broadcast request to n0 timed out",
    );
    expect(await headline(PARTITIONED, waitsForPeers)).toStartWith("Valid: ");
  });

  test("that blocks is a hang, although reads and duplicates get replies", async () => {
    const pool = inProcessPool(() => blocksAfterOne);
    const { finding } = await judge(PARTITIONED, pool, NEVER_ABORTED);
    expect(finding?.failure).toMatchObject({
      title: "hang",
      node: "n0",
      silence: { f: "broadcast" },
    });
  });

  test("that blocks for good only after a long fault is a hang", async () => {
    const spec = { ...PARTITIONED, timeLimitSeconds: 10 };
    const { finding } = await judge(
      spec,
      inProcessPool(() => blocksLater),
      NEVER_ABORTED,
    );
    expect(finding?.failure.title).toBe("hang");
  });

  test("that blocks is a hang, although it is only the commit of a kafka poll", async () => {
    const base = parseSpec("--challenge 5a");
    const spec = scriptedSpec(
      "--challenge 5a --latency 10",
      '0s ask n0 {"type":"send","key":"0","msg":1}',
    );
    const { finding } = await judge(
      spec,
      inProcessPool(() => neverCommits),
      NEVER_ABORTED,
      { base },
    );
    expect(finding?.failure.text).toBe("The final commit_offsets at n0 timed out");
  });

  test("is not silent at a node that leaves it to others", async () => {
    const node = broadcasting(async ({ id }) => id === "n1" && NEVER);
    const steps = ["0s broadcast 0 at n0", "1s broadcast 1 at n1"];
    expect(failuresIn(await runTrial(scriptedSpec("--node-count 2", ...steps), node))).toEqual([]);
    // If it was the only node to be asked, the others are asked before it counts.
    const alone = scriptedSpec("--node-count 2", ...steps.slice(1));
    expect(
      await judge(
        alone,
        inProcessPool(() => node),
        NEVER_ABORTED,
      ),
    ).toMatchObject({
      finding: undefined,
      dismissedCount: 1,
    });
  });

  test.each(["virtual", "real"] as const)(
    "may block during a saved partition, in %s time",
    async (clock) => {
      const spec = { ...PARTITIONED, clock };
      const failure = { kind: "hang", type: "no-reply", title: "hang" } as const;
      const saved = { spec, base: spec, failure, runCount: 2, path: "" };
      const pool = inProcessPool(() => waitsForPeers, { hasRealTime: true });
      const replay = await replayFinding(saved, pool, NEVER_ABORTED);
      expect(replay).toMatchObject({ finding: undefined, undecided: undefined, isComplete: true });
      expect(replay.dismissedCount).toBe(replay.clocks.length);
    },
  );
});

test.each([
  ["passes on a node that needs more voters", [writing(2)], true],
  ["does not pass on a node that hangs with one seed", [writing(Infinity), writing(1)], false],
])("a hang that was shrunk to one node %s", async (_, [first, later = first], passes) => {
  const spec = scriptedSpec(
    "-w lin-kv --node-count 1",
    '0s ask n0 {"type":"write","key":0,"value":1}',
  );
  const failure = { kind: "hang", type: "no-reply", title: "hang" } as const;
  const saved = {
    spec,
    base: parseSpec("-w lin-kv --node-count 3"),
    failure,
    runCount: 1,
    path: "",
  };
  let count = 0;
  const pool = inProcessPool(() => (count++ === 0 ? first! : later!));
  const { finding, undecided } = await replayFinding(saved, pool, NEVER_ABORTED);
  expect([finding, undecided === undefined]).toEqual([undefined, passes]);
});

const IDS = "-w unique-ids --node-count 1 --time-limit 1";
const correct = counting(async () => {});
const deadlocked = counting(() => NEVER);

function poolWith(inRealTime: () => NodeFactory): Pool {
  const pool: Pool = inProcessPool(
    ({ isRealTime }) => (isRealTime || pool.clock === "real" ? inRealTime() : deadlocked),
    { hasRealTime: true },
  );
  return pool;
}

describe("a hang that lasts in virtual time, but not in a rerun in real time,", () => {
  test("is unknown if real time never shows it", async () => {
    const pool = poolWith(() => correct);
    const { exitCode, text } = await search(`${IDS} --rate 2 --test-count 8`, pool);
    expect([exitCode, pool.clock]).toEqual([2, "real"]);
    expect(text).toContain("use --real-time");
  });

  test("is found if real time goes on to show it", async () => {
    const pool = poolWith(() => (pool.clock === "real" ? deadlocked : correct));
    const { finding } = await search(`${IDS} --rate 2 --test-count 30`, pool);
    expect([finding?.failure.title, pool.clock]).toEqual(["hang", "real"]);
  });
});

function wakingLate(host: Host): Node {
  const node = new Node(host);
  node.on("generate", (request) => {
    if (host.now() > 3000) node.reply(request, { type: "generate_ok", id: node.random() });
  });
  return node;
}

test("a search counts the suspects that it dismisses, and those that it skips", async () => {
  const pool = inProcessPool(() => wakingLate);
  // A false alarm excuses no run with less latency. With more runs, a full backlog causes skips too.
  const args = `${IDS} --latency 0 --test-count 20`;
  const { text, json, suspectCount: count } = await search(args, pool);
  expect(text).toMatch(
    new RegExp(
      `Dismissed ${count} suspected failures \\(hang ×${count}\\), \\d+ without a rerun`,
      "u",
    ),
  );
  expect(json).toMatchObject({ fuzz: { "dismissed-count": count } });
});

test.each([
  ["skips suspects while the latency rises", 1, true],
  ["skips no suspect while the latency falls", -1, false],
])("after false alarms, a search %s", async (_, stepMs, skips) => {
  const pool = inProcessPool(() => wakingLate);
  let latencyMs = 30;
  const ramp: Pool = {
    ...pool,
    run: (spec, signal, options) =>
      pool.run(
        options?.onStart ? { ...spec, latencyMs: (latencyMs += stepMs) } : spec,
        signal,
        options,
      ),
  };
  const { dismissals } = await search(`${IDS} --latency 0 --test-count 20`, ramp);
  expect(dismissals.length).toBeGreaterThan(1);
  expect(dismissals.some(({ wasSkipped }) => wasSkipped)).toBe(skips);
});

test("a search goes on to a run's lost request after dismissing its silence", async () => {
  const pool = inProcessPool(() => losesLast);
  const scenario = ["--scenario", `${GENERATE}; ${GENERATE}`];
  const args = `${IDS} --availability total --rate 0 --latency 0 --test-count 1`.split(" ");
  const command = parseFuzzArgs(["--command", "node", "--seed", "1", ...args, ...scenario])!;
  // Added latency makes the run harsh, so that its mere timeout is excused.
  const inner: Pool = {
    ...pool,
    run: (spec, signal, options) =>
      pool.run(options?.onStart ? { ...spec, latencyMs: 1 } : spec, signal, options),
  };
  const { finding, dismissals } = await fuzz(command, inner, NEVER_ABORTED);
  expect([dismissals.map(({ title }) => title), finding?.failure.isLost]).toEqual([["hang"], true]);
});
