import fc from "../../support/properties.ts";
import { describe, expect, test } from "bun:test";
import {
  type FaultEffect,
  sampleLatencyMs,
  LATENCY_DISTRIBUTIONS,
  type LatencyDistribution,
} from "../../../src/harness/run/network.ts";
import { Random } from "../../../src/harness/run/random.ts";
import { testNetwork } from "./test-network.ts";

function cuts(receiver: string, ...sources: string[]): FaultEffect {
  return { cuts: new Map([[receiver, new Set(sources)]]) };
}

describe("latency", () => {
  test("applies between servers, but not to or from clients", () => {
    const network = testNetwork();
    network.sendAt(0, "n1", "n2", "a");
    network.sendAt(0, "c1", "n3", "b");
    network.sendAt(0, "n3", "c1", "c");
    expect(network.run()).toEqual(["0 recv c1>n3 b", "0 recv n3>c1 c", "100 recv n1>n2 a"]);
  });

  test("is truncated to whole milliseconds", () => {
    const network = testNetwork();
    network.sendAt(0.75, "n1", "n2", "a");
    // This message is dequeued at 100.75 ms and is due 99.15 ms later, so the wait is 99 ms.
    network.sendAt(99.9, "n1", "n2", "b");
    expect(network.run()).toEqual(["100.75 recv n1>n2 a", "199.75 recv n1>n2 b"]);
  });

  test("reorders messages that have different latencies", () => {
    const network = testNetwork({ latencyDistribution: "exponential" });
    const order: number[] = [];
    network.add("n4", ({ id }) => order.push(id));
    for (let message = 0; message < 20; message++) network.sendAt(0, "n1", "n4", "a");
    network.run();
    expect(order).not.toEqual(order.toSorted((a, b) => a - b));
    expect(order.toSorted((a, b) => a - b)).toEqual([...Array(20).keys()]);
  });

  test("preserves the order of messages that are due at the same time", () => {
    const network = testNetwork();
    for (const type of ["a", "b", "c"]) network.sendAt(0, "n1", "n2", type);
    expect(network.run()).toEqual(["100 recv n1>n2 a", "100 recv n1>n2 b", "100 recv n1>n2 c"]);
  });
});

// Each endpoint has one inbox. As in Maelstrom, the inbox dequeues the message that is due first,
// waits until that message is due, and delivers it. Only then does it dequeue the next message.
describe("an inbox", () => {
  test("holds back a client's message while waiting for a server's message to become due", () => {
    const network = testNetwork();
    network.sendAt(0, "n1", "n2", "slow");
    network.sendAt(10, "c1", "n2", "fast");
    expect(network.run()).toEqual(["100 recv n1>n2 slow", "100 recv c1>n2 fast"]);
  });

  test("dequeues waiting messages in the order in which they are due", () => {
    const network = testNetwork();
    network.sendAt(0, "n1", "n2", "first");
    network.sendAt(10, "n1", "n2", "third");
    network.sendAt(20, "c1", "n2", "second");
    expect(network.run()).toEqual([
      "100 recv n1>n2 first",
      "100 recv c1>n2 second",
      "110 recv n1>n2 third",
    ]);
  });

  test("applies a partition when it dequeues a message, not when the message is due", () => {
    const network = testNetwork();
    network.at(0, () => network.injectFault("partition", cuts("n2", "n1")));
    network.sendAt(10, "n1", "n2", "dropped");
    network.at(50, () => network.heal("partition"));
    expect(network.run()).toEqual(["10 drop n1>n2 dropped"]);
  });

  test("delivers a dequeued message even if a partition starts before the message is due", () => {
    const network = testNetwork();
    network.sendAt(0, "n1", "n2", "delivered");
    network.at(50, () => network.injectFault("partition", cuts("n2", "n1")));
    expect(network.run()).toEqual(["100 recv n1>n2 delivered"]);
  });

  test("delivers a message sent during a partition if the message is dequeued after the heal", () => {
    const network = testNetwork();
    network.sendAt(0, "n3", "n2", "head");
    network.at(0, () => network.injectFault("partition", cuts("n2", "n1")));
    network.sendAt(10, "n1", "n2", "spared");
    network.at(50, () => network.heal("partition"));
    expect(network.run()).toEqual(["100 recv n3>n2 head", "110 recv n1>n2 spared"]);
  });
});

