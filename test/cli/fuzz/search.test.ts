/**
 * Tests how the fuzzer confirms failures by rerunning them. A fake pool runs a correct node in this
 * process, and adds a protocol violation to the outcome of chosen runs. Each test can therefore
 * control whether a failure recurs.
 */

import { expect, test } from "bun:test";
import { makeNode, NODE_DEFAULTS } from "../../../src/broadcast/make-node.ts";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { neededConditions } from "../../../src/cli/fuzz/conclude.ts";
import { fuzzExitCode } from "../../../src/cli/fuzz/output.ts";
import { Search } from "../../../src/cli/fuzz/search.ts";
import { type Pool, type TrialOptions } from "../../../src/cli/search/pool.ts";
import { toTrial, withClock } from "../../../src/cli/search/trial.ts";
import { type TestCommand } from "../../../src/cli/test/settings.ts";
import { type ViolationKind } from "../../../src/tester/run/incidents.ts";
import { runTrial } from "../shrink/in-process.ts";

const BASE_ARGS = "-w echo --node-count 3 --time-limit 1 --seed 2";

const NEVER = new AbortController().signal;

/**
 * Returns the violation that a run should end with, or undefined if the run should pass.
 * `callNumber` counts the pool's runs from 1, including reruns.
 */
type Script = (
  callNumber: number,
  options: TrialOptions,
) => ViolationKind | undefined | Promise<ViolationKind | undefined>;

function fakePool(script: Script): Pool {
  let callCount = 0;
  let previous: Promise<unknown> = Promise.resolve();

  /** Queues a simulation, because simulations in one process must not overlap. */
  function simulate(command: TestCommand) {
    const trial = previous.then(() => runTrial(command, (host) => makeNode(host, NODE_DEFAULTS)));
    previous = trial;
    return trial;
  }

  return {
    clock: "virtual",
    concurrency: 1,
    hasRealTime: true,
    async run(command, signal, options = {}) {
      if (options.onStart !== undefined) queueMicrotask(options.onStart);
      const kind = await script(++callCount, options);
      const { outcome: passed, ...recording } = await simulate(command);
      if (signal.aborted) return undefined;
      const violations = kind === undefined ? [] : [{ kind, node: "n0", timeMs: 0, message: kind }];
      const outcome = { ...passed, violations, end: kind === undefined ? passed.end : "violation" };
      const clock = options.isRealTime ? "real" : "virtual";
      return toTrial(withClock(command, clock), { ...recording, outcome });
    },
    close: () => Promise.resolve(),
  };
}

async function fuzz(args: string, script: Script) {
  const command = parseFuzzArgs(`${BASE_ARGS} ${args}`.split(" "))!;
  const pool = fakePool(script);
  const search = new Search(command, pool);
  await search.run(NEVER);
  return { command, pool, search };
}

test.each([
  ["bad-line", "makes the result unknown", 2],
  ["no-answer", "is dismissed", 0],
] as const)("a %s violation that does not recur %s", async (kind, _, exitCode) => {
  const result = await fuzz("--test-count 2", (callNumber) =>
    callNumber === 1 ? kind : undefined,
  );
  const unused = { searchMs: 0, conclusion: undefined, path: undefined, signalExitCode: undefined };
  expect(result.search.finding).toBeUndefined();
  expect(fuzzExitCode({ ...result, ...unused })).toBe(exitCode);
});

test("timeouts are rerun one at a time, so that the reruns cannot overload each other", async () => {
  let rerunCount = 0;
  let activeCount = 0;
  let maxActiveCount = 0;
  await fuzz("--test-count 4", async (_, { onStart }) => {
    const isRerun = onStart === undefined;
    if (!isRerun) return "no-answer";
    rerunCount++;
    maxActiveCount = Math.max(maxActiveCount, ++activeCount);
    await Promise.resolve();
    activeCount--;
    return undefined;
  });
  expect({ rerunCount, maxActiveCount }).toEqual({ rerunCount: 4, maxActiveCount: 1 });
});

test("a failure that is still waiting for its rerun when the time budget ends is confirmed anyway", async () => {
  // Runs 1 and 2 both time out. The rerun of run 1 outlasts the budget and passes. Meanwhile, the
  // failure of run 2 waits in a queue. The rerun of run 2 starts afterwards, and fails.
  const budgetSpent = Promise.withResolvers<void>();
  const command = parseFuzzArgs(`${BASE_ARGS} --test-count 2`.split(" "))!;
  const pool = fakePool(async (callNumber) => {
    if (callNumber !== 3) return "no-answer";
    await budgetSpent.promise;
    return undefined;
  });
  const search = new Search(
    { ...command, seconds: 0.001 },
    {
      ...pool,
      // The search aborts its runs when the budget ends. Ignoring that signal lets runs 1 and 2
      // finish, however slow this machine is.
      run: (test, _signal, options) => pool.run(test, NEVER, options),
    },
    {
      onTrial(runNumber) {
        if (runNumber === 2) void Bun.sleep(5).then(budgetSpent.resolve);
      },
    },
  );
  await search.run(NEVER);
  expect(search.finding).toMatchObject({ runNumber: 2, status: "confirmed" });
});

test("latency is not blamed for a crash that needs real time but occurs at any latency", async () => {
  // The fuzzer uses real time for some of its runs. The first of those is run 5.
  const { command, pool, search } = await fuzz("--test-count 5", (_, { isRealTime }) =>
    isRealTime ? "early-exit" : undefined,
  );
  const finding = search.finding!;
  expect(finding).toMatchObject({ runNumber: 5, status: "confirmed" });
  expect(finding.run.latencyMs).toBeGreaterThan(0);
  expect(await neededConditions(finding, { command, pool, signal: NEVER })).toEqual([]);
});
