import { expect, test } from "bun:test";
import { ProgressMeter } from "../../../src/harness/pool/progress.ts";
import { ClockRace, type Progress } from "../../../src/harness/pool/speed.ts";
import { VirtualClock } from "../../../src/harness/run/time.ts";

/** Each stretch is a number of CPU seconds, and the virtual seconds that pass in each of them. */
function prefersRealTime(runCount: number, ...stretches: readonly [number, number][]): boolean {
  const race = new ClockRace();
  for (const [seconds, speed] of stretches) {
    race.record({ cpuMs: 1000 * seconds, virtualMs: 1000 * seconds * speed }, runCount, 2);
  }
  return race.isRealTimeFaster;
}

test("a modest speedup beats real time for one run, but not for many concurrent runs", () => {
  expect(prefersRealTime(1, [20, 2])).toBe(false);
  expect(prefersRealTime(20, [20, 2])).toBe(true);
  expect(prefersRealTime(20, [20, 20])).toBe(false);
  expect(prefersRealTime(1, [20, 0.5])).toBe(true);
});

test("a short slow stretch is tolerated", () => {
  expect(prefersRealTime(20, [2, 0.5])).toBe(false);
});

test("fast runs at the start do not excuse a stalled run for ever", () => {
  expect(prefersRealTime(20, [100, 1000], [10, 0])).toBe(false);
  expect(prefersRealTime(20, [100, 1000], [60, 0])).toBe(true);
});

test("progress is counted from the start of the load to the end of the run", () => {
  const reports: [Progress["virtualMs"], boolean][] = [];
  using meter = new ProgressMeter(({ virtualMs }, isFinal) => reports.push([virtualMs, isFinal]));
  const clock = new VirtualClock();
  meter.watch(clock);
  clock.at(300, () => meter.enter("load"));
  clock.at(1000, () => meter.enter("end"));
  while (clock.step());
  expect(reports).toEqual([
    [0, false],
    [700, true],
  ]);
});
