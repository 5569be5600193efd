/**
 * After a long stall, `Backlog` opens a window: a short time during which input is treated as
 * stale, because that input may have queued up during the stall. `noteGap` reports the interval
 * between two consecutive times at which the process was running. A timer calls it on every tick.
 */

import { expect, test } from "bun:test";
import { Backlog } from "../../src/node/backlog.ts";

test("a stall as long as the client timeout opens the window for 200 ms", () => {
  const backlog = new Backlog();
  backlog.noteGap(1000, 6000);
  expect([6000, 6199, 6200].map((timeMs) => backlog.isOpen(timeMs))).toEqual([true, true, false]);
});

test("neither a stall of 4.4 s nor a minute of ticks 1 s apart opens the window", () => {
  const backlog = new Backlog();
  backlog.noteGap(0, 4400);
  expect(backlog.isOpen(4400)).toBeFalse();
  for (let timeMs = 5000; timeMs < 65_000; timeMs += 1000) {
    backlog.noteGap(timeMs, timeMs + 1000);
  }
  expect(backlog.isOpen(65_000)).toBeFalse();
});

test("reads from stdin that fill the buffer keep the window open, for at most five seconds", () => {
  const backlog = new Backlog();
  backlog.noteFullRead(100);
  expect(backlog.isOpen(100)).toBeFalse();
  backlog.noteGap(0, 10_000);
  for (let timeMs = 10_000; timeMs < 20_000; timeMs += 100) backlog.noteFullRead(timeMs);
  expect([14_999, 15_000, 20_000].map((timeMs) => backlog.isOpen(timeMs))).toEqual([
    true,
    false,
    false,
  ]);
});

test("a second stall before the backlog is read extends the window", () => {
  const backlog = new Backlog();
  backlog.noteGap(0, 6000);
  backlog.noteGap(6000, 6400);
  expect([6400, 6599, 6600].map((timeMs) => backlog.isOpen(timeMs))).toEqual([true, true, false]);
});

test("regular ticks do not extend the window, and a later short stall does not reopen it", () => {
  const backlog = new Backlog();
  backlog.noteGap(0, 6000);
  for (let timeMs = 6000; timeMs < 6200; timeMs += 50) backlog.noteGap(timeMs, timeMs + 50);
  expect(backlog.isOpen(6200)).toBeFalse();
  backlog.noteGap(6200, 7200);
  expect(backlog.isOpen(7200)).toBeFalse();
});
