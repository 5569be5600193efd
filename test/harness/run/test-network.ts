/** A network that runs in virtual time and records deliveries and drops. */

import {
  Network,
  type NetworkOptions,
  type PacketContent,
} from "../../../src/harness/run/network.ts";
import { VirtualClock } from "../../../src/harness/run/time.ts";

interface TestNetwork extends Network {
  at(timeMs: number, action: () => void): void;
  /** Sends a message at `timeMs`. The network never parses bodies, so `body` can be any label. */
  sendAt(timeMs: number, src: string, dest: string, body: string, content?: PacketContent): void;
  /** Runs all timers, and returns the events in order, formatted as `100 recv n1>n2 BODY`. */
  run(): readonly string[];
}

/** Creates a network with the endpoints n1, n2, n3 and c1. The latency defaults to 100 ms. */
export function testNetwork(options: Partial<NetworkOptions> = {}): TestNetwork {
  const clock = new VirtualClock();
  const events: string[] = [];
  const merged = { seed: 1, latencyMs: 100, latencyDistribution: "constant", ...options } as const;
  const network = new Network(clock, merged, (type, { src, dest, body }, timeMs) => {
    if (type !== "send") events.push(`${timeMs} ${type} ${src}>${dest} ${body}`);
  });
  for (const name of ["n1", "n2", "n3", "c1"]) network.add(name, () => {});

  return Object.assign(network, {
    at(timeMs: number, action: () => void) {
      clock.at(timeMs, action);
    },
    sendAt(timeMs: number, src: string, dest: string, body: string, content: PacketContent = {}) {
      clock.at(timeMs, () => network.send(src, dest, body, content));
    },
    run() {
      while (clock.step());
      return events;
    },
  });
}
