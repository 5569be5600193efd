import { expect, test } from "bun:test";
import fc from "../support/properties.ts";
import { type Timer, Timers } from "../../src/node/timers.ts";

function rethrow(error: unknown): void {
  throw error;
}

test("fires timers in deadline order, breaking ties by creation order", () => {
  const timers = new Timers();
  const fired: string[] = [];
  for (const [timeMs, name] of [
    [5, "a"],
    [1, "b"],
    [5, "c"],
    [1, "d"],
  ] as const) {
    timers.set(timeMs, 0, () => fired.push(name));
  }
  timers.run(1, rethrow);
  expect(fired).toEqual(["b", "d"]);
  timers.run(9, rethrow);
  expect(fired).toEqual(["b", "d", "a", "c"]);
  expect(timers.next).toBe(Infinity);
});

test("a periodic timer does not drift when it fires late", () => {
  const timers = new Timers();
  timers.set(10, 10, () => {});
  timers.run(13, rethrow);
  expect(timers.next).toBe(20);
});

test("a periodic timer skips the periods that it missed", () => {
  const timers = new Timers();
  let count = 0;
  timers.set(10, 10, () => count++);
  timers.run(1000, rethrow);
  timers.run(1001, rethrow);
  expect([count, timers.next]).toEqual([1, 1010]);
});

test("a timer that reschedules itself with no delay fires only once per run() call", () => {
  const timers = new Timers();
  let count = 0;
  const reschedule = (): void => {
    count++;
    timers.set(0, 0, reschedule);
  };
  reschedule();
  timers.run(5, rethrow);
  expect(count).toBe(2);
});

test("reports a callback's exception and fires the remaining timers", () => {
  const timers = new Timers();
  const errors: unknown[] = [];
  let fired = false;
  timers.set(1, 0, () => {
    throw new Error("one");
  });
  timers.set(2, 0, () => {
    fired = true;
  });
  timers.run(2, (error) => errors.push(error));
  expect(errors).toEqual([new Error("one")]);
  expect(fired).toBe(true);
});

test("removes cancelled timers from the queue", () => {
  const timers = new Timers();
  const handles = Array.from({ length: 100 }, (_, index) => timers.set(index % 7, 0, () => {}));
  for (const timer of handles) timer.cancel();
  expect(timers.size).toBe(0);
});

test("behaves like a sorted list under a random sequence of set(), cancel() and run() calls", () => {
  const step = fc.oneof(
    fc.record({ set: fc.nat(20) }),
    fc.record({ cancel: fc.nat(30) }),
    fc.record({ run: fc.nat(20) }),
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const timers = new Timers();
      const handles: Timer[] = [];
      const fired: number[] = [];
      const expected: number[] = [];
      let model: { id: number; timeMs: number }[] = [];
      for (const action of steps) {
        if ("set" in action) {
          const id = handles.length;
          handles.push(timers.set(action.set, 0, () => fired.push(id)));
          model.push({ id, timeMs: action.set });
        } else if ("cancel" in action) {
          handles[action.cancel]?.cancel();
          model = model.filter(({ id }) => id !== action.cancel);
        } else {
          timers.run(action.run, rethrow);
          const due = model.filter(({ timeMs }) => timeMs <= action.run);
          due.sort((a, b) => a.timeMs - b.timeMs || a.id - b.id);
          expected.push(...due.map(({ id }) => id));
          model = model.filter(({ timeMs }) => timeMs > action.run);
        }
        expect(timers.size).toBe(model.length);
        expect(timers.next).toBe(Math.min(Infinity, ...model.map(({ timeMs }) => timeMs)));
      }
      expect(fired).toEqual(expected);
    }),
  );
});
