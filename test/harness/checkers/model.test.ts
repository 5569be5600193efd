import { expect, test } from "bun:test";
import {
  checkModel,
  type Model,
  type ModelOperation,
  type ModelVerdict,
} from "../../../src/harness/checkers/model.ts";
import { Random } from "../../../src/harness/run/random.ts";
import fc from "../../support/properties.ts";

/** A queue of characters. "pop" and "peek" return the first, "clear" empties it, and any other request is appended. */
const QUEUE: Model = {
  initial: "",
  step(state, request) {
    if (request === "pop") return { state: state.slice(1), reply: state.slice(0, 1) };
    if (request === "peek") return { state, reply: state.slice(0, 1) };
    return { state: request === "clear" ? "" : state + request, reply: "" };
  },
};

function done(request: string, reply: string, invoked: number, index: number): ModelOperation {
  return { request, invoked, completion: { index, reply } };
}

function indeterminate(request: string, invoked: number): ModelOperation {
  return { request, invoked, completion: undefined };
}

function check(
  partitions: readonly (readonly ModelOperation[])[],
  budget?: number,
): ModelVerdict<ModelOperation> {
  const job = checkModel(QUEUE, partitions, budget);
  for (;;) {
    const next = job.next();
    if (next.done) return next.value;
  }
}

function endOf({ completion }: ModelOperation): number {
  return completion?.index ?? Infinity;
}

/** Tries every order. An operation that completes after `endIndex` is optional. */
function isLinearizable(
  rest: readonly ModelOperation[],
  endIndex: number,
  state = QUEUE.initial,
): boolean {
  const firstEnd = Math.min(...rest.map(endOf));
  if (firstEnd > endIndex) return true;
  return rest.some((operation) => {
    const after = QUEUE.step(state, operation.request);
    const { reply } = operation.completion ?? after;
    const others = rest.filter((other) => other !== operation);
    return (
      operation.invoked < firstEnd &&
      reply === after.reply &&
      isLinearizable(others, endIndex, after.state)
    );
  });
}

function checkByBruteForce(operations: readonly ModelOperation[]): ModelVerdict<ModelOperation> {
  const operation = operations
    .filter(({ completion }) => completion !== undefined)
    .toSorted((a, b) => endOf(a) - endOf(b))
    .find((candidate) => !isLinearizable(operations, endOf(candidate)));
  if (operation === undefined) return { validity: true };
  const allowed = ["", "a", "b"].filter((reply) => {
    const changed = done(operation.request, reply, operation.invoked, endOf(operation));
    return isLinearizable(
      operations.with(operations.indexOf(operation), changed),
      endOf(operation),
    );
  });
  return { validity: false, operation, allowed, isExhaustive: true };
}

test("agrees with brute force on the verdict, the operation and the allowed replies", () => {
  const step = fc.record({
    request: fc.constantFrom("a", "b", "a", "b", "pop", "pop", "peek", "clear"),
    reply: fc.constantFrom("", "a", "b"),
    start: fc.integer({ min: 0, max: 20 }),
    duration: fc.option(fc.integer({ min: 0, max: 12 }), { freq: 3 }),
  });
  const validities = new Set<unknown>();
  fc.assert(
    fc.property(fc.array(step, { maxLength: 8, size: "max" }), (steps) => {
      const operations = steps.map(({ request, reply, start, duration }, id) => {
        // Scale and offset the times, so that no two coincide.
        const invoked = start * 16 + id;
        if (duration === null) return indeterminate(request, invoked);
        return done(
          request,
          request.startsWith("p") ? reply : "",
          invoked,
          invoked + duration * 16 + 8,
        );
      });
      const verdict = check([operations]);
      validities.add(verdict.validity);
      expect(verdict).toEqual(checkByBruteForce(operations));
    }),
    { numRuns: 3000 },
  );
  expect(validities).toEqual(new Set([true, false]));
});

/** Ten concurrent pushes, in any order, and a pop that none of the orders explains. */
const HARD = [
  ...Array.from("abcdefghij", (value, at) => done(value, "", at, 20 + at)),
  done("pop", "z", 40, 41),
];

test("the verdict is unknown if the budget runs out", () => {
  expect(check([HARD], 5000)).toMatchObject({ validity: "unknown", operation: HARD.at(-1) });
});

test("a hard partition does not hide another's failure", () => {
  const wrong = done("pop", "a", 0, 1);
  expect(check([HARD, [wrong]], 5000)).toMatchObject({
    validity: false,
    operation: wrong,
    allowed: [""],
  });
});

test("finds the few of 30 indeterminate pushes that took effect, long before they are seen", () => {
  const random = new Random(1, "pushes");
  const values = Array.from({ length: 30 }, (_, at) => String.fromCharCode(0x100 + at));
  const operations = values.map(indeterminate);
  let state = "";
  for (let at = 0; at < 300; at++) {
    if (at % 50 === 25) state += values.splice(random.below(values.length), 1).join("");
    const request = state.length < 5 ? random.pick(["a", "b", "c"]) : "pop";
    const after = QUEUE.step(state, request);
    operations.push(done(request, after.reply, 100 + 2 * at, 101 + 2 * at));
    state = after.state;
  }
  expect(check([operations])).toEqual({ validity: true });
});
