import { expect, test } from "bun:test";
import {
  checkModel,
  findDecisiveReplies,
  type Model,
  type ModelOperation,
  type ModelVerdict,
} from "../../../src/harness/checkers/model.ts";
import { Random } from "../../../src/harness/run/random.ts";
import fc from "../../support/properties.ts";

function makeModel(
  step: (
    state: string,
    request: string,
    observed?: string,
  ) => readonly [state: string, reply: string],
): Model<string> {
  return {
    initial: "",
    step(before, request, observed) {
      const [state, reply] = step(before, request, observed);
      return { state, reply, sizeBytes: state.length };
    },
  };
}

/**
 * A queue of characters. "pop" and "peek" return the first, "clear" empties it, and any other request
 * is appended. "take" removes the character that was observed or, failing that, the last.
 */
const QUEUE = makeModel((state, request, observed) => {
  if (request === "pop") return [state.slice(1), state.slice(0, 1)];
  if (request === "peek") return [state, state.slice(0, 1)];
  if (request === "take") {
    const taken = observed && state.includes(observed) ? observed : state.slice(-1);
    return [state.replace(taken, ""), taken];
  }
  return [request === "clear" ? "" : state + request, ""];
});

function done(request: string, reply: string, invoked: number, index: number): ModelOperation {
  return { request, invoked, completion: { index, reply } };
}

function indeterminate(request: string, invoked: number): ModelOperation {
  return { request, invoked, completion: undefined };
}

function check(
  partitions: readonly (readonly ModelOperation[])[],
  budget?: number,
  model = QUEUE,
): ModelVerdict<ModelOperation> {
  return finish(checkModel(model, partitions, budget));
}

function finish<Result>(job: Generator<void, Result>): Result {
  for (;;) {
    const next = job.next();
    if (next.done) return next.value;
  }
}

function endOf({ completion }: ModelOperation): number {
  return completion?.index ?? Infinity;
}

/**
 * Tries every order. An operation that completes after `endIndex` is optional. The model need not
 * agree with the replies of those in `ignored`.
 */
function isLinearizable(
  rest: readonly ModelOperation[],
  endIndex: number,
  ignored: readonly ModelOperation[] = [],
  state = QUEUE.initial,
): boolean {
  const firstEnd = Math.min(...rest.map(endOf));
  if (firstEnd > endIndex) return true;
  return rest.some((operation) => {
    const after = QUEUE.step(state, operation.request, operation.completion?.reply);
    const { reply } = operation.completion ?? after;
    const others = rest.filter((other) => other !== operation);
    return (
      operation.invoked < firstEnd &&
      (reply === after.reply || ignored.includes(operation)) &&
      isLinearizable(others, endIndex, ignored, after.state)
    );
  });
}

function checkByBruteForce(operations: readonly ModelOperation[]): ModelVerdict<ModelOperation> {
  const operation = operations
    .filter(({ completion }) => completion !== undefined)
    .toSorted((a, b) => endOf(a) - endOf(b))
    .find((candidate) => !isLinearizable(operations, endOf(candidate)));
  if (operation === undefined) return { validity: true };
  const allowed = ["", "1", "2"].filter((reply) => {
    const changed = done(operation.request, reply, operation.invoked, endOf(operation));
    return isLinearizable(
      operations.with(operations.indexOf(operation), changed),
      endOf(operation),
    );
  });
  return { validity: false, operation, allowed, isExhaustive: true };
}

const STEP = fc.record({
  request: fc.constantFrom("1", "2", "1", "2", "pop", "pop", "peek", "take", "clear"),
  reply: fc.constantFrom("", "1", "2"),
  start: fc.integer({ min: 0, max: 20 }),
  duration: fc.option(fc.integer({ min: 0, max: 12 }), { freq: 3 }),
});

const HISTORY = fc.array(STEP, { maxLength: 8, size: "max" }).map((steps) =>
  steps.map(({ request, reply, start, duration }, id) => {
    // Scale and offset the times, so that no two coincide.
    const invoked = start * 16 + id;
    if (duration === null) return indeterminate(request, invoked);
    return done(
      request,
      ["pop", "peek", "take"].includes(request) ? reply : "",
      invoked,
      invoked + duration * 16 + 8,
    );
  }),
);

test("agrees with brute force on the verdict, the operation and the allowed replies", () => {
  const validities = new Set<unknown>();
  fc.assert(
    fc.property(HISTORY, (operations) => {
      const verdict = check([operations]);
      validities.add(verdict.validity);
      const expected = checkByBruteForce(operations);
      if (expected.validity !== false || expected.operation.request !== "take") {
        expect(verdict).toEqual(expected);
      } else {
        // The model also accepts replies to "take" that it does not suggest.
        expect(verdict).toMatchObject({ validity: false, operation: expected.operation });
      }
    }),
    { numRuns: 3000 },
  );
  expect(validities).toEqual(new Set([true, false]));
});

