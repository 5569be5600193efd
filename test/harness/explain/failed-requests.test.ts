/** A Kafka operation may send several requests. The output names the one whose handler failed. */

import { describe, expect, test } from "bun:test";
import { explainTrial } from "../../../src/harness/explain/explain.ts";
import { linkRun } from "../../../src/harness/explain/operations.ts";
import { buildTimeline } from "../../../src/harness/explain/timeline.ts";
import { type RunSpec } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { scriptedSpec } from "../../support/spec.ts";
import { ask, logNode, send, type LogQuirks, type Turn } from "../triage/log-node.ts";

const KAFKA = "-w kafka --node-count 1";
const ASSIGN = ask({ type: "assign", keys: ["a"] });
const POLL = ask({ type: "poll" });

const isCommit = ({ type }: Turn): boolean => type === "commit_offsets";
const commitNumber = (count: number) => (turn: Turn) => isCommit(turn) && turn.count === count;

const ENDINGS: [string, (fails: (turn: Turn) => boolean) => LogQuirks][] = [
  ["a timeout", (fails) => ({ delayMs: (turn) => (fails(turn) ? Infinity : 0) })],
  ["an error", (rejects) => ({ rejects })],
  ["a malformed reply", (garbles) => ({ garbles })],
];

const unavailability = (run: Parameters<typeof failuresIn>[0]) =>
  failuresIn(run).find(({ kind }) => kind === "availability")!;

const naming = (name: string) => new RegExp(`^n0('s| failed) ${name} (timed|with) `, "u");

async function causeOf(type: string, spec: RunSpec, quirks: LogQuirks): Promise<string> {
  const node = logNode(quirks);
  const trial = await runTrial(spec, node);
  const failure = failuresIn(trial).find((other) => other.type === type)!;
  return (
    await explainTrial(
      trial,
      failure,
      inProcessPool(() => node),
      NEVER_ABORTED,
    )
  ).cause;
}

describe.each(ENDINGS)("after %s", (_, failing) => {
  const spec = scriptedSpec(`${KAFKA} --availability total`, send("a", 1), ASSIGN, POLL);

  test.each([
    ["poll", "poll or commit_offsets"],
    ["commit_offsets", "poll or commit_offsets"],
    ["list_committed_offsets", "list_committed_offsets"],
  ])("a journal names %s, and a history %s", async (request, candidates) => {
    const node = logNode(failing(({ type, count }) => type === request && count === 1));
    const { recording, ...stored } = await runTrial(spec, node);
    expect(unavailability({ ...stored, recording }).text).toMatch(naming(request));
    expect(unavailability(stored).text).toMatch(naming(candidates));
    expect(stored.summary.reasons.at(-1)?.text).toContain(`(request: ${candidates})`);
  });

  test("a journal that is cut off before the commit does not blame the poll", async () => {
    const trial = await runTrial(spec, logNode(failing(commitNumber(1))));
    const { events } = trial.recording;
    const end = events.findIndex(({ content }) => content["type"] === "commit_offsets");
    trial.recording.omittedEvents = events.splice(end).length;
    expect(unavailability(trial).text).toContain("poll or commit_offsets");
  });

  test("a commit has a row wherever its poll has", async () => {
    const trial = await runTrial(spec, logNode(failing(commitNumber(1))));
    const rows = buildTimeline(linkRun(trial, unavailability(trial)), [], 2);
    expect(rows.map(({ text }) => text.split(" ")[0])).toEqual(["poll", "commit_offsets", "Not"]);
  });

  test("a failed final poll names its commit", async () => {
    const trial = await runTrial(scriptedSpec(KAFKA, send("a", 1)), logNode(failing(isCommit)));
    expect(failuresIn(trial).at(-1)?.text).toEndWith("The request that failed was commit_offsets.");
  });
});

test("a slow final commit is not blamed on its poll", async () => {
  const node = logNode({ delayMs: (turn) => (isCommit(turn) ? 6000 : 0) });
  const trial = await runTrial(scriptedSpec(KAFKA, send("a", 1)), node);
  expect(failuresIn(trial)[0]?.text).toBe("The final commit_offsets at n0 timed out");
  expect(trial.summary.caveats).toEqual(["a final poll or commit_offsets timed out on n0"]);
});

