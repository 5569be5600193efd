/** Rules of triage that the matrix does not reach. */

import { expect, test } from "bun:test";
import { ErrorCode, type Host, isClient, Node, type NodeProgram } from "eddy";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { makeNode as proxy } from "../../../src/examples/lin-kv-proxy.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { conclude, startShrinking } from "../../../src/harness/fuzz/conclude.ts";
import { fuzz } from "../../../src/harness/fuzz/fuzz.ts";
import { replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import {
  describeNoFailure,
  verdictWord,
  withFailureNamed,
} from "../../../src/harness/triage/naming.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { expectShrunk, shrinkInProcess } from "../shrink/in-process.ts";

/** The lin-kv example, except that it ignores the clients' requests for which `ignores` is true. */
function ignoring(ignores: (request: { dest: string; type: string }, nowMs: number) => boolean) {
  return (host: Host): NodeProgram => {
    const node = proxy(host);
    return {
      wake: () => node.wake(),
      receive(line) {
        const { src, dest, body } = JSON.parse(line);
        const isRequest = isClient(src) && body.type !== "init";
        if (!isRequest || !ignores({ dest, type: body.type }, host.now())) node.receive(line);
      },
    };
  };
}

function search(args: string, node: NodeFactory) {
  const options = parseFuzzArgs(`--command node --seed 1 --time 600 ${args}`.split(" "))!;
  return fuzz(
    options,
    inProcessPool(() => node),
    NEVER_ABORTED,
  );
}

const LIN_KV = "-w lin-kv --node-count 3 --time-limit 8";

test("a cluster whose followers ignore requests passes", async () => {
  const node = ignoring(({ dest }) => dest !== "n2");
  const { conclusion, undecided } = await search(`${LIN_KV} --test-count 30`, node);
  expect([conclusion, undecided]).toEqual([undefined, undefined]);
});

test.each([
  [25_000, undefined],
  [Infinity, "hang"],
])("a cluster that is silent until %d ms has the finding %p", async (untilMs, title) => {
  const node = ignoring((_, nowMs) => nowMs < untilMs);
  expect((await search(`${LIN_KV} --test-count 3`, node)).conclusion?.title).toBe(title);
});

const hangsOnCas: NodeFactory = (host) => {
  let isStuck = false;
  return ignoring(({ type }) => (isStuck ||= type === "cas"))(host);
};

test("nodes that each hang on a cas shrink to one cas, even if the test had faults", async () => {
  const args = `${LIN_KV} --rate 30 --nemesis partition --nemesis-interval 3 --seed 1`;
  const { title, plan } = expectShrunk(await shrinkInProcess(args, hangsOnCas));
  expect([title, plan.faults, plan.operations.map(({ body }) => body["type"])]).toEqual([
    "hang",
    [],
    ["cas"],
  ]);
});

test("a silence that ends is named as possible by a test, and is not shrunk", async () => {
  const node = ignoring((_, nowMs) => 3000 < nowMs && nowMs < 15_000);
  const args = `${LIN_KV} --rate 30 --seed 1`;
  const { summary } = withFailureNamed(await runTrial(parseSpec(args), node));
  expect(summary.headline).toStartWith(
    "Valid by Maelstrom's rules: possible hang. The last requests to n0, n1, n2 timed out",
  );
  expect(await shrinkInProcess(args, node)).toMatchObject({
    text: expect.stringContaining("the nodes replied again"),
  });
});

const refusing: NodeFactory = (host) => {
  const node = new Node(host);
  for (const type of ["read", "write", "cas"]) {
    node.on(type, (request) =>
      node.reply(request, { type: "error", code: ErrorCode.temporarilyUnavailable }),
    );
  }
  return node;
};

test("a run that is invalid only because no cas succeeded is declined for that reason", async () => {
  const trial = await runTrial(parseSpec(`${LIN_KV} --seed 1`), refusing);
  expect(failuresIn(trial)).toEqual([]);
  expect(describeNoFailure(trial)).toContain("No cas succeeded");
});

/** Sends each value to its peers after each of `delaysMs`. */
function resending(delaysMs: readonly number[]): NodeFactory {
  return (host) => {
    const node = new Node(host);
    const values = new Set<unknown>();
    node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
    node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...values] }));
    node.on("tell", ({ body }) => void values.add(body["value"]));
    node.on("broadcast", (request) => {
      const value = request.body["message"];
      values.add(value);
      node.reply(request, { type: "broadcast_ok" });
      for (const delayMs of delaysMs) {
        node.after(delayMs, () =>
          node.nodeIds.forEach((peer) => node.send(peer, { type: "tell", value })),
        );
      }
    });
    return node;
  };
}

const PARTITIONED =
  "--node-count 2 --time-limit 6 --nemesis partition --nemesis-interval 2 --seed 1";

const jittery: NodeFactory = (host) => resending([0, 900 + (host.random() % 200)])(host);

test("a fault is lengthened before its failure is called flaky", async () => {
  const { failedCount, rerunCount } = expectShrunk(await shrinkInProcess(PARTITIONED, jittery));
  expect(failedCount).toBe(rerunCount);
});

