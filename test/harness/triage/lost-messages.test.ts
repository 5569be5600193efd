/** A poll whose commit times out has returned its messages, although the history lacks them. */

import { describe, expect, test } from "bun:test";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { linkRun } from "../../../src/harness/explain/operations.ts";
import { buildTimeline } from "../../../src/harness/explain/timeline.ts";
import { judge } from "../../../src/harness/fuzz/replay.ts";
import { withClock } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";
import { ask, logNode, send, type LogQuirks } from "./log-node.ts";

const KAFKA = "-w kafka --node-count 1";
const POLL = [ask({ type: "assign", keys: ["a", "b"] }), ask({ type: "poll" })];
const SENDS = [send("a", 1), send("a", 2), send("b", 1), send("b", 2)];

/** The second poll starts at the committed offsets, and so skips message 1 of each key. */
const HARSH = scriptedSpec(`${KAFKA} --latency 10`, ...SENDS, ...POLL, ...POLL);

/** The first commit times out, and so does the final poll. */
function slowLog(commitMs: number, quirks: LogQuirks = {}): NodeFactory {
  return logNode({
    ...quirks,
    delayMs({ type, count, polled }) {
      if (type === "commit_offsets") return count === 1 ? commitMs : 0;
      return count > 2 && polled > 0 ? 5500 : 0;
    },
  });
}

test("the history alone shows a lost message", async () => {
  const trial = await runTrial(HARSH, slowLog(6000));
  const { recording: _, ...tested } = trial;
  expect(failuresIn(tested)[0]?.text).toEndWith("but no completed poll returned the message.");
  expect(trial.summary.validity).toBe(false);
});

describe.each(["virtual", "real"] as const)("in %s time, a message", (clock) => {
  test.each<[string, LogQuirks, unknown]>([
    ["is not lost if the journal has it in the reply to a poll", {}, undefined],
    [
      "is lost if no reply has it, although one has the same value for another key",
      { loses: (key, offset) => key === "b" && offset === 0 },
      expect.stringMatching(/^Message 1 of key "b" was lost/u),
    ],
  ])("%s", async (_, quirks, text) => {
    const pool = inProcessPool(() => slowLog(6000, quirks), { hasRealTime: true });
    const options = { base: parseSpec(KAFKA) };
    const judged = await judge(withClock(HARSH, clock), pool, NEVER_ABORTED, options);
    expect<unknown>([judged.finding?.failure.text, judged.undecided]).toEqual([text, undefined]);
  });
});

test.each([
  [6000, /→ ok \(\d+ ms, after the timeout\)$/u],
  [Infinity, /→ timeout$/u],
])("a commit that takes %d ms has a row wherever its poll has", async (commitMs, ending) => {
  const trial = await runTrial(HARSH, slowLog(commitMs));
  // Blame the first operation, so that the rows are kept in the order of time.
  const linked = linkRun(trial, { ...failuresIn(trial)[0]!, atFault: [0], proof: [] });
  let shownCount = 0;
  for (let maxRows = 1; maxRows <= 16; maxRows++) {
    const texts = buildTimeline(linked, [], maxRows).map(({ text }) => text);
    const index = texts.findIndex((text) => text.startsWith('poll {"a":0'));
    if (index < 0) continue;
    shownCount++;
    expect(texts[index + 1]).toStartWith("commit_offsets ");
    expect(texts[index + 1]).toMatch(ending);
  }
  expect(shownCount).toBeGreaterThan(1);
});
