import { expect, test } from "bun:test";
import { isClient } from "../../../src/node/message.ts";
import { makeJitter } from "../../../src/harness/run/jitter.ts";
import { simulate } from "../../../src/harness/simulate.ts";
import { nodeNames } from "../../../src/harness/workloads/test-options.ts";
import { strategyNode } from "../node-programs.ts";

/** Draws three random delays for n1. If `drawsForN2` is true, first draws one for n2. */
function sample(seed: number, drawsForN2: boolean): readonly number[] {
  const jitter = makeJitter(seed);
  if (drawsForN2) jitter.oversleepMs("n2");
  return [jitter.oversleepMs("n1"), jitter.schedulingMs("n1"), jitter.oversleepMs("n1")];
}

test("one node's delays depend on the seed, and not on the delays drawn for other nodes", () => {
  expect(sample(1, true)).toEqual(sample(1, false));
  expect(sample(2, false)).not.toEqual(sample(1, false));
});

const LARGE = { nodes: nodeNames(25), latencyMs: 100, rate: 40, timeLimitSeconds: 4, seed: 1 };

test("messages are delivered at most 1 ms early, and typically within 1 ms of their due time", async () => {
  const sentMs = new Map<number, number>();
  const lateMs: number[] = [];
  await simulate(LARGE, strategyNode("direct"), {
    observer: {
      network(type, { id, src, dest }, timeMs) {
        if (type === "send") sentMs.set(id, timeMs);
        else if (![src, dest].some(isClient)) lateMs.push(timeMs - (sentMs.get(id) ?? NaN) - 100);
      },
    },
  });
  lateMs.sort((a, b) => a - b);
  const earliest = lateMs[0];
  const median = lateMs[Math.floor(lateMs.length / 2)];
  expect(earliest).toBeGreaterThanOrEqual(-1.02);
  expect(median).toBeGreaterThan(-1);
  expect(median).toBeLessThan(1);
});

test("jitter changes the history but not the number of broadcasts", async () => {
  const jittered = await simulate({ ...LARGE, hasJitter: true }, strategyNode("tree"));
  const ideal = await simulate({ ...LARGE, hasJitter: false }, strategyNode("tree"));
  expect(ideal.outcome.history).not.toEqual(jittered.outcome.history);
  expect(ideal.broadcasts).toBe(jittered.broadcasts);
});
