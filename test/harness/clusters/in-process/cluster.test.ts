import { describe, expect, test } from "bun:test";
import { type NodeProgram, type Host, type LogLevel } from "../../../../src/node/host.ts";
import {
  makeInProcessCluster,
  type NodeFactory,
} from "../../../../src/harness/clusters/in-process/cluster.ts";
import { type Cluster } from "../../../../src/harness/run/cluster.ts";
import { VirtualClock } from "../../../../src/harness/run/time.ts";
import { type Delays, NO_DELAYS } from "../../../../src/harness/run/jitter.ts";
import { makeNode as makeCounter } from "../../../../src/examples/counter-seq-kv.ts";
import { completeOptions } from "../../../../src/harness/workloads/test-options.ts";
import { runVirtual } from "../../../support/runs.ts";

/** A cluster whose nodes record their input and then run `script`. */
class TestCluster {
  readonly clock: VirtualClock = new VirtualClock();
  readonly events: string[] = [];
  readonly hosts: Host[] = [];
  readonly cluster: Cluster;

  constructor(script: (host: Host, line: string) => void = () => {}, delays: Partial<Delays> = {}) {
    const makeProgram: NodeFactory = (host): NodeProgram => {
      this.hosts.push(host);
      return {
        receive: (line) => {
          this.record(`received ${line}`);
          script(host, line);
        },
        wake: () => this.record("woke"),
      };
    };
    const log = (name: string, level: LogLevel, text: string): void => {
      this.record(`${name} logged ${level} ${text}`);
    };
    const observer = {
      onLine: (name: string, line: string) => {
        this.record(`${name} wrote ${line}`);
        return true;
      },
      onExit: () => expect.unreachable(),
      onViolation: (name: string, message: string) => this.record(`${name} violation: ${message}`),
    };
    const options = {
      seed: 1,
      logLevel: "info",
      delays: { ...NO_DELAYS, ...delays },
      log,
    } as const;
    this.cluster = makeInProcessCluster(this.clock, observer, makeProgram, options);
    this.cluster.start("n1");
  }

  record(event: string): void {
    this.events.push(`${this.clock.now()} ${event}`);
  }

  run(): readonly string[] {
    while (this.clock.step());
    return this.events;
  }
}