test("finds other replies that prove a failure, and needs every one of them", () => {
  let decisiveCount = 0;
  const property = fc.property(HISTORY, (generated) => {
    const operations = generated.toSorted((a, b) => a.invoked - b.invoked);
    const verdict = check([operations]);
    if (verdict.validity !== false) return;
    const failed = verdict.operation;
    const isLegalWith = (kept: readonly ModelOperation[]): boolean => {
      const ignored = operations.filter((other) => other !== failed && !kept.includes(other));
      return isLinearizable(operations, endOf(failed), ignored);
    };
    const decisive = findDecisiveReplies(QUEUE, operations, failed, finish);
    decisiveCount += decisive.length;
    expect(isLegalWith(decisive)).toBe(false);
    for (const at of decisive.keys()) expect(isLegalWith(decisive.toSpliced(at, 1))).toBe(true);
  });
  fc.assert(property, { numRuns: 3000 });
  expect(decisiveCount).toBeGreaterThan(0);
});

test("a reply that came after the failed one can be the one that proves it", () => {
  const [slow, failed] = [done("pop", "", 6, 9), done("pop", "", 7, 8)];
  const earlier = [done("1", "", 0, 1), done("pop", "1", 2, 3), done("2", "", 4, 5)];
  expect(findDecisiveReplies(QUEUE, [...earlier, slow, failed], failed, finish)).toEqual([slow]);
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
    const after = QUEUE.step(state, request, undefined);
    operations.push(done(request, after.reply, 100 + 2 * at, 101 + 2 * at));
    state = after.state;
  }
  expect(check([operations])).toEqual({ validity: true });
});

test("does not try every subset of concurrent reads", () => {
  const reads = Array.from({ length: 40 }, (_, at) => done("peek", "", at, 100 + at));
  const wrong = done("pop", "a", 200, 201);
  expect(check([[...reads, wrong]], 5000)).toMatchObject({ validity: false, operation: wrong });
});

test("an operation that could have had no effect can still have one", () => {
  expect(check([[done("clear", "", 0, 5), done("a", "", 1, 2), done("pop", "", 6, 7)]])).toEqual({
    validity: true,
  });
});

test("half of the work goes to the partition that is stuck first", () => {
  const pushes = Array.from("abcde", (value, at) => done(value, "", at - 40, at - 20));
  const wrong = done("pop", "z", -2, -1);
  const partitions = [...Array.from({ length: 20 }, () => HARD), [...pushes, wrong]];
  expect(check(partitions, 15_000)).toMatchObject({ validity: false, operation: wrong });
});

/** The values are numbers, and each is followed by a space in the state. */
function makeCollection(take: (values: string[]) => string | undefined): Model<string> {
  return makeModel((state, request) => {
    if (request !== "take") return [`${state}${request} `, ""];
    const values = state.split(" ").slice(0, -1);
    const reply = take(values) ?? "";
    return [values.map((value) => `${value} `).join(""), reply];
  });
}

/** A string that can be read, replaced or appended to. */
const TEXT = makeModel((state, request) => {
  if (request === "get") return [state, `"${state}"`];
  const [type, value] = request.split('"');
  return [`${type === "put" ? "" : state}${value}`, ""];
});

/** Runs a correct server. Operation i takes effect at time i, and overlaps about `width` others. */
function simulate(
  model: Model<string>,
  requestFor: (random: Random, number: number) => string,
  width: number,
  indeterminateFraction: number,
): ModelOperation[] {
  const random = new Random(1, "history");
  let state = model.initial;
  return Array.from({ length: 1000 }, (_, number) => {
    const request = requestFor(random, number);
    const invoked = number - random.float() * width;
    const isIndeterminate = random.chance(indeterminateFraction);
    if (isIndeterminate && random.chance(0.5)) return indeterminate(request, invoked);
    const after = model.step(state, request, undefined);
    state = after.state;
    if (isIndeterminate) return indeterminate(request, invoked);
    return done(request, after.reply, invoked, number + random.float() * width);
  });
}

const putOrTake = (random: Random, number: number): string =>
  random.chance(0.5) ? `${number}` : "take";

const editText = (random: Random, number: number): string =>
  random.chance(0.3) ? "get" : `${random.chance(0.1) ? "put" : "append"}"<${number}>"`;

test.each([
  ["a queue", makeCollection((values) => values.shift()), putOrTake, 20, 0],
  [
    "a queue with indeterminate operations",
    makeCollection((values) => values.shift()),
    putOrTake,
    8,
    0.1,
  ],
  ["a stack", makeCollection((values) => values.pop()), putOrTake, 4, 0],
  ["a string", TEXT, editText, 7, 0],
])("the replies guide the search through %s", (_, model, requestFor, width, fraction) => {
  const operations = simulate(model, requestFor, width, fraction);
  expect(check([operations], 100 * operations.length, model)).toEqual({ validity: true });
});
