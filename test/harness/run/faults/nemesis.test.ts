import { describe, expect, test } from "bun:test";
import { FAULT_KINDS, FAULTS } from "../../../../src/harness/run/faults/kinds.ts";
import { writeEdn } from "../../../../src/harness/history/edn.ts";
import { type Operation } from "../../../../src/harness/history/history.ts";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../../../src/harness/workloads/test-options.ts";
import { runVirtual } from "../../../support/runs.ts";
import { strategyNode, interceptAll, interceptRequests } from "../../node-programs.ts";

/** Runs a virtual test and returns the nemesis entries of its history. */
async function entries(options: Partial<TestOptions>): Promise<readonly Operation[]> {
  const { history } = await runVirtual(
    completeOptions({
      rate: 0,
      timeLimitSeconds: 60,
      seed: 5,
      nemesisIntervalSeconds: 4,
      ...options,
    }),
    strategyNode("local"),
  );
  return history.filter(({ process }) => process === "nemesis");
}

function texts(operations: readonly Operation[]): readonly string[] {
  return operations.map(({ type, f, value }) => `${type} ${f} ${writeEdn(value)}`);
}

function timed(operations: readonly Operation[]): readonly string[] {
  return operations.map(({ f, timeNs, value }) => `${timeNs} ${f} ${writeEdn(value)}`);
}

