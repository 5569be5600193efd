import { expect, test } from "bun:test";
import { generateRun } from "../../../src/tester/fuzz/generate.ts";
import { makeSearchSpace } from "../../../src/tester/fuzz/space.ts";
import { findExchanges, type NetworkEvent } from "../../../src/tester/shrink/exchanges.ts";
import { failuresIn } from "../../../src/tester/shrink/failure.ts";
import { toTestOptions } from "../../../src/tester/shrink/plan.ts";
import { planFromHistory } from "../../../src/tester/shrink/recorded-plan.ts";
import { findMinimal } from "../../../src/tester/shrink/search.ts";
import { formatTimeline } from "../../../src/tester/shrink/timeline.ts";
import { checkRun } from "../../../src/tester/verdict/checked-run.ts";
import { runVirtual } from "../../../src/tester/virtual.ts";
import { getWorkload, registerWorkload } from "../../../src/tester/workloads/index.ts";
import { completeOptions, type TestOptions } from "../../../src/tester/workloads/test-options.ts";
import { TOY, TOY_WORKLOAD, toyNode } from "./toy.ts";

const OPTIONS = completeOptions({ workload: TOY, nodes: ["n0", "n1", "n2"], timeLimitSeconds: 5 });

async function run(options: TestOptions, hasBug: boolean) {
  const events: NetworkEvent[] = [];
  const outcome = await runVirtual(options, toyNode({ hasBug }), {
    observer: { network: (type, packet, timeMs) => void events.push({ ...packet, type, timeMs }) },
  });
  const checked = checkRun(outcome.history, { end: "complete", judgedWith: options });
  return { ...outcome, events, validity: checked.summary.validity, failures: failuresIn(checked) };
}

test("a registered workload passes a correct node", async () => {
  expect(await run(OPTIONS, false)).toMatchObject({ validity: true, failures: [] });
});

test("a registered workload classifies its own failure", async () => {
  expect(await run(OPTIONS, true)).toMatchObject({
    validity: false,
    failures: [{ kind: "safety", type: "reissued", text: "ticket 1 was issued twice" }],
  });
});

test("the fuzzer scripts only a registered workload's own requests, and they find the bug", async () => {
  const space = makeSearchSpace({ ...OPTIONS, availability: undefined }, new Set(), undefined);
  const runs = Array.from({ length: 12 }, (_, index) => generateRun(space, index));
  const bodies = runs.flatMap(({ scenario }) =>
    scenario.map((step) => JSON.stringify("body" in step ? step.body : step)),
  );
  expect(new Set(bodies)).toEqual(
    new Set(['{"type":"poll","key":"red"}', '{"type":"poll","key":"blue"}']),
  );
  const found: unknown[] = [];
  for (const options of runs) {
    expect((await run(options, false)).failures).toEqual([]);
    found.push(...(await run(options, true)).failures.map(({ type }) => type));
  }
  expect(found).toContain("reissued");
});

test("the shrinker reduces a registered workload's run, and shows its requests and results", async () => {
  const { history, failures } = await run(OPTIONS, true);
  const { signal } = new AbortController();
  const minimal = await findMinimal({
    recorded: planFromHistory(history, OPTIONS),
    failures,
    isVirtual: () => true,
    concurrency: () => 1,
    startDeadline: signal,
    reduceDeadline: signal,
    signal,
    async attempt(plan) {
      const result = await run({ ...OPTIONS, ...toTestOptions(plan) }, true);
      return { plan, run: result, failures: result.failures, isRejected: !result.validity };
    },
  });
  if (typeof minimal === "string") throw new Error(minimal);
  const { plan, run: shown } = minimal.shown;
  const timeline = formatTimeline({ ...shown, plan, exchanges: findExchanges(shown.events) });
  expect(timeline).toMatch(/^ +0 ms {2}n\d {2}poll (\w+) → 1\n +0 ms {2}n\d {2}poll \1 → 1$/u);
});

test("a name can be registered again only for the same workload", () => {
  expect(getWorkload(registerWorkload("toy", TOY_WORKLOAD))).toBe(TOY_WORKLOAD);
  expect(() => registerWorkload("echo", TOY_WORKLOAD)).toThrow("already a workload named echo");
});

test.each(["", "../up", "__proto__"])("the name %j cannot be registered", (name) => {
  expect(() => registerWorkload(name, TOY_WORKLOAD)).toThrow("Invalid workload name");
});

test("looking up an unregistered name throws", () => {
  expect(() => getWorkload("constructor")).toThrow("Unknown workload: constructor");
});
