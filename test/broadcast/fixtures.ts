/** Helpers for testing eddy's node on a `MemoryHost`. */

import { makeNode } from "../../src/broadcast/make-node.ts";
import { type StrategyName } from "../../src/broadcast/strategies/index.ts";
import { type Node } from "../../src/node/node.ts";
import { MemoryHost } from "../../src/testing/memory-host.ts";
import { isRecord } from "../support/json.ts";
import { init, line, topology } from "../support/messages.ts";

export interface TestNode {
  readonly host: MemoryHost;
  readonly node: Node;
}

export interface Envelope {
  readonly src: string;
  readonly dest: string;
  readonly body: Readonly<Record<string, unknown>>;
}

/** Starts n1 in a cluster of five, gives it neighbours, and discards its output so far. */
export function startNode(strategy: StrategyName, neighbours: readonly string[] = []): TestNode {
  const host = new MemoryHost();
  const node = makeNode(host, { strategy });
  node.receive(init());
  node.receive(topology(neighbours));
  host.take();
  return { host, node };
}

export function parseEnvelope(text: string): Envelope {
  const message: unknown = JSON.parse(text);
  if (!isRecord(message) || !isRecord(message["body"])) throw new Error(`Not a message: ${text}`);
  return { src: String(message["src"]), dest: String(message["dest"]), body: message["body"] };
}

/** Removes and returns the messages that a node has written. */
export function takeMessages(host: MemoryHost): Envelope[] {
  return host.lines.splice(0).map(parseEnvelope);
}

/** Reads a node's values as a client would. Discards the node's other pending output. */
export function readValues({ host, node }: TestNode): unknown[] {
  node.receive(line("c9", { type: "read", msg_id: 1 }, node.id));
  const values = takeMessages(host).at(-1)?.body["messages"];
  if (!Array.isArray(values)) throw new Error(`${node.id} did not reply to a read`);
  return values;
}

/**
 * Creates a `MemoryHost` whose random numbers depend on `seed`. A node without a disk chooses
 * a random incarnation number each time it starts, so different seeds give different incarnations.
 */
export function seededHost(seed: number): MemoryHost {
  const host = new MemoryHost();
  for (let i = 0; i < seed; i++) host.random();
  return host;
}
