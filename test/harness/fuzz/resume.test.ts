/** The replay of a Kafka finding whose `assign` steps may have been meant to resume. */

import { describe, expect, test } from "bun:test";
import { formatFinding } from "../../../src/cli/saved/format.ts";
import { replayExitCode } from "../../../src/cli/saved/output.ts";
import { excludingOption } from "../../../src/cli/saved/select.ts";
import { parseTestArgs } from "../../../src/cli/spec/parse.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { replayFinding, type SavedFinding } from "../../../src/harness/fuzz/replay.ts";
import { reproductionOf } from "../../../src/harness/fuzz/reproduce.ts";
import { type PacketContent } from "../../../src/harness/run/network.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { KafkaClient } from "../../../src/harness/workloads/kafka.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";
import { ask, logNode, send, type Turn } from "../triage/log-node.ts";

const KAFKA = "-w kafka --node-count 1";
const POLL = ask({ type: "poll" });
const assign = (fields = {}): string => ask({ type: "assign", keys: ["a"], ...fields });

const COMMIT = [send("a", 1), send("a", 2), assign(), POLL];
const restart = (fields = {}): string[] => [
  ...COMMIT,
  ask({ type: "crash" }),
  assign(fields),
  POLL,
];

const HANG = { kind: "hang", type: "no-reply", title: "hang" } as const;
const LOSS = { kind: "safety", type: "lost-write", title: "lost message" } as const;

function findingOf(failure: SavedFinding["failure"], steps: readonly string[]): SavedFinding {
  const spec = scriptedSpec(`${KAFKA} --latency 10`, ...steps);
  return { path: "finding.txt", spec, base: parseSpec(KAFKA), failure, runCount: 1 };
}

/** After a poll from an offset above 0, ignores the requests of these types. */
function deadlockOf(...types: readonly string[]): NodeFactory {
  return (host) => {
    let isStuck = false;
    const delayMs = ({ type, offset }: Turn): number => {
      isStuck ||= type === "poll" && offset > 0;
      return isStuck && types.includes(type) ? Infinity : 0;
    };
    return logNode({ delayMs })(host);
  };
}

const deadlocking = deadlockOf("send", "poll");

/** The first commit times out, and so does the final poll. */
const slow = logNode({
  delayMs: ({ type, count }) =>
    (type === "commit_offsets" && count === 1) || (type === "poll" && count === 3) ? 6000 : 0,
});

test("a client resumes only its new keys, and never from below 0", async () => {
  const sent: PacketContent[] = [];
  const sendRequest = async (body: PacketContent): Promise<PacketContent> => {
    sent.push(body);
    return { offsets: { kept: 9, listed: 4, negative: -1 } };
  };
  const client = new KafkaClient(new Map([["kept", 2]]));
  await client.assign(sendRequest, ["kept", "listed", "negative", "missing"], "resume");
  await client.poll(sendRequest);
  expect(sent[1]?.["offsets"]).toEqual({ kept: 2, listed: 4, negative: 0, missing: 0 });
});

test("a new finding says whether each assign resumed, and still matches its --scenario", async () => {
  const saved = findingOf(HANG, restart({ resume: true }));
  const { conclusion } = await replayFinding(
    saved,
    inProcessPool(() => deadlocking),
    NEVER_ABORTED,
  );
  const finding = { ...reproductionOf(conclusion!, saved.base), foundWith: [] };
  expect(
    formatFinding(finding)
      .match(/(?<="resume":)\w+/gu)
      ?.join(),
  ).toBe("false,true");
  const given = { spec: saved.spec, values: new Map([["scenario", [""]]]) };
  expect(excludingOption(finding, given)).toBeUndefined();
});

test.each([
  [assign({ resume: "true" }), ['"resume" in a step of type assign, because it is not a boolean']],
  [assign({ Resume: true }), ['the unknown field "Resume"']],
  [ask({ type: "poll", resume: true }), ['the unknown field "resume"']],
  [assign({ resume: false }), []],
  [ask({ type: "commit_offsets", offsets: {} }), []],
])("warns once about each field that is ignored in %s", (step, warnings) => {
  const command = parseTestArgs([...KAFKA.split(" "), "--scenario", `${step}; ${step}`]);
  expect(command?.notes).toEqual(warnings.map((text) => expect.stringContaining(text)));
});

describe.each(["virtual time", "real time", "both"])("with %s, a replay", (mode) => {
  async function replay(
    saved: SavedFinding,
    nodeOf: (runNumber: number) => NodeFactory,
    signal = NEVER_ABORTED,
  ) {
    let runCount = 0;
    const pool = inProcessPool(() => nodeOf(++runCount), { hasRealTime: mode !== "virtual time" });
    if (mode === "real time") pool.fallBack("");
    const result = await replayFinding(saved, pool, signal, { runCount: 1 });
    return { ...result, runCount, exitCode: replayExitCode(result) };
  }

  test("confirms a saved failure that needs a client to resume, and says so", async () => {
    const { exitCode, conclusion } = await replay(findingOf(HANG, restart()), () => deadlocking);
    expect([exitCode, conclusion?.isExpected]).toEqual([1, true]);
    expect(conclusion?.paragraphs.at(-1)).toContain("resumed from the committed offsets");
    expect(conclusion?.paragraphs.at(-1)).toContain('"resume":false');
  });

  test("also resumes in the longer run that confirms a silence", async () => {
    const saved = findingOf(HANG, [...restart(), send("a", 3)]);
    const { finding } = await replay(saved, () => deadlockOf("send"));
    expect(finding?.failure.silence?.f).toBe("send");
  });

  test.each<[string, SavedFinding, NodeFactory, number]>([
    ["a correct node", findingOf(HANG, restart()), logNode(), 2],
    ["another failure that needs a client to resume", findingOf(LOSS, restart()), deadlocking, 2],
    ["in one run if no commit precedes an assign", findingOf(HANG, COMMIT), deadlocking, 1],
    ["a step that declines to resume", findingOf(HANG, restart({ resume: false })), deadlocking, 2],
  ])("passes %s", async (_, saved, node, runCount) => {
    expect(await replay(saved, () => node)).toMatchObject({ exitCode: 0, runCount });
  });

  test("passes a slow node whose message was only skipped by resuming", async () => {
    const resumed = await runTrial(findingOf(LOSS, restart({ resume: true })).spec, slow);
    expect(failuresIn(resumed)[0]).toMatchObject(LOSS);
    expect((await replay(findingOf(LOSS, restart()), () => slow)).exitCode).toBe(0);
  });

  test("is unknown if the second run shows the saved failure, but it does not recur", async () => {
    const { exitCode, undecided } = await replay(findingOf(HANG, restart()), (runNumber) =>
      runNumber === 2 ? deadlocking : logNode(),
    );
    expect([exitCode, undecided?.failure.kind]).toEqual([2, "hang"]);
    expect(undecided?.hasResumed).toBe(true);
  });

  test("is unfinished if the second run is interrupted", async () => {
    const stop = new AbortController();
    const nodeOf = (runNumber: number): NodeFactory => {
      if (runNumber === 2) stop.abort();
      return logNode();
    };
    const result = await replay(findingOf(HANG, restart()), nodeOf, stop.signal);
    expect(result).toMatchObject({ exitCode: 2, isComplete: false });
  });
});
