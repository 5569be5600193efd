import { describe, expect, spyOn, test } from "bun:test";
import { engine as browser } from "../../../src/harness/run/engine.browser.ts";
import { engine as bun } from "../../../src/harness/run/engine.bun.ts";
import { RealClock, VirtualClock } from "../../../src/harness/run/time.ts";

describe("VirtualClock", () => {
  test("fires timers in time order, breaking ties by scheduling order", async () => {
    const clock = new VirtualClock();
    const calls: string[] = [];
    const done = Promise.withResolvers<void>();
    clock.at(20, () => calls.push(`c at ${clock.now()}`));
    clock.at(10, () => calls.push(`a at ${clock.now()}`));
    clock.at(10, () => calls.push(`b at ${clock.now()}`));
    clock.at(30, () => done.resolve());
    await clock.run(done.promise);
    expect(calls).toEqual(["a at 10", "b at 10", "c at 20"]);
  });

  test("fires an overdue timer at the current time, but not synchronously", async () => {
    const clock = new VirtualClock();
    const calls: string[] = [];
    const done = Promise.withResolvers<void>();
    clock.at(10, () => {
      clock.at(5, () => {
        calls.push(`late at ${clock.now()}`);
        done.resolve();
      });
      calls.push("scheduled");
    });
    await clock.run(done.promise);
    expect(calls).toEqual(["scheduled", "late at 10"]);
  });

  test.each([
    ["in Bun", bun],
    ["in a browser", browser],
  ])("drains microtasks before the next timer, %s", async (_, engine) => {
    const clock = new VirtualClock(engine);
    const calls: string[] = [];
    clock.at(10, () => {
      void (async () => {
        for (let i = 0; i < 100; i++) {
          // A browser cannot inspect the microtask queue, so the browser engine assumes that the
          // queue is empty once the clock stops being read.
          if (i % 5 === 0) clock.now();
          await Promise.resolve();
        }
        calls.push(`promise at ${clock.now()}`);
      })();
    });
    clock.at(10, () => calls.push("next timer"));
    const done = new Promise<void>((resolve) => clock.at(11, resolve));
    await clock.run(done);
    expect(calls).toEqual(["promise at 10", "next timer"]);
  });

  test("yields to the event loop during a long run", async () => {
    const clock = new VirtualClock();
    let isOver = false;
    setTimeout(() => {
      isOver = true;
    });
    const done = Promise.withResolvers<void>();
    const again = (): void => {
      if (isOver) done.resolve();
      else clock.at(clock.now() + 1, again);
    };
    clock.at(0, again);
    await clock.run(done.promise);
    expect(isOver).toBeTrue();
  });

  test("does not fire a cancelled timer", async () => {
    const clock = new VirtualClock();
    const done = new Promise<void>((resolve) => clock.at(20, resolve));
    clock.at(10, () => expect.unreachable()).cancel();
    await clock.run(done);
    expect(clock.now()).toBe(20);
  });

  test("throws if no timers are left and the promise has not settled", async () => {
    const clock = new VirtualClock();
    clock.at(10, () => {});
    await expect(clock.run(new Promise(() => {}))).rejects.toThrow(
      "Simulation deadlocked at 10 ms",
    );
  });

  test("propagates an exception from a timer", async () => {
    const clock = new VirtualClock();
    clock.at(10, () => {
      throw new Error("broken");
    });
    await expect(clock.run(new Promise(() => {}))).rejects.toThrow("broken");
  });
});

describe("RealClock", () => {
  test("fires timers in order, and never early", async () => {
    const clock = new RealClock();
    const calls: string[] = [];
    const call = (name: string, timeMs: number): void => {
      clock.at(timeMs, () => {
        expect(clock.now()).toBeGreaterThanOrEqual(timeMs);
        calls.push(name);
      });
    };
    call("c", 15.5);
    call("a", 5.25);
    call("b", 5.25);
    await new Promise<void>((resolve) => clock.at(20, resolve));
    expect(calls).toEqual(["a", "b", "c"]);
  });

  test("clamps distant and past deadlines to the range of setTimeout", () => {
    using set = spyOn(globalThis, "setTimeout");
    const clock = new RealClock();
    clock.at(1e10, () => {});
    clock.at(-5, () => {});
    clock.stop();
    expect(set.mock.calls.map(([, delayMs]) => delayMs)).toEqual([2 ** 31 - 1, 0]);
  });

  test("fires no timers after it is stopped", async () => {
    const clock = new RealClock();
    const calls: string[] = [];
    await new Promise<void>((resolve) => clock.at(1, resolve));
    clock.at(5, () => calls.push("before"));
    clock.stop();
    clock.at(6, () => calls.push("after"));
    const other = new RealClock();
    await new Promise<void>((resolve) => other.at(10, resolve));
    expect(calls).toEqual([]);
  });
});
