import { describe, expect, test } from "bun:test";
import { splitContenders, type Experiment } from "../../src/play/experiment.ts";
import { gradeGuess, countHolders } from "../../src/play/answers.ts";
import { LESSONS, VALUE, type Lesson } from "../../src/play/lessons.ts";
import { withSteps } from "../../src/play/steps.ts";
import { play } from "../../src/play/run-experiment.ts";
import { valuesHeldBy, propagationMs } from "../../src/view/run/trace.ts";
import { computeMetrics } from "../../src/view/run/metrics.ts";
import { type RunView } from "../../src/view/run/run.ts";
import { findValue } from "../../src/view/run/carried-values.ts";

/**
 * Runs the experiment once for each of the two strategies that it compares. If the experiment has
 * only one strategy, returns the same run twice.
 */
async function playContenders(experiment: Experiment): Promise<readonly [RunView, RunView]> {
  const runs = splitContenders(experiment).map((contender) => play(contender));
  const [first, second = first] = await Promise.all(runs);
  if (first === undefined || second === undefined) throw new Error("No contenders");
  return [first, second];
}

function lesson(name: string): Lesson {
  const found = LESSONS.find((each) => each.name === name);
  if (found === undefined) throw new Error(`Unknown lesson: ${name}`);
  return found;
}

/** Runs a lesson's experiment, optionally modified, and returns the measured answer. */
async function measured(name: string, change: Partial<Experiment> = {}): Promise<unknown> {
  const { measure, experiment } = lesson(name);
  return measure(...(await playContenders({ ...experiment, ...change })));
}