describe("faults", () => {
  test("can cut a link in one direction only", () => {
    const network = testNetwork();
    network.at(0, () => network.injectFault("one-way", cuts("n2", "n1")));
    network.sendAt(1, "n1", "n2", "a");
    network.sendAt(1, "n2", "n1", "b");
    expect(network.run()).toEqual(["1 drop n1>n2 a", "101 recv n2>n1 b"]);
  });

  test("can overlap, and heal independently", () => {
    const network = testNetwork();
    network.injectFault("partition", cuts("n1", "n2", "n3"));
    network.injectFault("one-way", cuts("n1", "n2"));
    network.heal("partition");
    for (const name of ["n2", "n3"]) network.sendAt(0, name, "n1", "a");
    expect(network.run()).toEqual(["0 drop n2>n1 a", "100 recv n3>n1 a"]);
  });

  test("of the loss and duplicate kinds affect only messages between servers", () => {
    const network = testNetwork();
    network.at(0, () => network.injectFault("loss", { lossProbability: 1 }));
    network.sendAt(1, "n1", "n2", "lost");
    network.sendAt(1, "c1", "n2", "kept");
    network.at(2, () => network.heal("loss"));
    network.at(2, () => network.injectFault("duplicate", { duplicateProbability: 1 }));
    network.sendAt(3, "n1", "n2", "duplicated");
    network.sendAt(3, "n2", "c1", "single");
    expect(network.run()).toEqual([
      "1 drop n1>n2 lost",
      "1 recv c1>n2 kept",
      "3 recv n2>c1 single",
      "103 recv n1>n2 duplicated",
      "103 recv n1>n2 duplicated",
    ]);
  });

  test("drop messages at about the given loss probability", () => {
    const network = testNetwork();
    network.injectFault("loss", { lossProbability: 0.2 });
    for (let message = 0; message < 2000; message++) network.sendAt(0, "n1", "n2", "a");
    const lost = network.run().filter((event) => event.includes("drop")).length;
    expect(Math.abs(lost - 400)).toBeLessThan(60);
  });

  test("drop messages to a dead node, including messages from clients", () => {
    const network = testNetwork();
    network.at(50, () => network.kill("n2"));
    network.sendAt(60, "c1", "n2", "a");
    network.sendAt(60, "n1", "n2", "b");
    network.at(150, () => network.add("n2", () => {}));
    network.sendAt(160, "c1", "n2", "c");
    expect(network.run()).toEqual(["60 drop c1>n2 a", "60 drop n1>n2 b", "160 recv c1>n2 c"]);
  });

  test("drop messages in flight to a killed node, even if the node restarts before they are due", () => {
    const network = testNetwork();
    network.sendAt(0, "n1", "n2", "dequeued");
    network.sendAt(10, "n1", "n2", "queued");
    network.at(50, () => network.kill("n2"));
    network.at(60, () => network.add("n2", () => {}));
    network.sendAt(70, "n1", "n2", "after restart");
    expect(network.run()).toEqual([
      "50 drop n1>n2 queued",
      "100 drop n1>n2 dequeued",
      "170 recv n1>n2 after restart",
    ]);
  });
});

test("loss and latency are uncorrelated", () => {
  const network = testNetwork({ latencyDistribution: "uniform" });
  network.injectFault("loss", { lossProbability: 0.5 });
  const names = Array.from({ length: 40 }, (_, index) => `n${index + 10}`);
  for (const name of names) {
    network.add(name, () => {});
    network.sendAt(0, "n1", name, "a");
  }
  const latencies = network
    .run()
    .filter((event) => event.includes("recv"))
    .map((event) => Number.parseInt(event, 10));
  expect(Math.min(...latencies)).toBeLessThan(60);
  expect(Math.max(...latencies)).toBeGreaterThan(140);
});

describe("removing an endpoint", () => {
  test("drops the messages in flight to the endpoint, and makes further sends to it throw", () => {
    const network = testNetwork();
    network.sendAt(0, "n1", "n2", "a");
    network.at(50, () => network.remove("n2"));
    expect(network.run()).toEqual(["100 drop n1>n2 a"]);
    expect(network.has("n2")).toBeFalse();
    expect(() => network.send("n1", "n2", "{}", {})).toThrow("Cannot send to n2");
  });
});

test("the network counts the server messages that faults drop or duplicate", () => {
  const network = testNetwork();
  network.at(0, () => network.injectFault("partition", cuts("n2", "n1")));
  network.sendAt(1, "n1", "n2", "cut off");
  network.at(2, () => network.heal("partition"));
  network.at(3, () => network.injectFault("loss", { lossProbability: 1 }));
  network.sendAt(4, "n1", "n2", "lost");
  network.at(5, () => network.heal("loss"));
  network.at(5, () => network.injectFault("duplicate", { duplicateProbability: 1 }));
  network.sendAt(6, "n2", "n1", "duplicated");
  network.sendAt(7, "c1", "n3", "before the kill");
  network.at(8, () => network.kill("n3"));
  network.sendAt(9, "c1", "n3", "after the kill");
  network.sendAt(9, "n1", "n3", "after the kill, duplicated");
  network.run();
  expect(network.faultCounts).toEqual({ dropped: 4, doubled: 2 });
});

