import { expect, test } from "bun:test";
import fc from "../support/properties.ts";
import { type Scheduled, TimeQueue } from "../../src/node/time-queue.ts";

test("behaves like a sorted list under a random sequence of calls to add, take and remove", () => {
  const step = fc.oneof(
    fc.record({ add: fc.nat(20) }),
    fc.constant("take" as const),
    fc.record({ remove: fc.nat() }),
  );
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const queue = new TimeQueue<Scheduled>();
      let model: Scheduled[] = [];
      for (const [sequence, step] of steps.entries()) {
        if (step === "take") {
          expect(queue.take()).toBe(model.shift());
        } else if ("add" in step) {
          const item = { timeMs: step.add, sequence, index: 0 };
          queue.add(item);
          model.push(item);
          model.sort((a, b) => a.timeMs - b.timeMs || a.sequence - b.sequence);
        } else {
          const item = model[step.remove % Math.max(1, model.length)];
          if (item === undefined) continue;
          queue.remove(item);
          // Removing the same item again must have no effect.
          queue.remove(item);
          model = model.filter((other) => other !== item);
        }
        expect([queue.size, queue.first]).toEqual([model.length, model[0]]);
      }
    }),
  );
});
