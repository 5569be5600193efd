import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { StallDetector } from "../../../src/node/stdio/stall-detector.ts";

const SMALL_CHUNK_BYTES = 100;
/** The most that Bun reads from a pipe at once. A chunk this large suggests that more is queued. */
const FULL_CHUNK_BYTES = 64 * 1024;

/**
 * The times at which a test starts its pause. The detector reads the clock periodically, so the
 * result can depend on how soon after a reading the pause begins. These times cover the whole
 * period, in steps of 10 ms.
 */
const PAUSE_STARTS_MS = Array.from({ length: 101 }, (_, index) => 10 * index);

beforeEach(() => {
  jest.useFakeTimers();
});

afterEach(() => {
  jest.useRealTimers();
});

/** A process on fake timers. While it is paused, the clock advances but no timer fires. */
class FakeProcess {
  #pausedMs = 0;
  readonly detector = new StallDetector(() => performance.now() + this.#pausedMs);

  constructor() {
    this.detector.start();
  }

  run(durationMs: number): void {
    jest.advanceTimersByTime(durationMs);
  }

  pause(durationMs: number): void {
    this.#pausedMs += durationMs;
  }
}

/**
 * True if input that arrives right after the pause is treated as backlog, that is, as having queued
 * up during a stall.
 */
function isBacklogAfterPause(startMs: number, durationMs: number): boolean {
  const fake = new FakeProcess();
  fake.run(startMs);
  fake.pause(durationMs);
  const isBacklog = fake.detector.observeInput(SMALL_CHUNK_BYTES);
  jest.clearAllTimers();
  return isBacklog;
}

test.each([3900, 4249])("a pause of %d ms never counts as a stall", (durationMs) => {
  expect(PAUSE_STARTS_MS.filter((startMs) => isBacklogAfterPause(startMs, durationMs))).toEqual([]);
});

test("a pause of 4500 ms always counts as a stall", () => {
  expect(PAUSE_STARTS_MS.filter((startMs) => !isBacklogAfterPause(startMs, 4500))).toEqual([]);
});

test("a minute without input is not a stall", () => {
  const fake = new FakeProcess();
  fake.run(60_000);
  expect(fake.detector.isStalled()).toBeFalse();
  expect(fake.detector.observeInput(SMALL_CHUNK_BYTES)).toBeFalse();
});

test.each([
  ["stays open while full chunks arrive", FULL_CHUNK_BYTES, true],
  ["ends if only small chunks arrive", SMALL_CHUNK_BYTES, false],
])("after a stall, the backlog %s", (_name, chunkBytes, expected) => {
  const fake = new FakeProcess();
  fake.pause(6000);
  for (let chunk = 0; chunk < 20; chunk++) {
    fake.detector.observeInput(chunkBytes);
    fake.run(50);
  }
  expect(fake.detector.observeInput(SMALL_CHUNK_BYTES)).toBe(expected);
});

test("the backlog ends soon after a stall, even if no input arrives", () => {
  const fake = new FakeProcess();
  fake.pause(6000);
  fake.run(1000);
  expect(fake.detector.observeInput(SMALL_CHUNK_BYTES)).toBeFalse();
});