test("slow convergence has the same name in a shrunk test as in a search", async () => {
  const node = resending([0, 40_000]);
  const shrunk = expectShrunk(await shrinkInProcess(PARTITIONED, node));
  const { finding, title } = (await search("--challenge 3c --test-count 2", node)).conclusion!;
  expect([verdictWord(shrunk), shrunk.title]).toEqual(["Unknown", "slow convergence"]);
  expect([verdictWord(finding), title]).toEqual(["Unknown", "slow convergence"]);
});

test("a finding has its timeline and cause even if there is no time to shrink it", async () => {
  const node = resending([0]);
  const base = parseSpec(PARTITIONED);
  const trial = await runTrial({ ...base, clock: "virtual" }, node);
  const finding = { runNumber: 1, trial, failure: failuresIn(trial)[0]! };
  const context = { base, pool: inProcessPool(() => node), signal: NEVER_ABORTED };
  const { shrunk, trial: shown } = await conclude(
    { ...finding, status: "confirmed" },
    startShrinking(finding, context, 0, () => {}),
    context,
  );
  expect(shrunk).toBeUndefined();
  expect(shown.run.explanation?.rows.length).toBeGreaterThan(3);
  expect(shown.run.explanation?.cause).toContain("dropped");
});

test("if the original run passes when it is repeated, the shrinker says how its reruns differ", async () => {
  const args = `${PARTITIONED} --virtual --bin ${import.meta.path}`;
  const result = await shrinkInProcess(args, resending([0, 3000, 9000]), {
    originalNode: resending([]),
  });
  expect(result).toMatchObject({
    text: expect.stringContaining("did not fail again. Unlike the test, each rerun had a fresh"),
  });
});

test("a node that answers everything but one kind of request has hung", async () => {
  const options = "-w echo --node-count 2 --time-limit 5 --test-count 30";
  const { conclusion } = await search(
    options,
    echoUnless((echo) => echo.endsWith("7")),
  );
  expect(conclusion?.title).toBe("hang");
});

function echoUnless(ignores: (echo: string) => boolean): NodeFactory {
  return (host) => {
    const node = new Node(host);
    node.on("echo", (request) => {
      const { echo } = request.body;
      if (!ignores(`${echo}`)) node.reply(request, { type: "echo_ok", echo });
    });
    return node;
  };
}

/** Stops for good once a reply from a service has taken over 3 ms. */
function stopsOnLatency(host: Host): NodeProgram {
  let requestMs = Infinity;
  let isStuck = false;
  const node = ignoring(() => isStuck)(host);
  return {
    wake: () => node.wake(),
    receive(line) {
      if (isClient(JSON.parse(line).src)) requestMs = host.now();
      else isStuck ||= host.now() - requestMs > 3;
      node.receive(line);
    },
  };
}

test("a deadlock that needs latency is a hang if the nodes hold no election", async () => {
  const options = "-w lin-kv --node-count 1 --time-limit 5 --test-count 30";
  expect((await search(options, stopsOnLatency)).conclusion?.title).toBe("hang");
});

test.each([
  ["malformed reply", { type: "topology_ok", extra: 1 }],
  ["error reply", { type: "error", code: ErrorCode.notSupported }],
  ["hang", undefined],
])("a run that stops at topology has the title %p, and the kind of a hang", async (title, body) => {
  const trial = await runTrial(parseSpec("--node-count 1"), (host) => {
    const node = new Node(host);
    node.on("topology", (request) => void (body && node.reply(request, body)));
    return node;
  });
  expect(failuresIn(trial)).toMatchObject([{ kind: "hang", type: "no-answer", title }]);
});

/** A log that loses nothing, but whose polls take 3 s and return one message. */
function slowLog(host: Host): Node {
  const node = new Node(host);
  const logs: Record<string, [number, unknown][]> = {};
  node.on("send", (request) => {
    const log = (logs[`${request.body["key"]}`] ??= []);
    node.reply(request, {
      type: "send_ok",
      offset: log.push([log.length, request.body["msg"]]) - 1,
    });
  });
  node.on("poll", (request) => {
    const offsets = Object.entries(request.body["offsets"] as Record<string, number>);
    const pages = offsets.map(([key, offset]) => [key, logs[key]?.slice(offset, offset + 1)]);
    node.after(3000, () =>
      node.reply(request, { type: "poll_ok", msgs: Object.fromEntries(pages) }),
    );
  });
  node.on("commit_offsets", (request) => node.reply(request, { type: "commit_offsets_ok" }));
  return node;
}

const SENDS = [1, 2, 3, 4, 5, 6].map((msg) => `0s ask n0 {"type":"send","key":"0","msg":${msg}}`);
const SLOW_POLLS = [
  ..."--challenge 5a --rate 0 --time-limit 1 --seed 1 --virtual".split(" "),
  "--scenario",
  SENDS.join("; "),
];

test("a failure that slowness excuses is not said to be absent in real time", async () => {
  const shrunk = await shrinkInProcess(SLOW_POLLS, slowLog, { realTimeNode: slowLog });
  expect(shrunk).toMatchObject({ status: "dismissed", realTime: undefined });
});

test("a replay does not pass if it sees its saved failure with only an excuse", async () => {
  const spec = parseSpec(SLOW_POLLS);
  const failure = { kind: "missing", type: "unseen", title: "" } as const;
  const saved = { spec, base: spec, failure, runCount: 1, path: "" };
  const { undecided } = await replayFinding(
    saved,
    inProcessPool(() => slowLog),
    NEVER_ABORTED,
  );
  expect(undecided?.failure.type).toBe("unseen");
});
