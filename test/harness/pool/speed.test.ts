import { expect, test } from "bun:test";
import { SpeedMeter } from "../../../src/harness/pool/speed.ts";

/**
 * Records `runCount` virtual runs, each `speedup` times as fast as the wall clock. Returns true if
 * the meter then judges that real time would be faster.
 */
function isSlower(speedup: number, runsPerCore: number, runCount = 20): boolean {
  const meter = new SpeedMeter();
  for (let run = 0; run < runCount; run++) meter.record(1000 * speedup, 1000, runsPerCore);
  return meter.isSlowerThanRealTime;
}

test("virtual time with a modest speedup beats real time for one run, but not for many concurrent runs", () => {
  expect(isSlower(2, 0.5)).toBe(false);
  expect(isSlower(2, 10)).toBe(true);
  expect(isSlower(20, 10)).toBe(false);
  expect(isSlower(0.5, 0.5)).toBe(true);
});

test("virtual time is not judged to be slower after only a few slow runs", () => {
  expect(isSlower(0.5, 10, 2)).toBe(false);
});
