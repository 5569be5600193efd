/** The rerun that keeps asking a silent node. */

import { describe, expect, test } from "bun:test";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { judge } from "../../../src/harness/fuzz/replay.ts";
import { type Trial } from "../../../src/harness/pool/pool.ts";
import { withClock } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { keepAsking } from "../../../src/harness/triage/extend.ts";
import { withCalm } from "../../../src/harness/triage/mild.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";
import { interceptAll } from "../node-programs.ts";
import { ask, logNode, send } from "./log-node.ts";

const KAFKA = "-w kafka --node-count 1";

/** Never answers the requests of this type from position `from` to position `to`. */
function ignoring(ignored: string, from: number, to = Infinity): NodeFactory {
  return logNode({
    delayMs: ({ type, count }) => (type === ignored && from <= count && count <= to ? Infinity : 0),
  });
}

describe.each(["virtual", "real"] as const)("in %s time, a silent assign", (clock) => {
  const assign = ask({ type: "assign", keys: ["a"] });
  const spec = withClock(scriptedSpec(KAFKA, send("a", 1), assign, assign), clock);

  test.each([
    ["is a hang, although the final assign succeeds without a request", Infinity, "hang"],
    ["is dismissed if the node answers a later one", 3, undefined],
  ])("%s", async (_, to, title) => {
    const node = ignoring("list_committed_offsets", 2, to);
    const pool = inProcessPool(() => node, { hasRealTime: true });
    const { finding, undecided } = await judge(spec, pool, NEVER_ABORTED);
    expect([finding?.failure.title, undecided]).toEqual([title, undefined]);
  });
});

test.each([
  ["hangs again", ignoring("send", 2), "confirmed"],
  ["is only slow", logNode({ delayMs: ({ type }) => (type === "send" ? 6000 : 0) }), undefined],
] as const)(
  "a saved silence that its first rerun misses is decided by a second, in which the node %s",
  async (_, second, status) => {
    const spec = withClock(scriptedSpec(KAFKA, send("a", 1), send("a", 2)), "real");
    const nodes = [ignoring("send", 2), logNode(), second];
    const pool = inProcessPool(() => nodes.shift() ?? logNode(), { hasRealTime: true });
    const failure = { kind: "hang", type: "no-reply", title: "hang" } as const;
    const { finding, undecided } = await judge(spec, pool, NEVER_ABORTED, { failure });
    expect([finding?.status, undecided]).toEqual([status, undefined]);
  },
);

test("a saved silence is not confirmed by a rerun that sent no further requests", async () => {
  const spec = scriptedSpec(`${KAFKA} --concurrency 2`, send("a", 1), send("a", 2));
  // The last final poll times out before an earlier one completes, so this is a silence.
  const slow = logNode({
    pageSize: 1,
    delayMs: ({ type, count }) =>
      type === "poll" && count === 4
        ? 60_000
        : ["poll", "commit_offsets"].includes(type)
          ? 3000
          : 0,
  });
  const nodes = [slow, logNode(), ignoring("poll", 1)];
  const pool = inProcessPool(() => nodes.shift() ?? logNode(), { hasRealTime: true });
  const failure = { kind: "hang", type: "no-reply", title: "hang" } as const;
  const judged = await judge(withClock(spec, "real"), pool, NEVER_ABORTED, { failure });
  expect([judged.finding?.status, judged.undecided?.failure.silence?.f]).toEqual([
    undefined,
    "poll",
  ]);
});

test.each([
  ["n1,n2", "-w lin-kv", "n1,n2,n3,n4,n5"],
  ["n0,n1", "-w lin-kv", "n0,n1,n2,n3,n4"],
  ["n0,n1", "-w lin-kv --node-count 3", "n0,n1,n2"],
  ["n0,n1", "-w lin-kv --nodes s0,s1,s2", "n0,n1,n2"],
  ["s0,s1", "-w lin-kv --nodes s0,s1,s2", "s0,s1,s2"],
])("silent nodes %s of a test with %s are asked again as %s", async (nodes, base, expected) => {
  const silent = interceptAll(({ message, pass }) => message.body.type === "init" && pass());
  const step = `0s ask ${nodes.split(",")[1]} {"type":"read","key":0}`;
  const spec = scriptedSpec(`-w lin-kv --nodes ${nodes}`, step);
  const trial = await runTrial(spec, silent);
  const reruns: Trial[] = [];
  const pool = inProcessPool(() => silent, { onTrial: (rerun) => void reruns.push(rerun) });
  const context = { pool, signal: NEVER_ABORTED, base: parseSpec(base) };
  expect(await keepAsking({ trial, failure: failuresIn(trial)[0]! }, context, {})).toBe(
    "persisted",
  );
  expect(reruns.map((rerun) => rerun.spec.nodes.join())).toEqual([expected]);
});

describe("a client with 100 requests, of which the last timed out", () => {
  const spec = scriptedSpec(KAFKA, ...Array.from({ length: 100 }, (_, msg) => send("a", msg)));

  test.each([
    ["hangs sooner", ignoring("send", 2), "persisted"],
    ["is slow", logNode({ delayMs: ({ type }) => (type === "send" ? 6000 : 0) }), "recovered"],
  ] as const)("does not hold up a rerun in which the node %s", async (_, node, expected) => {
    const trial = await runTrial(spec, ignoring("send", 100));
    const reruns: Trial[] = [];
    const pool = inProcessPool(() => node, { onTrial: (rerun) => void reruns.push(rerun) });
    const context = { pool, signal: NEVER_ABORTED, base: spec };
    const sighting = { trial, failure: failuresIn(trial)[0]! };
    expect(await keepAsking(sighting, context, {})).toBe(expected);
    expect(reruns[0]?.outcome.durationMs).toBeLessThan(60_000);
  });

  test("sends them all in any other run", async () => {
    const { history } = await runTrial(withCalm(spec, spec, 1000, 30), ignoring("send", 2));
    expect(history.filter(({ type, f }) => type === "invoke" && f === "send")).toHaveLength(100);
  });
});
