import { expect, test } from "bun:test";
import { Node } from "eddy";
import fencing from "../../../src/examples/fencing-workload.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { toScenario } from "../../../src/harness/plan/plan.ts";
import { planFromHistory } from "../../../src/harness/plan/recorded-plan.ts";
import { register, run, serve } from "./runs.ts";

const { name: _, ...definition } = fencing;
const workload = register(definition);

/** A lock whose tokens are above 2^60, and differ by `step`. */
function lock(step: bigint): NodeFactory {
  return (host) => {
    const node = new Node(host);
    let last = 2n ** 60n + 1n;
    let token: object | null = null;
    node.on("read", (request) => node.reply(request, { type: "read_ok", token }));
    node.on("acquire", (request) => {
      if (token !== null) return node.reply(request, { type: "error", code: 22 });
      last += step;
      token = JSON.rawJSON(`${last}`);
      node.reply(request, { type: "acquire_ok", token });
    });
    node.on("release", (request) => {
      if (!request.line.includes(`${last}`))
        return node.reply(request, { type: "error", code: 22 });
      token = null;
      node.reply(request, { type: "release_ok" });
    });
    return node;
  };
}

test("a request repeats a large token exactly, as does a script of the run", async () => {
  const { summary, history, spec } = await run(workload, lock(1001n));
  expect(summary.validity).toBe(true);
  const scenario = toScenario(planFromHistory(history, spec));
  expect((await run(workload, lock(1001n), { rate: 0, scenario })).summary.validity).toBe(true);
});

test.each([0n, -1001n])("large tokens that change by %p are still invalid", async (step) => {
  expect((await run(workload, lock(step))).summary.validity).toBe(false);
});

const ALIKE = /1152921504606846978 and 1152921504606846979 as one number.* as strings\.$/u;

test("a correct node whose tokens the workload cannot tell apart is told why it fails", async () => {
  const { summary } = await run(workload, lock(1n));
  expect(summary.validity).toBe(false);
  expect(summary.reasons[0]?.text).toMatch(ALIKE);
});

test("integers that round alike do not hide an unrelated failure", async () => {
  const failing = register({ generate: fencing.generate, check: () => ({ message: "Other bug" }) });
  const { summary } = await run(failing, lock(1n));
  expect(summary.validity).toBe(false);
  expect(summary.reasons[0]?.text).toStartWith("Other bug. ");
  expect(summary.reasons[0]?.text).toMatch(ALIKE);
});

test("integers that round alike leave a passing run valid", async () => {
  const passing = register({ generate: fencing.generate, check: () => undefined });
  expect((await run(passing, lock(1n))).summary).toMatchObject({ validity: true, reasons: [] });
});

test("large integers that no request repeats do not hide a bug", async () => {
  let trace = 2n ** 60n;
  const lenient = serve(["acquire", "read", "release"], () => ({ type }) => {
    return { type: `${type}_ok`, token: 1, trace: JSON.rawJSON(`${++trace}`) };
  });
  const { summary } = await run(workload, lenient);
  expect(summary.validity).toBe(false);
  expect(summary.reasons[0]?.text).toEndWith("1152921504606846977 as 1152921504606847000.");
});

test.each([
  ["a float", "1e30"],
  ["an integer that a double holds exactly", `${2n ** 60n}`],
  ["an integer whose double has the same digits", "1735689600001000000"],
  ["an integer whose double differs only in notation", `${10n ** 30n}`],
])("%s is not said to be rounded", async (_, text) => {
  const lenient = serve(["acquire", "read", "release"], () => ({ type }) => {
    return { type: `${type}_ok`, token: 1, weight: JSON.rawJSON(text) };
  });
  const { summary } = await run(workload, lenient);
  expect(summary.validity).toBe(false);
  expect(summary.reasons[0]?.text).not.toContain("rounded");
});
