import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { LagMonitor } from "../../../src/harness/pool/speed.ts";

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/**
 * Simulates a run that takes a minute to start and then reports its virtual time once per second
 * for ten seconds. Returns true if the monitor detected that the run was lagging.
 */
function lags(virtualMsPerSecond: number, maxLagMs: number | undefined): boolean {
  let hasLagged = false;
  using monitor = new LagMonitor(maxLagMs, () => (hasLagged = true));
  for (let second = 0; second < 10; second++) {
    monitor.report(second * virtualMsPerSecond, 60_000 + second * 1000);
    jest.advanceTimersByTime(1000);
  }
  return hasLagged;
}

test("a run counts as lagging only if its virtual time trails the wall clock by more than the limit", () => {
  expect([lags(500, 4000), lags(900, 4000), lags(0, undefined)]).toEqual([true, false, false]);
});
