/** A commit that times out keeps its poll out of the history, but makes no client skip a message. */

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

/** If the first poll times out, a new client makes the second. */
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

test("the next client polls the messages again, so the history lacks none", async () => {
  const { verdict } = await runTrial(HARSH, slowLog(6000));
  expect([verdict?.timeoutCount, verdict?.workloadVerdict.validity]).toEqual([2, true]);
});

/** Drops the first message of key "b" after this many polls have returned it. */
function dropping(pollCount: number): NodeFactory {
  return (host) => {
    let count = 0;
    const loses = (key: string, offset: number): boolean =>
      key === "b" && offset === 0 && ++count > pollCount;
    return slowLog(6000, { loses })(host);
  };
}

describe.each(["virtual", "real"] as const)("in %s time, a message", (clock) => {
  const lost: unknown = expect.stringMatching(/^Message 1 of key "b" was lost/u);

  test.each<[string, NodeFactory, unknown]>([
    ["is not lost because its commit timed out", slowLog(6000), undefined],
    ["is lost if no poll returns it", dropping(0), lost],
    ["is lost if the node drops it after a poll whose commit timed out", dropping(1), lost],
  ])("%s", async (_, node, text) => {
    const pool = inProcessPool(() => node, { hasRealTime: true });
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
    const rows = buildTimeline(linked, [], maxRows);
    // Later polls have the same text.
    const index = rows.findIndex(({ text, atMs = 0 }) => text.startsWith("poll ") && atMs < 5000);
    if (index < 0) continue;
    shownCount++;
    expect(rows[index + 1]?.text).toStartWith("commit_offsets ");
    expect(rows[index + 1]?.text).toMatch(ending);
  }
  expect(shownCount).toBeGreaterThan(1);
});
