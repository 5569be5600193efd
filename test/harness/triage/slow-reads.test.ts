/** A final read that is answered late is slow. One with a late error or no reply is a hang. */

import { describe, expect, test } from "bun:test";
import { describeReplay, replayExitCode } from "../../../src/cli/saved/output.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { conclude, startShrinking } from "../../../src/harness/fuzz/conclude.ts";
import { judge, replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { type Pool } from "../../../src/harness/pool/pool.ts";
import { toArgs } from "../../../src/harness/args.ts";
import { type RunSpec } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { withFailureNamed } from "../../../src/harness/triage/naming.ts";
import { rankOf } from "../../../src/harness/triage/confirm.ts";
import { suspectsIn } from "../../../src/harness/triage/suspects.ts";
import { FAILED_FINAL_READ } from "../../../src/harness/workloads/failure.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { search } from "../../support/search.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";
import { expectShrunk, shrinkInProcess } from "../shrink/in-process.ts";
import { logNode, send, type Turn } from "./log-node.ts";

const LATE_MS = 5500;

/** Delays only the polls that return something. */
function polling(delayMs: (turn: Turn) => number): NodeFactory {
  return logNode({ delayMs: (turn) => (turn.polled > 0 ? delayMs(turn) : 0) });
}

const slow = polling(() => LATE_MS);
const hung = polling(() => Infinity);

const KAFKA = "-w kafka --node-count 1";
const SENT = scriptedSpec(KAFKA, send("a", 1));
const SAVED_HANG = { kind: "hang", type: "no-reply", title: "hang" } as const;

const TWO_CLIENTS = scriptedSpec(`${KAFKA} --concurrency 2`, send("a", 1));
const TWO_NODES = scriptedSpec(
  "-w kafka --node-count 2",
  send("a", 1),
  send("b", 1).replace("n0", "n1"),
);
const slowCommit = logNode({ delayMs: ({ type }) => (type === "commit_offsets" ? LATE_MS : 0) });
const answersOne = polling(({ count }) => (count === 2 ? LATE_MS : Infinity));
const rejectsLate = logNode({
  delayMs: ({ polled }) => (polled > 0 ? LATE_MS : 0),
  rejects: ({ polled }) => polled > 0,
});
const rejectsCommitLate = logNode({
  delayMs: ({ type }) => (type === "commit_offsets" ? LATE_MS : 0),
  rejects: ({ type }) => type === "commit_offsets",
});
const hangsOn = (name: string) => polling(({ node }) => (node === name ? Infinity : LATE_MS));

test.each([
  ["late", slow],
  ["never", hung],
])("a test calls a final read that is answered %s a possible hang", async (_, node) => {
  const { run, history, verdict, summary } = await runTrial(SENT, node);
  expect(withFailureNamed({ run, history, verdict: verdict!, summary }).summary.headline).toBe(
    "Invalid: possible hang. No completed poll returned any message (1 acknowledged).",
  );
});

describe.each(["virtual time", "real time", "both"])("with %s", (mode) => {
  function poolOf(node: NodeFactory): Pool {
    const pool = inProcessPool(() => node, { hasRealTime: mode !== "virtual time" });
    if (mode === "real time") pool.fallBack("");
    return pool;
  }

  test.each<[string, RunSpec, NodeFactory, string, number]>([
    ["has a late reply", TWO_CLIENTS, slow, "slow final read", 2],
    ["has a late reply to its commit", SENT, slowCommit, "slow final read", 2],
    ["has a late error", TWO_CLIENTS, rejectsLate, "hang", 1],
    ["has a late error for its commit", SENT, rejectsCommitLate, "hang", 1],
    ["has no reply", SENT, hung, "hang", 1],
    ["has no reply, although another has a late one", TWO_CLIENTS, answersOne, "hang", 1],
    ["has no reply on n0, and a late one on n1", TWO_NODES, hangsOn("n0"), "hang", 1],
    ["has a late reply on n0, and none on n1", TWO_NODES, hangsOn("n1"), "hang", 1],
  ])("the replay of a final read that %s", async (_, spec, node, title, exitCode) => {
    const saved = { spec, base: spec, failure: SAVED_HANG, runCount: 1, path: "" };
    const replay = await replayFinding(saved, poolOf(node), NEVER_ABORTED, { runCount: 1 });
    expect([replay.conclusion?.title, replayExitCode(replay)]).toEqual([title, exitCode]);
    expect(describeReplay(replay)).toContain(exitCode === 2 ? title : "failed");
  });

  test.each([
    ["dismisses a slow final read", slow, undefined],
    ["dismisses a late error, which still ends a silence", rejectsLate, undefined],
    ["confirms a hang", hung, "confirmed"],
  ] as const)("a harsh run %s", async (_, node, status) => {
    const base = parseSpec(KAFKA);
    const judged = await judge({ ...SENT, latencyMs: 10 }, poolOf(node), NEVER_ABORTED, { base });
    expect([judged.finding?.status, judged.undecided]).toEqual([status, undefined]);
  });

  test.each<[string, NodeFactory, number]>([
    ["rejects it late", rejectsLate, 2],
    ["answers it late", slow, 2],
    ["answers it in time", logNode(), 0],
  ])("the harsh replay of a failed final poll, on a node that %s", async (_, node, exitCode) => {
    const failure = { kind: "missing", type: FAILED_FINAL_READ, title: "" } as const;
    const base = parseSpec(`${KAFKA} --concurrency 1`);
    const saved = { spec: TWO_CLIENTS, base, failure, runCount: 1, path: "" };
    const replay = await replayFinding(saved, poolOf(node), NEVER_ABORTED, { runCount: 1 });
    expect(replayExitCode(replay)).toBe(exitCode);
  });

  test("a slow final read does not hide a missed availability goal in its run", async () => {
    const spec = { ...SENT, availability: "total" } as const;
    const options = { failure: SAVED_HANG };
    const { finding } = await judge(spec, poolOf(slow), NEVER_ABORTED, options);
    expect(finding?.failure.title).toBe("unavailable");
    expect(failuresIn(finding!.trial)[0]?.title).toBe("unavailable");
  });

  test("a slow final read does not hide a silence of the same node", async () => {
    const spec = scriptedSpec(KAFKA, send("a", 1), send("a", 2));
    const node = logNode({
      delayMs: ({ type, count, polled }) =>
        type === "send" && count > 1 ? Infinity : polled > 0 ? LATE_MS : 0,
    });
    const { finding } = await judge(spec, poolOf(node), NEVER_ABORTED);
    expect(finding?.failure.silence?.f).toBe("send");
    expect(suspectsIn(finding!.trial, spec).map(({ title }) => title)).toEqual([
      "hang",
      "slow final read",
    ]);
  });

  test("a slow final read in one run of a replay does not hide a hang in the next", async () => {
    let count = 0;
    const pool = inProcessPool(() => (++count === 1 ? slow : hung), {
      hasRealTime: mode !== "virtual time",
    });
    if (mode === "real time") pool.fallBack("");
    const { finding } = await judge(SENT, pool, NEVER_ABORTED, { runCount: 2 });
    expect(finding).toMatchObject({ status: "confirmed", runNumber: 2 });
  });

  test.each<[string, NodeFactory, "slow" | "confirmed"]>([
    ["a slow final read", polling(({ polled }) => (polled > 1 ? LATE_MS : 12_000)), "slow"],
    ["a hang", polling(({ polled }) => (polled > 1 ? Infinity : LATE_MS)), "confirmed"],
  ])("shrinking keeps %s what it is", async (_, node, status) => {
    const base = scriptedSpec(KAFKA, ...[1, 2, 3, 4].map((msg) => send("a", msg)));
    const context = { base, pool: poolOf(node), signal: NEVER_ABORTED };
    const { finding } = await judge(base, context.pool, NEVER_ABORTED);
    const shrinking = startShrinking(finding!, context, 600, () => {});
    const { shrunk } = await conclude(finding!, shrinking, context);
    expect([finding?.status, shrunk?.status]).toEqual([status, status]);
    expect(shrunk?.plan.operations).toHaveLength(2);
  });
});

const SEARCH = `${KAFKA} --latency 0 --concurrency 1 --time-limit 2`;

test("a search reports a slow final read as unknown, and not as slow convergence", async () => {
  const { exitCode, text, json } = await search(
    `${SEARCH} --test-count 8`,
    inProcessPool(() => slow),
  );
  expect(exitCode).toBe(2);
  expect(text).toStartWith("Unknown: slow final read");
  expect(text).not.toContain("converge");
  expect(json).toMatchObject({ finding: { status: "slow", kind: "hang", type: "no-reply" } });
});

test("after a slow final read, a search neither lengthens its runs nor confirms another", async () => {
  const recoveries: number[] = [];
  const inner = inProcessPool(() => slow);
  const pool: Pool = {
    ...inner,
    run(spec, signal, options) {
      recoveries.push(spec.recoverySeconds);
      return inner.run(spec, signal, options);
    },
  };
  const args = `${SEARCH} --test-count 30`;
  const long = (): number => recoveries.filter((seconds) => seconds > 10).length;
  let longCount = 0;
  const { suspectCount } = await search(args, pool, { onTrial: () => void (longCount = long()) });
  expect(suspectCount).toBeGreaterThan(5);
  expect(longCount).toBe(1);
});

test("a search goes on from a slow final read to a hang", async () => {
  let count = 0;
  const pool = inProcessPool(() => (++count <= 12 ? slow : hung));
  const titles = new Set<string | undefined>();
  const args = `${SEARCH} --test-count 30`;
  const { conclusion } = await search(args, pool, {
    onTrial: (_, __, suspect) => void titles.add(suspect?.failure.title),
  });
  expect([titles.has("slow final read"), conclusion?.title]).toEqual([true, "hang"]);
});

test("a journal that is cut off before a commit does not make the poll's reply a late one", async () => {
  const node = logNode({ delayMs: ({ type }) => (type === "commit_offsets" ? Infinity : 0) });
  const trial = await runTrial(SENT, node);
  const { events } = trial.recording;
  const cut = events.findIndex(({ content }) => content["type"] === "commit_offsets");
  const recording = { events: events.slice(0, cut), logs: [], omittedEvents: events.length - cut };
  expect(failuresIn({ ...trial, recording })[0]?.title).toBe("hang");
});

test("a test with a slow final read on n0 and a hang on n1 shrinks to the hang", async () => {
  const { title, status } = expectShrunk(await shrinkInProcess(toArgs(TWO_NODES), hangsOn("n1")));
  expect([title, status]).toEqual(["hang", "confirmed"]);
});

test("slow convergence outranks a slow final read, so that it can lengthen a search's runs", async () => {
  const trial = await runTrial(SENT, slow);
  const [read] = failuresIn(trial);
  const [late, missing] = [read!, { ...read!, kind: "missing", isLate: undefined } as const].map(
    (failure) => rankOf({ runNumber: 1, trial, failure, status: "slow" }, SENT),
  );
  expect(late).toBeLessThan(missing!);
});

test("a test with a slow final read shrinks to that, and not to the messages that it left unseen", async () => {
  const { title, status } = expectShrunk(await shrinkInProcess(toArgs(SENT), slow));
  expect([title, status]).toEqual(["slow final read", "slow"]);
});