test("the network counts client and server messages separately, and counts a dropped or duplicated message as one send", () => {
  const network = testNetwork();
  network.at(0, () => network.injectFault("partition", cuts("n2", "n1")));
  network.sendAt(1, "n1", "n2", "dropped");
  network.sendAt(1, "c1", "n2", "request");
  network.sendAt(1, "n2", "c1", "reply");
  network.at(2, () => network.injectFault("duplicate", { duplicateProbability: 1 }));
  network.sendAt(3, "n1", "n3", "duplicated");
  network.run();
  expect(network.counts).toEqual({
    all: { sent: 4, received: 4, messages: 4 },
    clients: { sent: 2, received: 2, messages: 2 },
    servers: { sent: 2, received: 2, messages: 2 },
  });
});

/**
 * Returns the deliveries and drops on a faulty link from n1 to n2. `others` is the number of
 * messages that are also sent from n2 to n1.
 */
function deliveries(others: number): readonly string[] {
  const network = testNetwork({ latencyDistribution: "exponential" });
  network.injectFault("loss", { lossProbability: 0.3 });
  network.injectFault("duplicate", { duplicateProbability: 0.3 });
  for (let message = 0; message < others; message++) network.sendAt(0, "n2", "n1", "other");
  for (let message = 0; message < 50; message++) network.sendAt(1000 * message, "n1", "n2", "a");
  return network.run().filter((event) => event.includes("n1>n2"));
}

test("latency and loss on one link are independent of traffic on other links", () => {
  expect(deliveries(7)).toEqual(deliveries(0));
});

const distributions = fc.constantFrom(...LATENCY_DISTRIBUTIONS);

function samples(distribution: LatencyDistribution, meanMs: number): number[] {
  const random = new Random(1, "latency");
  return Array.from({ length: 2000 }, () => sampleLatencyMs(distribution, meanMs, random));
}

describe("sampleLatencyMs", () => {
  test("returns a non-negative integer", () => {
    fc.assert(
      fc.property(distributions, fc.nat(1000), fc.nat(), (distribution, meanMs, seed) => {
        const latencyMs = sampleLatencyMs(distribution, meanMs, new Random(seed, "latency"));
        expect(latencyMs).toBeGreaterThanOrEqual(0);
        expect(Number.isInteger(latencyMs)).toBeTrue();
      }),
    );
  });

  test("always returns the mean for the constant distribution", () => {
    expect(new Set(samples("constant", 100))).toEqual(new Set([100]));
  });

  test("returns every integer from 0 to 2·mean − 1 for the uniform distribution", () => {
    expect(new Set(samples("uniform", 10))).toEqual(new Set(Array.from({ length: 20 }).keys()));
  });

  test("averages 0.5 ms below the mean for the exponential distribution, because samples are rounded down", () => {
    const sum = samples("exponential", 100).reduce((total, latencyMs) => total + latencyMs, 0);
    expect(Math.abs(sum / 2000 - 99.5)).toBeLessThan(5);
  });

  test("returns 0 for a mean of 0 with every distribution", () => {
    for (const distribution of LATENCY_DISTRIBUTIONS) {
      expect(new Set(samples(distribution, 0))).toEqual(new Set([0]));
    }
  });
});

describe("a node on hold", () => {
  test("gets messages from clients at once, and those from servers in order on release", () => {
    const network = testNetwork({ latencyMs: 0 });
    network.hold("n4");
    network.sendAt(0, "n1", "n4", "a");
    network.at(1, () => network.add("n4", () => {}));
    network.sendAt(1, "c1", "n4", "init");
    network.sendAt(2, "n2", "n4", "b");
    network.sendAt(2, "n2", "n3", "other");
    network.sendAt(3, "n1", "n4", "c");
    network.at(5, () => network.release("n4"));
    network.sendAt(6, "n1", "n4", "d");
    network.at(7, () => network.release("n4"));
    expect(network.run()).toEqual([
      "1 recv c1>n4 init",
      "2 recv n2>n3 other",
      "5 recv n1>n4 a",
      "5 recv n2>n4 b",
      "5 recv n1>n4 c",
      "6 recv n1>n4 d",
    ]);
  });

  test("counts a message's latency from when it was sent", () => {
    const network = testNetwork();
    network.hold("n4");
    network.sendAt(0, "n1", "n4", "a");
    network.sendAt(80, "n1", "n4", "b");
    network.at(150, () => network.release("n4"));
    expect(network.run()).toEqual(["150 recv n1>n4 a", "180 recv n1>n4 b"]);
  });
});
