import { expect, test } from "bun:test";
import { ErrorCode, Node, type Body } from "eddy";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { hasPassed } from "../../../src/harness/execute.ts";
import { fuzz } from "../../../src/harness/fuzz/fuzz.ts";
import {
  isVacuous,
  judge,
  replayFinding,
  type Judgement,
} from "../../../src/harness/fuzz/replay.ts";
import { runCountFor } from "../../../src/harness/fuzz/reproduce.ts";
import { type Pool } from "../../../src/harness/pool/pool.ts";
import { type RunSpec } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { shrinkInProcess } from "../shrink/in-process.ts";

/** A node that answers each type of request with a fixed body, or ignores it if that is null. */
function answering(replies: Readonly<Record<string, Body | null>>): NodeFactory {
  return (host) => {
    const node = new Node(host);
    for (const [type, body] of Object.entries(replies)) {
      node.on(type, (request) => void (body && node.reply(request, body)));
    }
    return node;
  };
}

function scripted(workload: string, scenario: string): RunSpec {
  const options = `-w ${workload} --virtual --node-count 1 --rate 0 --time-limit 1 --seed 1`;
  return parseSpec([...options.split(" "), "--scenario", scenario]);
}

test.each([
  [
    "no read succeeds",
    scripted("lin-kv", '0s ask n0 {"type":"read","key":0}'),
    answering({ read: { type: "error", code: ErrorCode.temporarilyUnavailable } }),
  ],
  [
    "no transaction depends on another",
    scripted("txn-rw-register", '0s ask n0 {"type":"txn","txn":[["w",0,1]]}'),
    answering({ txn: { type: "txn_ok", txn: [["w", 0, 1]] } }),
  ],
])("passes a run that Maelstrom rejects only because %s", async (_, spec, node) => {
  expect(hasPassed(await runTrial(spec, node))).toBe(false);
  const pool = inProcessPool(() => node);
  expect(await judge(spec, pool, NEVER_ABORTED)).toMatchObject({
    finding: undefined,
    undecided: undefined,
    isComplete: true,
  });
});

const ADD = scripted("g-counter", '0s ask n0 {"type":"add","delta":1}');
const CORRECT = answering({ add: { type: "add_ok" }, read: { type: "read_ok", value: 1 } });
const HANGING = answering({ add: { type: "add_ok" }, read: null });
const INFLATED = answering({ add: { type: "add_ok" }, read: { type: "read_ok", value: 5 } });

/** A pool in which only the run with this position, counting from 1, uses `node`. */
function failingOnce(position: number, node: NodeFactory) {
  let count = 0;
  return inProcessPool(() => (++count === position ? node : CORRECT), { hasRealTime: true });
}

test("reports a hang only if it recurs", async () => {
  const pool = inProcessPool(() => HANGING);
  expect((await judge(ADD, pool, NEVER_ABORTED)).finding?.failure.kind).toBe("hang");
  expect(await judge(ADD, failingOnce(1, HANGING), NEVER_ABORTED)).toMatchObject({
    finding: undefined,
    dismissedCount: 1,
  });
});

test("explains a hang in a set workload without repeating its load with other values", async () => {
  const node = answering({ topology: { type: "topology_ok" }, broadcast: null, read: null });
  const added = new Set<unknown>();
  const pool = inProcessPool(() => node, {
    onTrial({ history }) {
      for (const { f, value } of history) if (f === "broadcast") added.add(value);
    },
  });
  const spec = scripted("broadcast", "0s broadcast 0 at n0");
  expect((await judge(spec, pool, NEVER_ABORTED)).conclusion?.title).toBe("hang");
  expect([...added]).toEqual([0]);
});

test("repeats the run until a flaky failure shows", async () => {
  const { finding } = await judge(ADD, failingOnce(3, INFLATED), NEVER_ABORTED, { runCount: 5 });
  expect(finding).toMatchObject({ runNumber: 3, trial: { spec: { seed: 3 } } });
});

test.each(["virtual", "real"] as const)("uses the spec's clock if it is %s", async (clock) => {
  const { clocks } = await judge({ ...ADD, clock }, failingOnce(0, HANGING), NEVER_ABORTED);
  expect(clocks).toEqual([clock]);
});

test("a replay that is interrupted while it confirms a failure does not pass", async () => {
  const stop = new AbortController();
  const pool = inProcessPool(() => HANGING, { onTrial: () => stop.abort() });
  expect(await judge(ADD, pool, stop.signal)).toMatchObject({
    isComplete: false,
    dismissedCount: 0,
  });
});

test("the fuzzer starts no replay once its time budget is spent", async () => {
  const options = { ...parseFuzzArgs(["-w", "g-counter"])!, seconds: 0, maxRuns: 1 };
  const failure = { kind: "hang", title: "hang" } as const;
  const saved = { spec: ADD, base: ADD, failure, runCount: 1, path: "hang.txt" };
  const pool = inProcessPool(() => HANGING);
  const { replays, gaps } = await fuzz(options, pool, NEVER_ABORTED, {}, [saved]);
  expect(replays).toMatchObject([{ clocks: [], isComplete: false }]);
  expect(gaps).toMatchObject([{ name: "replays", text: "1 saved finding" }]);
});