test.each<[LogQuirks, string]>([
  [
    { garbles: () => true },
    'n0 sent a malformed reply to list_committed_offsets: unexpected key "extra"',
  ],
  [{ delayMs: () => Infinity }, "The last list_committed_offsets request to n0 timed out"],
])("an assign that never succeeds names its request (%#)", async (quirks, text) => {
  const trial = await runTrial(scriptedSpec(KAFKA, ASSIGN), logNode(quirks));
  expect(failuresIn(trial)[0]?.text).toStartWith(text);
  expect(trial.summary.reasons[0]?.text).toStartWith(
    "no assign succeeded (request: list_committed_offsets): 1 × ",
  );
});

describe("a rejected commit", () => {
  const STEPS = [ASSIGN, send("a", 1), POLL, send("a", 2), POLL, send("a", 3)];
  const SKIPPING = scriptedSpec(KAFKA, ...STEPS, POLL);

  test("is among the requests of the errors row", async () => {
    const { summary } = await runTrial(SKIPPING, logNode({ rejects: commitNumber(2) }));
    expect(summary.metrics.errors).toStartWith("1 × poll or commit_offsets: ");
  });

  test("is the cause of a skip", async () => {
    expect(await causeOf("poll-skip", SKIPPING, { rejects: commitNumber(2) })).toMatch(
      /message 2 .* commit_offsets .* error 11 .* Maelstrom's client does the same\.$/u,
    );
  });

  test.each(["lost-write", "failed-final-read"])("of a page is the cause of a %s", async (type) => {
    const spec = scriptedSpec(KAFKA, send("a", 1), send("a", 2));
    const cause = await causeOf(type, spec, { rejects: commitNumber(1), pageSize: 1 });
    expect(cause).toContain("returned message 1 ");
  });

  test("is not the cause if the node also skipped a message", async () => {
    const spec = scriptedSpec(KAFKA, ...STEPS, send("a", 4), POLL);
    const quirks: LogQuirks = { rejects: commitNumber(2), loses: (_, offset) => offset === 2 };
    expect(await causeOf("poll-skip", spec, quirks)).toBe("");
  });

  test("is not the cause of a loss if the node later left the message out", async () => {
    let count = 0;
    const loses = (_: string, offset: number): boolean => offset === 1 && ++count > 1;
    expect(await causeOf("lost-write", SKIPPING, { rejects: commitNumber(2), loses })).toBe("");
  });
});

test("the commits of final polls have one label, whether or not they fail", async () => {
  const spec = scriptedSpec(KAFKA, send("a", 1), send("a", 2), send("a", 3), ASSIGN, POLL);
  const trial = await runTrial(spec, logNode({ rejects: commitNumber(3), pageSize: 1 }));
  const rows = buildTimeline(linkRun(trial, failuresIn(trial)[0]!));
  const commits = rows.filter(({ text }) => text.includes("commit_offsets"));
  expect(commits.map(({ text }) => text.startsWith("final "))).toEqual([false, true, true, true]);
});

test("the summary says when a deadlocked node last completed an operation", async () => {
  const spec = scriptedSpec(KAFKA, ask({ type: "send", key: "a", msg: 1 }, "1300ms"));
  const node = logNode({ delayMs: ({ type }) => (type === "send" ? 0 : Infinity) });
  const { summary } = await runTrial(spec, node);
  expect(summary.caveats[0]).toEndWith("n0 completed no operation in time after 1.3 s");
});

test("a scripted poll from an offset that is not an integer does not break an explanation", async () => {
  const polls = ["0", 0].map((a) => ask({ type: "poll", offsets: { a } }, "1s"));
  const steps = polls.map((step) => step.replace(" as a", ""));
  const spec = scriptedSpec(KAFKA, send("a", 1), send("a", 2), ...steps);
  expect(await causeOf("lost-write", spec, { loses: (_, offset) => offset === 0 })).toBe("");
});