describe("a simulated node", () => {
  test("receives and writes synchronously when there are no delays", () => {
    const sim = new TestCluster((host, line) => host.write(`reply to ${line}`));
    sim.cluster.write("n1", "a");
    expect(sim.events).toEqual(["0 received a", "0 n1 wrote reply to a"]);
  });

  test("copies the bytes that it writes, so later changes to the buffer have no effect", () => {
    const bytes = new TextEncoder().encode("é,2");
    const sim = new TestCluster((host) => {
      host.writeAround("[", bytes, "]");
      bytes.fill(0);
    });
    sim.cluster.write("n1", "a");
    expect(sim.events.at(-1)).toBe("0 n1 wrote [é,2]");
  });

  test("wakes only at the time given in its latest wakeAt call", () => {
    const sim = new TestCluster();
    const [host] = sim.hosts;
    host?.wakeAt(10);
    host?.wakeAt(30);
    expect(sim.run()).toEqual(["30 woke"]);
    host?.wakeAt(40);
    host?.wakeAt(Infinity);
    expect(sim.run()).toEqual(["30 woke"]);
  });

  test("filters log messages by level", () => {
    const sim = new TestCluster();
    sim.hosts[0]?.log("info", "hello");
    sim.hosts[0]?.log("debug", "details");
    expect(sim.events).toEqual(["0 n1 logged info hello"]);
  });

  test("accepts a log call that lacks a level, as a real process does", () => {
    const sim = new TestCluster();
    // @ts-expect-error: Bun runs this although it does not type-check.
    sim.hosts[0]?.log("hello");
    expect(sim.events).toEqual([expect.stringContaining("n1 logged hello")]);
  });

  test("queues input while paused, and on resuming handles that input before running timers", () => {
    const sim = new TestCluster();
    sim.hosts[0]?.wakeAt(10);
    sim.cluster.pause("n1");
    sim.cluster.write("n1", "a");
    sim.cluster.write("n1", "b");
    sim.clock.at(50, () => sim.cluster.resume("n1"));
    expect(sim.run()).toEqual(["50 received a", "50 received b", "50 woke"]);
  });

  test("has no input, output or timers after it is killed", () => {
    const sim = new TestCluster();
    sim.hosts[0]?.wakeAt(10);
    sim.cluster.kill("n1");
    sim.cluster.write("n1", "a");
    sim.hosts[0]?.write("too late");
    sim.hosts[0]?.wakeAt(20);
    expect(sim.run()).toEqual([]);
  });

  test("gets a new host and a new random stream on restart", () => {
    const sim = new TestCluster();
    const first = sim.hosts[0]?.random();
    sim.cluster.start("n1");
    expect(sim.hosts.length).toBe(2);
    expect(sim.hosts[1]?.random()).not.toBe(first);
  });

  test("waits for a simulated CPU core, then processes all pending input and runs its timers", () => {
    const sim = new TestCluster(() => {}, { schedulingMs: () => 5 });
    sim.hosts[0]?.wakeAt(14);
    for (const line of ["a", "b"]) sim.cluster.write("n1", line);
    sim.clock.at(7, () => sim.cluster.write("n1", "c"));
    sim.clock.at(13, () => sim.cluster.write("n1", "d"));
    expect(sim.run()).toEqual([
      "5 received a",
      "5 received b",
      "12 received c",
      "18 received d",
      "18 woke",
    ]);
  });

  test("keeps its core busy for lineMs per line that it processes", () => {
    const sim = new TestCluster(() => {}, { lineMs: 2 });
    for (const line of ["a", "b", "c"]) sim.cluster.write("n1", line);
    sim.clock.at(5, () => sim.cluster.write("n1", "d"));
    expect(sim.run()).toEqual(["0 received a", "2 received b", "2 received c", "6 received d"]);
  });

  test("loses its time slice if paused while waiting for its core, and is rescheduled on resume", () => {
    const sim = new TestCluster(() => {}, { schedulingMs: () => 5 });
    sim.cluster.write("n1", "a");
    sim.clock.at(3, () => sim.cluster.pause("n1"));
    sim.clock.at(20, () => sim.cluster.resume("n1"));
    expect(sim.run()).toEqual(["25 received a"]);
  });
});

describe("simulated nodes", () => {
  test("wait for each other only if they share a core", () => {
    const received: string[] = [];
    const sim = new TestCluster((_, line) => received.push(`${sim.clock.now()} ${line}`), {
      schedulingMs: () => 5,
      nodesPerCore: 2,
    });
    for (const name of ["n2", "n3"]) sim.cluster.start(name);
    for (const name of ["n1", "n2", "n3"]) sim.cluster.write(name, name);
    sim.run();
    expect(received).toEqual(["5 n1", "5 n3", "10 n2"]);
  });

  test("finish handling one message before the next, even if the next arrives instantly", () => {
    const sim = new TestCluster((host, line) => {
      if (line !== "a") return;
      sim.cluster.write("n1", "b");
      host.write("done with a");
    });
    sim.cluster.write("n1", "a");
    expect(sim.events).toEqual(["0 received a", "0 n1 wrote done with a", "0 received b"]);
  });
});

test("without any delay, a reply does not overtake the promise callback that sent its request", async () => {
  const options = {
    workload: "g-counter",
    nodes: ["n0"],
    hasJitter: false,
    timeLimitSeconds: 2,
  } as const;
  const { history } = await runVirtual(completeOptions(options), makeCounter);
  expect(new Set(history.map(({ type }) => type))).toEqual(new Set(["invoke", "ok"]));
});
