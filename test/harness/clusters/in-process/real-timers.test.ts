/** Tests the warning that `simulate` prints if a node uses the runtime's timers. */

import { afterEach, beforeEach, expect, mock, spyOn, test } from "bun:test";
import { type NodeFactory } from "../../../../src/harness/clusters/in-process/cluster.ts";
import { engine } from "../../../../src/harness/run/engine.bun.ts";
import { parseScenario } from "../../../../src/harness/run/faults/scenario.ts";
import { simulate } from "../../../../src/harness/simulate.ts";
import { interceptRequests, strategyNode } from "../../node-programs.ts";

const OPTIONS = { nodes: ["n0", "n1"], rate: 10, timeLimitSeconds: 2, seed: 1 };

const CORRECT = strategyNode("relay");

let warnings: string[];
let originals: readonly unknown[];

beforeEach(() => {
  warnings = [];
  spyOn(console, "warn").mockImplementation((text: string) => void warnings.push(text));
  originals = timerFunctions();
});

afterEach(() => mock.restore());

function timerFunctions(): readonly unknown[] {
  return [setTimeout, setInterval, Bun.sleep];
}

function expectOriginals(): void {
  for (const [index, timer] of timerFunctions().entries()) expect(timer).toBe(originals[index]);
}

function onStart(work: () => unknown): NodeFactory {
  return (host) => {
    work();
    return CORRECT(host);
  };
}

function onRead(work: () => unknown): NodeFactory {
  return interceptRequests("read", ({ pass }) => {
    work();
    pass();
  });
}

const startTimeout = (): void => clearTimeout(setTimeout(() => {}, 1));
const startInterval = (): void => clearInterval(setInterval(() => {}, 1));

test.each<[string, string, NodeFactory]>([
  ["setInterval", "at start-up", onStart(startInterval)],
  ["setTimeout", "in a handler", onRead(startTimeout)],
  ["Bun.sleep", "after an await", onStart(() => Promise.resolve().then(() => Bun.sleep(0)))],
  ["setTimeout or setInterval", "in turn", onRead(() => [startTimeout(), startInterval()])],
])("calls of %s %s get one warning", async (names, _, node) => {
  expect((await simulate(OPTIONS, node)).problems).toEqual([]);
  expect(warnings).toEqual([expect.stringContaining(`cannot advance ${names}, so`)]);
  expectOriginals();
});

test("a node's timer still fires, in real time", async () => {
  const fired = Promise.withResolvers<string>();
  await simulate(
    OPTIONS,
    onStart(() => setTimeout(fired.resolve, 1, "argument")),
  );
  expect(await fired.promise).toBe("argument");
});

test("the warning is printed even if the run is stopped", async () => {
  const neverReplies = interceptRequests("topology", startTimeout);
  await expect(simulate(OPTIONS, neverReplies)).rejects.toThrow("topology");
  expect(warnings).toHaveLength(1);
});

test("the timers of the test, and of a concurrent simulation, are not held against a node", async () => {
  const runs = [simulate(OPTIONS, CORRECT), simulate(OPTIONS, onRead(startInterval))];
  startTimeout();
  await Promise.all(runs);
  expect(warnings).toEqual([expect.stringContaining("cannot advance setInterval, so")]);
  expectOriginals();
});

test("the timers are the originals after an exception", async () => {
  const throwing = onRead(() => {
    throw new Error("oops");
  });
  await expect(simulate(OPTIONS, throwing)).rejects.toThrow("oops");
  expectOriginals();
});

// Interrupting a loop skips the `finally` blocks that are inside `runInTime`.
test("the timers are the originals after an infinite loop at start-up", async () => {
  let startCount = 0;
  const loopsOnRestart = onStart(() => {
    if (++startCount > OPTIONS.nodes.length) for (;;);
  });
  const scenario = parseScenario("0s kill n0; 1s restart n0", OPTIONS.nodes);
  const impatient = { ...engine, runInTime: (work: () => void) => engine.runInTime(work, 300) };
  const run = simulate({ ...OPTIONS, scenario }, loopsOnRestart, { engine: impatient });
  await expect(run).rejects.toThrow("infinite loop");
  expectOriginals();
});

test("a test's spy stays in place during the simulation", async () => {
  const spy = spyOn(globalThis, "setTimeout");
  const seen = new Set<unknown>();
  await simulate(
    OPTIONS,
    onRead(() => seen.add(setTimeout)),
  );
  expect([seen.size, seen.has(spy)]).toEqual([1, true]);
});

test("a replacement that is installed during the simulation is kept", async () => {
  const { sleep } = Bun;
  const replacement = mock(sleep);
  try {
    await simulate(
      OPTIONS,
      onStart(() => Reflect.set(Bun, "sleep", replacement)),
    );
    expect(Bun.sleep).toBe(replacement);
  } finally {
    Reflect.set(Bun, "sleep", sleep);
  }
});

// Bun 1.2 has no DisposableStack.
test.each<[string, object]>([
  ["DisposableStack", globalThis],
  ["setTimeout", globalThis],
  ["setInterval", globalThis],
  ["sleep", Bun],
])("simulate works without %s, and does not put it back", async (name, owner) => {
  const original: unknown = Reflect.get(owner, name);
  Reflect.set(owner, name, undefined);
  try {
    expect((await simulate(OPTIONS, CORRECT)).problems).toEqual([]);
    expect(Reflect.get(owner, name)).toBeUndefined();
  } finally {
    Reflect.set(owner, name, original);
  }
});

test("onWarning gets the warning in place of console.warn", async () => {
  const onWarning = mock();
  await simulate(OPTIONS, onStart(startTimeout), { onWarning });
  expect(onWarning.mock.calls).toEqual([[expect.stringContaining("cannot advance setTimeout")]]);
  expect(warnings).toEqual([]);
});