describe("history entries match Jepsen's format", () => {
  test("for a partition", async () => {
    const [first, second, third, fourth] = texts(
      await entries({ faults: ["partition"], partitionKinds: ["one"], isolatedNode: "n1" }),
    );
    expect(first).toBe("info start-partition :one");
    expect(second).toBe(
      'info start-partition [:isolated {"n1" #{"n2" "n3" "n4" "n5"}, "n2" #{"n1"}, ' +
        '"n3" #{"n1"}, "n4" #{"n1"}, "n5" #{"n1"}}]',
    );
    expect(third).toBe("info stop-partition nil");
    expect(fourth).toBe("info stop-partition :network-healed");
  });

  test("for a one-way partition", async () => {
    const lines = texts(await entries({ faults: ["one-way"], oneWayGroups: ["one"] }));
    expect(lines[0]).toMatch(/^info start-one-way \[:(deaf|mute) :one\]$/);
    expect(lines[1]).toMatch(/^info start-one-way \[:isolated \{"n\d" #\{"n\d"/);
    expect(lines[3]).toBe("info stop-one-way :network-healed");
  });

  test("for a kill, followed by a start of all nodes", async () => {
    const [first, second, third, fourth] = texts(
      await entries({ faults: ["kill"], killGroups: ["one"] }),
    );
    expect(first).toBe("info kill :one");
    expect(second).toMatch(/^info kill \{"n\d" :killed\}$/);
    expect(third).toBe("info start :all");
    const killed = /"n\d"/.exec(second ?? "")?.[0];
    const states = ["n1", "n2", "n3", "n4", "n5"]
      .map((name) => `"${name}" :already-running`)
      .join(", ");
    expect(fourth).toBe(
      `info start {${states.replace(`${killed} :already-running`, `${killed} :started`)}}`,
    );
  });

  test("for a pause, followed by a resume of all nodes", async () => {
    const [first, second, third, fourth] = texts(
      await entries({ faults: ["pause"], pauseGroups: ["majority"] }),
    );
    expect(first).toBe("info pause :majority");
    expect(second).toMatch(/^info pause \{"n\d" :paused, "n\d" :paused, "n\d" :paused\}$/);
    expect(third).toBe("info resume :all");
    expect(fourth).toBe(
      'info resume {"n1" :resumed, "n2" :resumed, "n3" :resumed, "n4" :resumed, "n5" :resumed}',
    );
  });

  test("for a kill of a random number of nodes", async () => {
    const [first, second] = texts(await entries({ faults: ["kill"], killGroups: ["some"] }));
    expect(first).toBe("info kill nil");
    expect(second).toMatch(/^info kill \{("n\d" :killed(, |\}$))+/);
  });

  test("for message loss and duplication", async () => {
    expect(texts(await entries({ faults: ["loss"] })).slice(0, 4)).toEqual([
      "info start-loss 0.2",
      "info start-loss :loss",
      "info stop-loss nil",
      "info stop-loss :network-healed",
    ]);
    expect(texts(await entries({ faults: ["duplicate"] })).slice(0, 4)).toEqual([
      "info start-duplicate 0.2",
      "info start-duplicate :duplicate",
      "info stop-duplicate nil",
      "info stop-duplicate :no-duplicates",
    ]);
  });
});

describe("the nemesis", () => {
  test("starts a fault immediately, then toggles it at random intervals that average nemesisIntervalSeconds", async () => {
    const operations = await entries({ faults: ["partition"], timeLimitSeconds: 2000 });
    // Each start or stop has two entries, the request and the result. Exclude the final stop, which
    // is triggered by the end of the workload and not by the schedule.
    const requests = operations.filter((_, index) => index % 2 === 0).slice(0, -1);
    expect(requests[0]?.timeNs).toBe(0);
    requests.forEach(({ f }, index) => {
      expect(f).toBe(index % 2 === 0 ? "start-partition" : "stop-partition");
    });
    const gaps = requests
      .slice(1)
      .map(({ timeNs }, index) => (timeNs - (requests[index]?.timeNs ?? 0)) / 1e9);
    const mean = gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length;
    expect(Math.abs(mean - 4)).toBeLessThan(0.4);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(8);
  });

  test("picks the four kinds of partition about equally often", async () => {
    const operations = await entries({ faults: ["partition"], timeLimitSeconds: 4000 });
    const starts = operations.filter(({ f }, index) => f === "start-partition" && index % 4 === 0);
    const counts = Map.groupBy(starts, ({ value }) => writeEdn(value));
    expect([...counts.keys()].toSorted()).toEqual([
      ":majorities-ring",
      ":majority",
      ":minority-third",
      ":one",
    ]);
    for (const { length } of counts.values()) {
      expect(Math.abs(length / starts.length - 0.25)).toBeLessThan(0.07);
    }
  });

  test("schedules partitions independently of the other faults", async () => {
    const alone = await entries({ faults: ["partition"] });
    const together = await entries({ faults: ["partition", "loss", "pause"] });
    // Exclude the final stop, because the workload might end at different times in the two runs.
    const own = together.filter(({ f }) => f.endsWith("partition")).slice(0, -2);
    expect(timed(own)).toEqual(timed(alone.slice(0, -2)));
  });

  test("stops every fault when the workload ends, even inactive ones", async () => {
    const operations = await entries({ faults: FAULTS });
    const ends = operations.slice(-2 * FAULTS.length).map(({ f }) => f);
    const names = FAULTS.map((fault) => FAULT_KINDS[fault].stopName);
    expect(ends.toSorted()).toEqual([...names, ...names].toSorted());
    // The faults that Maelstrom also has (partition, pause and kill) are stopped first.
    expect(ends.slice(0, 6).join(" ")).toBe(
      "stop-partition stop-partition resume resume start start",
    );
  });

  test("gives a killed node a fresh random stream when the node restarts", async () => {
    const samples: string[] = [];
    const recorder = interceptAll(({ message, node, pass }) => {
      if (message.body.type === "init") samples.push(`${message.dest} ${node.random()}`);
      pass();
    });
    await runVirtual(
      completeOptions({ faults: ["kill"], nodes: ["n1"], rate: 0, nemesisIntervalSeconds: 5 }),
      recorder,
    );
    expect(samples.length).toBeGreaterThan(1);
    expect(new Set(samples).size).toBe(samples.length);
  });

  test("suspends a paused node's timers and request handling until the node resumes", async () => {
    const gaps: number[] = [];
    let lastMs = 0;
    const ticking = interceptAll(({ message, node, pass }) => {
      if (message.body.type === "init") {
        node.every(100, () => {
          gaps.push(Math.round(node.now() - lastMs));
          lastMs = node.now();
        });
      }
      pass();
    });
    const { history } = await runVirtual(
      completeOptions({ faults: ["pause"], pauseGroups: ["one"], nodes: ["n1"], rate: 10 }),
      ticking,
    );
    expect(gaps.some((gap) => gap > 1000)).toBeTrue();
    const timeouts = history.filter(({ error }) => error !== undefined);
    expect(timeouts.length).toBeGreaterThan(0);
    expect(history.at(-1)?.type).toBe("ok");
  });

  test("can pause a node for longer than the client timeout without a late-reply violation", async () => {
    const nodes = { nodes: nodeNames(3), rate: 20, isFaithful: true } as const;
    const { violations, warnings, history } = await runVirtual(
      completeOptions({ ...nodes, faults: ["pause"], nemesisIntervalSeconds: 8, seed: 1 }),
      strategyNode("tree"),
    );
    expect(history.some(({ error }) => error !== undefined)).toBeTrue();
    expect([violations, warnings]).toEqual([[], []]);
    expect(history.at(-1)?.type).toBe("ok");
  });

  test("does not pause a node that is down", async () => {
    const pauses = texts(
      await entries({ faults: ["kill", "pause"], nodes: ["n1"], timeLimitSeconds: 200 }),
    ).filter((text) => text.startsWith("info pause {"));
    expect(pauses).toContain("info pause {}");
    expect(pauses).toContain('info pause {"n1" :paused}');
  });

  test("waits for a node's restart to finish before starting or stopping another fault", async () => {
    const { end, history } = await runVirtual(
      completeOptions({
        faults: ["kill", "pause", "partition"],
        nemesisIntervalSeconds: 3,
        nodes: ["n1"],
        rate: 1,
        timeLimitSeconds: 200,
      }),
      interceptRequests("init", ({ node, pass }) => node.after(9000, pass)),
    );
    expect(end).toBe("complete");
    const all = history.filter(({ process }) => process === "nemesis");
    const starts = all.filter(({ f }) => f === "start");
    expect(starts.length).toBeGreaterThan(4);
    // Each request must be followed directly by its own result.
    for (const [index, { f }] of all.entries()) {
      if (index % 2 === 0) expect(all[index + 1]?.f).toBe(f);
    }
  });

  test("shares one schedule between kill and pause", async () => {
    const operations = await entries({ faults: ["kill", "pause"], timeLimitSeconds: 4000 });
    const requests = operations.filter((_, index) => index % 2 === 0).slice(0, -2);
    expect(Math.abs(requests.length - 1000)).toBeLessThan(100);
    for (const [start, stop] of [
      ["kill", "start"],
      ["pause", "resume"],
    ] as const) {
      const own = requests.filter(({ f }) => f === start || f === stop);
      expect(Math.abs(own.length - 500)).toBeLessThan(80);
      own.forEach(({ f }, index) => expect(f).toBe(index % 2 === 0 ? start : stop));
    }
  });

  test("always isolates the same node if isolatedNode is set", async () => {
    const operations = await entries({
      faults: ["partition"],
      partitionKinds: ["one"],
      isolatedNode: "n3",
      nodes: nodeNames(4),
    });
    const isolated = texts(operations).filter((text) => text.includes(":isolated"));
    expect(isolated.length).toBeGreaterThan(3);
    for (const text of isolated) expect(text).toContain('"n3" #{"n0" "n1" "n2"}');
  });
});
