/** Runs that overlap share the processor, so in real time each of their storms stays under budget. */

import { describe, expect, test } from "bun:test";
import { Node } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { replayFinding } from "../../../src/harness/fuzz/replay.ts";
import { type Pool } from "../../../src/harness/pool/pool.ts";
import { shrink } from "../../../src/harness/shrink/shrink.ts";
import { withClock } from "../../../src/harness/spec.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { inProcessPool, NEVER_ABORTED, runTrial } from "../../support/runs.ts";
import { scriptedSpec } from "../../support/spec.ts";
import { expectShrunk } from "../shrink/in-process.ts";

/** An echo node that also does this on each request. */
function echoing(action: (node: Node) => void, echo?: string): NodeFactory {
  return (host) => {
    const node = new Node(host);
    node.on("gossip", () => {});
    node.on("echo", (request) => {
      action(node);
      node.reply(request, { type: "echo_ok", echo: echo ?? request.body["echo"] });
    });
    return node;
  };
}

const quiet = echoing(() => {});
const storming = echoing((node) => {
  for (let count = 0; count < 11_000; count++) node.send(node.id, { type: "gossip" });
});
const garbling = echoing(() => {}, "b");

/** A real-time pool in which a run has `node` only if it started alone. `overlaps` says which did not. */
function sharedProcessor(node: NodeFactory): { pool: Pool; overlaps: boolean[] } {
  const overlaps: boolean[] = [];
  const running: boolean[] = [];
  const inner = inProcessPool(
    async ({ isExclusive = false }) => {
      // Let the runs that are submitted together arrive.
      await Promise.resolve();
      // An exclusive run stops only the runs that are not exclusive.
      const isOverlapped = running.filter((other) => other || !isExclusive).length > 1;
      overlaps.push(isOverlapped);
      return isOverlapped ? quiet : node;
    },
    { hasRealTime: true },
  );
  inner.fallBack("");
  const run: Pool["run"] = async (spec, signal, options) => {
    const isExclusive = options?.isExclusive ?? false;
    running.push(isExclusive);
    const trial = await inner.run(spec, signal, options);
    running.splice(running.indexOf(isExclusive), 1);
    return trial;
  };
  return { pool: { ...inner, run }, overlaps };
}

const SPEC = scriptedSpec("-w echo --node-count 1", '0s ask n0 {"type":"echo","echo":"a"}');

describe.each(["real", "virtual"] as const)("a storm that was saved in %s time", (clock) => {
  const failure = { kind: "crash", type: "overload", title: "message storm" } as const;
  const saved = { spec: withClock(SPEC, clock), base: SPEC, failure, runCount: 8, path: "" };

  test("fails in the first run of a real-time replay", async () => {
    const { finding } = await replayFinding(saved, sharedProcessor(storming).pool, NEVER_ABORTED);
    expect(finding).toMatchObject({ status: "confirmed", runNumber: 1, failure });
  });

  test("passes once it is fixed, and only the first run is made alone", async () => {
    const { pool, overlaps } = sharedProcessor(quiet);
    const replay = await replayFinding(saved, pool, NEVER_ABORTED);
    expect(replay).toMatchObject({ finding: undefined, undecided: undefined, isComplete: true });
    expect(overlaps).toEqual([false, ...Array(7).fill(true)]);
  });
});

test.each([
  ["a storm", storming, false],
  ["a wrong result", garbling, true],
])(
  "if real-time reruns of %s pass, the shrinker says so unless it is a storm",
  async (_, node, isSaid) => {
    const original = await runTrial(withClock(SPEC, "real"), node);
    let seed = 0;
    const inner = inProcessPool(() => (seed === SPEC.seed ? node : quiet), { hasRealTime: true });
    const pool: Pool = {
      ...inner,
      clock: "real",
      run(spec, signal, options) {
        seed = spec.seed;
        return inner.run(spec, signal, options);
      },
    };
    const options = { pool, seconds: 600, signal: NEVER_ABORTED, progress() {} };
    const run = { ...original, failures: failuresIn(original) };
    const { paragraphs, failedCount, rerunCount } = expectShrunk(await shrink(run, options));
    expect(failedCount).toBeLessThan(rerunCount);
    expect(/did not recur|flaky/u.test(paragraphs.join())).toBe(isSaid);
  },
);
