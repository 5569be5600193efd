import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { isClientOperation, type Operation } from "../../../src/harness/history/history.ts";
import { readHistory } from "../verdict/histories.ts";
import { Workers } from "../../../src/harness/run/load.ts";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../../src/harness/workloads/test-options.ts";
import { type Outcome } from "../../../src/harness/run/outcome.ts";
import { runVirtual } from "../../support/runs.ts";
import { strategyNode } from "../node-programs.ts";

/** Overloads two nodes that share a core and take 100 ms per message. */
function runSlow(options: Partial<TestOptions> = {}): Promise<Outcome> {
  const defaults = { nodes: ["n1", "n2"], rate: 50, timeLimitSeconds: 8, seed: 1 } as const;
  return runVirtual(completeOptions({ ...defaults, ...options }), strategyNode("local"), {
    lineMs: 100,
  });
}

/** Invocation times in seconds, excluding final reads. */
function invocationTimes({ history }: Outcome): readonly number[] {
  return history
    .filter(({ type, isFinal }) => type === "invoke" && !isFinal)
    .map(({ timeNs }) => timeNs / 1e9);
}

describe("the load", () => {
  test("continues until the time limit, even if all workers are busy and no fault is due before the limit", async () => {
    const times = invocationTimes(
      await runSlow({ faults: ["partition"], nemesisIntervalSeconds: 1000 }),
    );
    expect(times.at(-1)).toBeGreaterThan(7.5);
    expect(times.at(-1)).toBeLessThan(8);
    // Each of the two workers gets a reply every 200 ms.
    expect(times.length).toBeGreaterThan(70);
  });

  test("invokes nothing after the time limit", async () => {
    for (const seed of [1, 2, 3]) {
      const times = invocationTimes(await runSlow({ seed, faults: ["partition"] }));
      expect(times.every((seconds) => seconds < 8)).toBeTrue();
    }
  });
});

describe("the achieved rate", () => {
  test("is reported, with a warning, when slow nodes keep it below the target", async () => {
    const { pace, warnings, history } = await runSlow();
    const count = history.filter(({ type, isFinal }) => type === "invoke" && !isFinal).length;
    expect(pace).toMatchObject({ askedRate: 50, lateFraction: 0 });
    expect(pace?.reachedRate).toBeCloseTo(count / 8, 6);
    expect(pace?.busyFraction).toBeGreaterThan(0.7);
    expect(warnings.map(({ kind }) => kind)).toEqual(["low-rate"]);
    expect(warnings[0]?.message).toMatch(/All clients were waiting for replies/);
  });

  test("causes no warning if it is low only by chance and the nodes keep up", async () => {
    for (let seed = 0; seed < 20; seed++) {
      const options = completeOptions({ rate: 2, timeLimitSeconds: 2, seed });
      expect((await runVirtual(options, strategyNode("local"))).warnings).toEqual([]);
    }
  });

  test("is not reported when the target is 0", async () => {
    expect((await runSlow({ rate: 0 })).pace).toBeUndefined();
  });
});

function recorded(name: string): readonly Operation[] {
  return readHistory(readFileSync(`${import.meta.dir}/../../recorded/${name}/history.edn`));
}

/**
 * Replays a history that Maelstrom recorded. For each client operation, returns the index of the
 * worker that invoked it and the index of the worker that `Workers` would choose. `Workers` chooses
 * with a round-robin cursor. The invocation of a nemesis operation also advances that cursor, but
 * the operation's completion does not.
 */
function dispatches(
  history: readonly Operation[],
  concurrency: number,
): readonly [number, number][] {
  const workers = new Workers(concurrency, nodeNames(concurrency));
  const pendingFaults = new Set<string>();
  const pairs: [number, number][] = [];
  for (const { process, type, f, isFinal } of history) {
    if (isFinal) break;
    if (typeof process !== "number") {
      if (pendingFaults.delete(f)) continue;
      pendingFaults.add(f);
      workers.advance();
      continue;
    }
    const worker = workers.all[process % concurrency];
    if (worker === undefined) continue;
    if (type === "invoke") {
      pairs.push([worker.index, workers.next()?.index ?? -1]);
      workers.advance();
    }
    worker.isFree = type !== "invoke";
  }
  return pairs;
}

describe("eddy assigns operations to the same workers as Maelstrom does", () => {
  const histories = [
    { name: "grid-5", concurrency: 5 },
    { name: "tree4-25-partition", concurrency: 25 },
    { name: "tree2-7-faulty", concurrency: 7 },
  ];
  for (const { name, concurrency } of histories) {
    test(name, () => {
      const history = recorded(name);
      const load = history.filter(
        (operation) =>
          isClientOperation(operation) && operation.type === "invoke" && !operation.isFinal,
      );
      const pairs = dispatches(history, concurrency);
      expect(pairs.length).toBe(load.length);
      expect(pairs.map(([actual]) => actual)).toEqual(pairs.map(([, expected]) => expected));
    });
  }
});

describe("Workers", () => {
  test("chooses the first worker twice per cycle, as Jepsen does", () => {
    const workers = new Workers(3, ["n1", "n2", "n3"]);
    const chosen = Array.from({ length: 8 }, () => {
      const index = workers.next()?.index;
      workers.advance();
      return index;
    });
    expect(chosen).toEqual([0, 1, 2, 0, 0, 1, 2, 0]);
  });

  test("skips busy workers and wraps around", () => {
    const workers = new Workers(3, ["n1", "n2", "n3"]);
    const [first, second, third] = workers.all;
    if (!first || !second || !third) throw new Error("Expected three workers");
    first.isFree = false;
    expect(workers.next()).toBe(second);
    workers.advance();
    second.isFree = false;
    third.isFree = false;
    expect(workers.next()).toBeUndefined();
    expect(workers.free).toEqual([]);
    first.isFree = true;
    expect(workers.next()).toBe(first);
    expect(workers.free).toEqual([first]);
  });

  test("connects worker i to node i mod n", () => {
    const workers = new Workers(5, ["n1", "n2"]);
    expect(workers.all.map(({ node }) => node)).toEqual(["n1", "n2", "n1", "n2", "n1"]);
  });
});