test("the fuzzer's status names each stage once", async () => {
  const options = parseFuzzArgs("-w g-counter --seed 1 --test-count 1".split(" "))!;
  const lines: string[] = [];
  const pool = inProcessPool(() => INFLATED);
  const onStatus = (line: string): void => void lines.push(line);
  const { conclusion } = await fuzz(options, pool, NEVER_ABORTED, { onStatus });
  expect(lines.at(-1)).toMatch(/^Shrinking run \d+ \([\w ]+\): \d+ operations? left /u);
  expect(conclusion?.shrunk?.summary).toStartWith("shrunk from ");
});

test("a run that shrinking did not make smaller is not called shrunk", async () => {
  const args = "-w g-counter --node-count 1 --rate 0 --time-limit 1 --seed 1";
  expect(await shrinkInProcess(args, INFLATED)).toMatchObject({
    summary: "0 operations on 1 node, with no latency",
  });
});

test.each([
  ["virtual", "safety", 8, 3],
  ["virtual", "missing", 4, 8],
  ["real", "safety", 4, 8],
  ["real", "missing", 4, 23],
  ["real", "safety", 0, 60],
] as const)(
  "in %s time, a %s failure that showed in %d of 8 reruns is replayed %d times",
  (clock, kind, failedCount, count) => {
    expect(runCountFor(clock, kind === "safety", { rerunCount: 8, failedCount })).toBe(count);
  },
);

/** Counts an add only after `delayMs`, and stops answering reads after `hangsAfterMs`. */
function lateCounter(delayMs: number, hangsAfterMs: number): NodeFactory {
  return (host) => {
    const node = new Node(host);
    node.on("add", (request) => node.reply(request, { type: "add_ok" }));
    node.on("read", (request) => {
      if (host.now() > hangsAfterMs) return;
      node.reply(request, { type: "read_ok", value: host.now() > delayMs ? 1 : 0 });
    });
    return node;
  };
}

const ADD_ON_TWO = { ...ADD, nodes: ["n0", "n1"], concurrency: 2 };

function judgeWith(node: NodeFactory): Promise<Judgement> {
  const pool = inProcessPool(() => node);
  return judge(ADD_ON_TWO, pool, NEVER_ABORTED);
}

test("convergence is called slow only if a longer run did converge", async () => {
  expect((await judgeWith(lateCounter(30_000, Infinity))).finding?.status).toBe("slow");
  expect(await judgeWith(lateCounter(Infinity, 60_000))).toMatchObject({
    finding: undefined,
    undecided: { failure: { kind: "missing" } },
  });
});

const FORGETFUL = answering({ add: { type: "add_ok" }, read: { type: "read_ok", value: 0 } });
const KILLED = scripted("g-counter", '0s ask n0 {"type":"add","delta":1}; 500ms kill n0');

test.each([
  ["a finding on one node", ADD, "seen-once"],
  ["a finding on one durable node that was killed", { ...KILLED, isDurable: true }, "seen-once"],
  ["unconfirmed on one node that was killed", KILLED, undefined],
  ["unconfirmed on two nodes", ADD_ON_TWO, undefined],
] as const)("a saved loss that shows once in a replay is %s", async (_, run, status) => {
  const spec = { ...run, clock: "real" } as const;
  const failure = { kind: "missing", type: "wrong-total", title: "" } as const;
  const saved = { spec, base: spec, failure, runCount: 8, path: "" };
  const { finding, undecided } = await replayFinding(
    saved,
    // The four copies of the longer wait start first.
    failingOnce(4 + 3, FORGETFUL),
    NEVER_ABORTED,
  );
  expect(finding?.status).toBe(status);
  expect((finding ?? undecided)?.runNumber).toBe(3);
});

test.each([
  ["another failure", "hang", false],
  ["the saved failure", "safety", true],
] as const)(
  "runs that show %s, and may have shared files, are repeated one at a time",
  async (_, kind, isInDoubt) => {
    const inner = inProcessPool(({ isExclusive }) => (isExclusive ? CORRECT : INFLATED));
    const pool: Pool = {
      ...inner,
      async run(spec, signal, options) {
        const trial = await inner.run(spec, signal, options);
        return trial && { ...trial, mayHaveSharedFiles: options?.isExclusive !== true };
      },
    };
    const { type } = failuresIn(await runTrial(ADD, INFLATED))[0]!;
    const failure = { kind, type, title: "" };
    const judged = await judge(ADD, pool, NEVER_ABORTED, { runCount: 3, failure });
    expect(judged).toMatchObject({ finding: undefined, isComplete: true });
    expect(judged.undecided !== undefined).toBe(isInDoubt);
  },
);

test.each([
  ["is unavailable", ErrorCode.temporarilyUnavailable, "", true],
  ["is unavailable during a fault", ErrorCode.temporarilyUnavailable, "0s isolate n0; ", false],
  ["rightly rejects the request", ErrorCode.keyDoesNotExist, "", false],
])("a replay of a wrong result on a node that %s", async (_, code, fault, isExpected) => {
  const spec = scripted("lin-kv", `${fault}0s ask n0 {"type":"cas","key":0,"from":1,"to":2}`);
  const failure = { kind: "safety", type: "nonlinearizable", title: "" } as const;
  const pool = inProcessPool(() => answering({ cas: { type: "error", code } }));
  const saved = { spec, base: spec, failure, runCount: 1, path: "" };
  expect(isVacuous(await replayFinding(saved, pool, NEVER_ABORTED))).toBe(isExpected);
});
