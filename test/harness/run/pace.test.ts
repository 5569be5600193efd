import { describe, expect, test } from "bun:test";
import { writeEdn } from "../../../src/harness/history/edn.ts";
import {
  describeLag,
  estimatePace,
  paceToEdn,
  LoadSchedule,
} from "../../../src/harness/run/pace.ts";
import { Random } from "../../../src/harness/run/random.ts";

/** A schedule of 10 operations per second for 10 s. */
function makeSchedule(): LoadSchedule {
  return new LoadSchedule(new Random(1, "intervals"), 10, 0, 10_000);
}

/** Runs a schedule to its end, dispatching each operation `lateMs` after it is due. */
function runToEnd(lateMs = 0): LoadSchedule {
  const schedule = makeSchedule();
  while (schedule.nextMs < 10_000) schedule.advance(schedule.nextMs + lateMs);
  return schedule;
}

describe("LoadSchedule", () => {
  test("starts immediately, and leaves gaps of up to twice the mean interval", () => {
    const schedule = makeSchedule();
    expect(schedule.nextMs).toBe(0);
    const gaps = Array.from({ length: 1000 }, () => {
      const beforeMs = schedule.nextMs;
      schedule.advance(beforeMs);
      return schedule.nextMs - beforeMs;
    });
    const mean = gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length;
    expect(Math.abs(mean - 100)).toBeLessThan(5);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(200);
  });

  test("is not slowed down by small timer delays", () => {
    expect(runToEnd(10).pace).toEqual(runToEnd().pace);
    expect(runToEnd().pace).toMatchObject({ askedRate: 10, busyFraction: 0, lateFraction: 0 });
  });

  test("postpones later operations after a late dispatch, and attributes the delay to the harness", () => {
    const { reachedRate = 0, lateFraction = 0, busyFraction } = runToEnd(100).pace ?? {};
    expect(reachedRate).toBeLessThan(6);
    expect(lateFraction).toBeGreaterThan(0.4);
    expect(busyFraction).toBe(0);
  });

  test("postpones an operation while all workers are busy, and counts the wait as busy time", () => {
    const schedule = makeSchedule();
    schedule.advance(0);
    schedule.updateWorkers(false, 0);
    schedule.updateWorkers(true, 2500);
    expect(schedule.nextMs).toBe(2500);
    const dueMs = 2500 - (schedule.pace?.busyFraction ?? 0) * 10_000;
    expect(dueMs).toBeLessThan(200);
    // Time after the end of the load does not count.
    schedule.updateWorkers(false, 9000);
    schedule.updateWorkers(true, 14_000);
    expect(schedule.pace?.busyFraction).toBeCloseTo((10_000 - dueMs) / 10_000);
  });

  test("does not postpone an operation that is not due yet", () => {
    const schedule = makeSchedule();
    schedule.advance(0);
    const { nextMs } = schedule;
    schedule.updateWorkers(false, 1);
    schedule.updateWorkers(true, 2);
    expect(schedule.nextMs).toBe(nextMs);
    expect(schedule.pace?.busyFraction).toBe(0);
  });

  test("reports no pace when the rate or the duration is 0", () => {
    const none = new LoadSchedule(new Random(1, "intervals"), 0, 5, 10_000);
    expect(none.nextMs).toBe(10_000);
    expect(none.pace).toBeUndefined();
    expect(new LoadSchedule(new Random(1, "intervals"), 5, 5, 5).pace).toBeUndefined();
  });
});

describe("describeLag", () => {
  const slow = { askedRate: 50, reachedRate: 9.75, busyFraction: 0.79, lateFraction: 0.01 };

  test("blames the nodes when all workers were busy", () => {
    expect(describeLag(slow)).toBe(
      "The test reached only 9.75 operations per second (target 50). All clients were waiting for " +
        "replies 79% of the time: either the nodes are slow or unresponsive, or the test needs " +
        "more clients (--concurrency).",
    );
  });

  test("blames the harness when workers were free", () => {
    expect(describeLag({ ...slow, busyFraction: 0.01, lateFraction: 0.79 })).toBe(
      "The test reached only 9.75 operations per second (target 50). The harness was behind " +
        "schedule 79% of the time despite idle clients: the machine is too busy for this many " +
        "nodes or messages.",
    );
  });

  test("names both causes when both contributed", () => {
    const text = describeLag({ ...slow, busyFraction: 0.4, lateFraction: 0.4 });
    expect(text).toContain("waiting for replies 40% of the time");
    expect(text).toContain("behind schedule 40% of the time");
  });

  test("warns if the rate is below 90% of the target, unless the shortfall is mostly due to chance", () => {
    const near = { askedRate: 50, reachedRate: 45, busyFraction: 0.1, lateFraction: 0 };
    expect(describeLag(near)).toBeUndefined();
    expect(describeLag({ ...near, reachedRate: 44.9 })).toBeDefined();
    expect(describeLag({ ...near, reachedRate: 35 })).toBeUndefined();
  });
});

test("formats a pace as EDN", () => {
  const pace = { askedRate: 50, reachedRate: 9.75, busyFraction: 0.75, lateFraction: 0 };
  const edn = "{:asked-rate 50.0, :reached-rate 9.75, :busy-fraction 0.75, :late-fraction 0.0}";
  expect(writeEdn(paceToEdn(pace))).toBe(edn);
});

/** Estimates the pace of these operations, given two workers and a target rate of 10 per second. */
function estimateFor(
  ...times: readonly (readonly [process: number, startMs: number, endMs: number])[]
) {
  const entries = times.flatMap(([process, startMs, endMs]) => [
    { process, type: "invoke", timeNs: startMs * 1e6 } as const,
    { process, type: "ok", timeNs: endMs * 1e6 } as const,
  ]);
  const operations = entries
    .toSorted((a, b) => a.timeNs - b.timeNs)
    .map((entry, index) => ({ ...entry, index, f: "read", value: null }));
  const target = { rate: 10, timeLimitSeconds: 1, concurrency: 2 };
  return estimatePace(operations, target);
}

describe("estimatePace", () => {
  test("finds no delay if no gap between invocations is longer than the schedule allows", () => {
    const operations = Array.from(
      { length: 10 },
      (_, count) => [0, count * 100, count * 100 + 50] as const,
    );
    const pace = estimateFor(...operations, [1, 990, 1000]);
    expect(pace).toEqual({ askedRate: 10, reachedRate: 11, busyFraction: 0, lateFraction: 0 });
  });

  test("attributes a gap to the nodes if all workers were busy, and to the harness otherwise", () => {
    const slowNodes = estimateFor([0, 0, 900], [1, 10, 910], [0, 920, 1000]);
    expect(slowNodes?.busyFraction).toBeCloseTo(0.7);
    expect(slowNodes?.lateFraction).toBeCloseTo(0);
    const slowHarness = estimateFor([0, 0, 10], [1, 10, 20], [0, 920, 1000]);
    expect(slowHarness?.busyFraction).toBeCloseTo(0);
    expect(slowHarness?.lateFraction).toBeCloseTo(0.7);
  });
});