describe("lessons", () => {
  test("keep their names, because shared URLs contain those names", () => {
    expect(LESSONS.map(({ name }) => name)).toEqual([
      "alone",
      "storm",
      "flood",
      "relay",
      "partition",
      "retry",
      "latency",
      "batching",
      "root",
      "disk",
    ]);
  });

  test("alone: values do not spread unless the nodes use the flood strategy", async () => {
    expect(await measured("alone")).toEqual({
      value: 0,
      text: "0 of 3 values reached every node.",
    });
    const [run] = await playContenders(lesson("alone").experiment);
    expect(computeMetrics(run).lost).toBe(3);
    expect(await measured("alone", { strategy: "flood" })).toEqual({
      value: 3,
      text: "3 of 3 values reached every node.",
    });
  });

  test("storm: the nodes send over 1,000 messages, and doubling the latency cuts that count by more than 80%", async () => {
    const { experiment } = lesson("storm");
    const [run] = await playContenders(experiment);
    const [slower] = await playContenders({ ...experiment, latencyMs: 200 });
    const [all = 0, fewer = 0] = [run, slower].map((each) => computeMetrics(each).serverMessages);
    expect(all).toBeGreaterThan(1000);
    expect(fewer).toBeLessThan(all / 5);
  });

  test("flood and relay: flood forwards a value to every neighbour, and relay to every neighbour except the sender", async () => {
    const reach = "Value 1000 reached all 5 nodes in 200 ms.";
    expect(await measured("flood")).toEqual({ value: 10, text: `10 messages. ${reach}` });
    expect(await measured("relay")).toEqual({ value: 6, text: `6 messages. ${reach}` });
    expect(await measured("relay", { topology: "line" })).toEqual({
      value: 4,
      text: "4 messages. Value 1000 reached all 5 nodes in 403 ms.",
    });
  });

  test("partition and retry: relay loses values, and retry sends more messages but loses none", async () => {
    expect(await measured("partition")).toEqual({
      value: "Some nodes never get them",
      text: "5 of 16 values did not reach every node. The checker reports 2 of the missing values as lost.",
    });
    const [run] = await playContenders(lesson("partition").experiment);
    const traced = run.record.values.texts.indexOf(lesson("partition").tracedValue ?? "");
    expect(run.record.values.outcomes[traced]).toBe("lost");
    expect(await measured("partition", { steps: [] })).toEqual({
      value: "They arrive on time",
      text: "All 16 values reached every node.",
    });
    const [retry, relay] = await playContenders(lesson("retry").experiment);
    const ratio = computeMetrics(retry).serverMessages / computeMetrics(relay).serverMessages;
    expect(ratio).toBeWithin(2, 4);
    expect([computeMetrics(retry).lost, computeMetrics(relay).lost]).toEqual([0, 2]);
    // The lost values are exactly those that n8 does not hold at the end of the run.
    const { texts, outcomes } = relay.record.values;
    const lastRead = valuesHeldBy(relay, "n8", Infinity);
    expect(texts.filter((_, index) => outcomes[index] === "lost")).toEqual(
      texts.filter((text) => !lastRead.includes(text)),
    );
    const [cut] = lesson("retry").experiment.steps;
    if (cut === undefined) throw new Error("The lesson has no partition");
    const { experiment } = lesson("retry");
    const [longer] = await playContenders({
      ...experiment,
      steps: [cut, { atMs: 7000, action: "heal" }],
    });
    expect(computeMetrics(longer).serverMessages).toBeGreaterThan(
      computeMetrics(retry).serverMessages,
    );
    // Add a second partition, which cuts off the first column of the grid.
    const column = { atMs: 3000, action: "cut", nodes: ["n0", "n3", "n6"], from: "rest" } as const;
    const { experiment: oneCut } = lesson("partition");
    const [twoCuts] = await playContenders({
      ...oneCut,
      steps: oneCut.steps.toSpliced(1, 0, column),
    });
    expect(computeMetrics(twoCuts).lost ?? 0).toBeGreaterThan(computeMetrics(relay).lost ?? 0);
  });

  test("latency: a value takes 24 hops in the line topology, and only tree4 passes challenge 3d", async () => {
    const { experiment, measure } = lesson("latency");
    const { value } = measure(...(await playContenders(experiment)));
    expect(gradeGuess(2400, value, " ms")).toMatch(/Correct|close enough/u);
    const [line] = await playContenders({ ...experiment, rate: 0 });
    expect(computeMetrics(line).serverMessages).toBe(24);
    const topologies = ["grid", "tree4", "total"] as const;
    const runs = await Promise.all(
      topologies.map((topology) => playContenders({ ...experiment, topology })),
    );
    const meets3d = runs.map(([run]) => {
      const { perOperation = 0, medianLatencyMs = 0, maxLatencyMs = 0 } = computeMetrics(run);
      return perOperation <= 30 && medianLatencyMs < 400 && maxLatencyMs <= 600;
    });
    expect(meets3d).toEqual([false, true, false]);
  });

  test("batching: saves messages and adds latency, within the limits of challenge 3e", async () => {
    const { experiment } = lesson("batching");
    const runs = await playContenders(experiment);
    const [batched, unbatched] = runs.map(computeMetrics);
    // Each value waits at most once for the 500 ms batch window to end.
    const delaysMs = runs[0].record.values.texts.map((text) =>
      propagationMs(runs[0], findValue(runs[0], text) ?? -1),
    );
    expect(Math.max(...delaysMs.map((timeMs) => timeMs ?? Infinity))).toBeWithin(500, 1000);
    expect(batched?.serverMessages).toBeLessThan((unbatched?.serverMessages ?? 0) / 2);
    expect(batched?.medianLatencyMs).toBeGreaterThan(unbatched?.medianLatencyMs ?? Infinity);
    for (const flushMs of [100, 1000]) {
      const [run] = await playContenders({ ...experiment, flushMs, versus: undefined });
      expect(computeMetrics(run).medianLatencyMs).toBeLessThan(1000);
      expect(computeMetrics(run).maxLatencyMs).toBeLessThan(2000);
      expect(computeMetrics(run).perOperation).toBeLessThan(20);
    }
  });

  test("root: killing the root delays values but loses none", async () => {
    expect(await measured("root")).toMatchObject({ value: "They arrive, but late" });
    // The lesson's exercise asks the user to kill one of the root's children as well.
    const { experiment } = lesson("root");
    const secondKill = { atMs: 6500, action: "kill", nodes: ["n1"] } as const;
    const [run] = await playContenders({
      ...experiment,
      steps: withSteps(experiment.steps, [secondKill]),
    });
    const { texts, knownMs } = run.record.values;
    const missing = texts.flatMap((text, index) =>
      countHolders(run, text) < run.nodes.length ? [knownMs[index]] : [],
    );
    // One value is missing. Its `knownMs` is null, which means that it was never acknowledged.
    expect(missing).toEqual([null]);
  });

  test("disk: if the only node that holds a value crashes, the value is lost unless nodes have disks", async () => {
    const { experiment } = lesson("disk");
    const [diskless] = await playContenders(experiment);
    expect([countHolders(diskless, `${VALUE}`), diskless.record.verdict.validity]).toEqual([
      0,
      "valid",
    ]);
    const [durable] = await playContenders({ ...experiment, hasDisks: true });
    expect(lesson("disk").measure(durable, durable).value).toBe("Yes, on every node");
    // n4 is down at 2.5 s, so it holds the value at that time only if it has a disk.
    expect(
      [diskless, durable].map((run) => valuesHeldBy(run, "n4", 2500).includes(`${VALUE}`)),
    ).toEqual([false, true]);
  });
});

test("grades a guess as correct, close enough, too low, too high or wrong", () => {
  expect(gradeGuess(10, 10, " messages")).toBe("Correct.");
  expect(gradeGuess(2400, 2416, " ms")).toBe("Your guess of 2,400 ms is close enough.");
  expect(gradeGuess(4, 10, " messages")).toBe("Your guess of 4 messages is too low.");
  expect(gradeGuess(40, 10, " messages")).toBe("Your guess of 40 messages is too high.");
  expect(gradeGuess("late", "lost", "")).toBe('Not quite. You guessed "late".');
});
