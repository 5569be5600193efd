import { expect, test } from "bun:test";
import {
  completeOptions,
  DEFAULT_OPTIONS,
  nodeNames,
} from "../../../src/harness/workloads/test-options.ts";

test("fills in Maelstrom's defaults, with one worker per node", () => {
  expect(completeOptions({})).toEqual(DEFAULT_OPTIONS);
  const nodes = nodeNames(3);
  expect(completeOptions({ nodes, rate: 1 })).toEqual({
    ...DEFAULT_OPTIONS,
    nodes,
    rate: 1,
    concurrency: 3,
  });
  expect(completeOptions({ nodes, concurrency: 7 }).concurrency).toBe(7);
});

test("an option that is undefined has its default", () => {
  const unset = Object.fromEntries(Object.keys(DEFAULT_OPTIONS).map((name) => [name, undefined]));
  expect(completeOptions(unset)).toEqual(DEFAULT_OPTIONS);
});

test("rejects an unknown option or workload from an untyped caller", () => {
  const badOption: object = { timeLimit: 5 };
  expect(() => completeOptions(badOption)).toThrow("Unknown option: timeLimit");
  const badWorkload: object = { workload: "rw-kv" };
  expect(() => completeOptions(badWorkload)).toThrow("Unknown workload: rw-kv");
});
