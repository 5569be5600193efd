import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { WakeTimer } from "../../../src/node/stdio/wake-timer.ts";

let fireCount: number;
let timer: WakeTimer;

beforeEach(() => {
  jest.useFakeTimers();
  fireCount = 0;
  timer = new WakeTimer(() => fireCount++);
});

afterEach(() => {
  jest.useRealTimers();
});

test.each([
  [100, 10],
  [10, 100],
])("fires once, at the earlier deadline, when armed for %d ms and then %d ms", (first, second) => {
  for (const delayMs of [first, second]) timer.fireBy(performance.now() + delayMs);
  jest.advanceTimersByTime(9);
  expect(fireCount).toBe(0);
  jest.advanceTimersByTime(2);
  expect(fireCount).toBe(1);
  jest.advanceTimersByTime(200);
  expect(fireCount).toBe(1);
});

// `setTimeout` treats a delay that is too long for it as 1 ms.
test.each([2 ** 32, Infinity])("does not fire immediately when armed for %p ms", (delayMs) => {
  timer.fireBy(performance.now() + delayMs);
  jest.advanceTimersByTime(60_000);
  expect(fireCount).toBe(0);
});
