/** Tests `withEnvironment`, which injects faults through a proxy between a program and its host. */

import { expect, test } from "bun:test";
import { type NodeProgram, type Host } from "../../src/node/host.ts";
import { MemoryHost } from "../../src/testing/memory-host.ts";
import { line } from "../support/messages.ts";
import { CALM, type Environment, withEnvironment } from "./environment.ts";

interface Recorder {
  readonly host: MemoryHost;
  /** The wrapped program, as the host sees it. */
  readonly program: NodeProgram;
  /** The host, as the program sees it. */
  readonly inner: Host;
  /** The messages and wake-ups that reached the program, each timed by the program's clock. */
  readonly seen: string[];
}

function startRecorder(environment: Partial<Environment>): Recorder {
  const host = new MemoryHost();
  const seen: string[] = [];
  const innerHosts: Host[] = [];
  const program = withEnvironment(
    (inner) => {
      innerHosts.push(inner);
      return {
        receive: (text) => seen.push(`${inner.now()}: ${JSON.parse(text).body.type}`),
        wake: () => seen.push(`${inner.now()}: wake`),
      };
    },
    { ...CALM, ...environment },
  )(host);
  const [inner] = innerHosts;
  if (inner === undefined) throw new Error("The program was not created");
  return { host, program, inner, seen };
}

test("delays messages from slow nodes, but not from other nodes or clients", () => {
  const { host, program, seen } = startRecorder({ slowMs: { n2: 50 } });
  program.receive(line("n2", { type: "late" }));
  program.receive(line("n3", { type: "soon" }));
  program.receive(line("c1", { type: "client" }));
  host.pass(100, program);
  expect(seen).toEqual(["0: soon", "0: client", "50: late"]);
});

test("drops messages to a node for as long as it is cut off", () => {
  const cuts = [{ fromMs: 0, untilMs: 100, names: ["n1"], isOneWay: true }];
  const { host, program, seen } = startRecorder({ cuts });
  program.receive(line("n2", { type: "lost" }));
  host.pass(100, program);
  program.receive(line("n2", { type: "delivered" }));
  expect(seen).toEqual(["100: delivered"]);
});

test("after a forward clock jump, a pending timer fires late by the program's clock", () => {
  const jumps = [{ name: "n1", atMs: 10, byMs: 1000 }];
  const { host, program, inner, seen } = startRecorder({ jumps });
  program.receive(line("c1", { type: "client" }));
  inner.wakeAt(50);
  host.pass(100, program);
  expect(seen).toEqual(["0: client", "1050: wake"]);
  inner.wakeAt(1150);
  host.pass(100, program);
  expect(seen.at(-1)).toBe("1150: wake");
});

test.each([
  ["turned into prefixed strings", CALM],
  ["replaced with other JSON values", { ...CALM, isCalm: false, hasPayloads: true }],
])("broadcast integers are %s on input, and restored on output", (_, environment) => {
  const host = new MemoryHost();
  const received: string[] = [];
  const innerHosts: Host[] = [];
  const program = withEnvironment((inner) => {
    innerHosts.push(inner);
    return {
      receive: (text) => received.push(JSON.stringify(JSON.parse(text).body.message)),
      wake() {},
    };
  }, environment)(host);
  const integers = Array.from({ length: 16 }, (__, value) => value);
  for (const value of integers) program.receive(line("c1", { type: "broadcast", message: value }));
  expect(new Set(received).size).toBe(16);
  expect(received).not.toContain("1");
  innerHosts[0]?.writeAround('{"messages":[', new TextEncoder().encode(received.join()), "]}");
  expect(host.take()).toEqual([{ messages: integers }]);
});
