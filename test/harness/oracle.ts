/**
 * The oracle is an idealised broadcast node that gives a lower bound on latency. It forwards each
 * new value to every peer immediately. It also resends its whole state as soon as a partition
 * starts or heals, although a real node could not know when the network changes. Any latency that
 * remains under partitions is therefore caused by the partitions themselves.
 */

import { type Host } from "../../src/node/host.ts";
import { Node } from "../../src/node/node.ts";
import { type Operation } from "../../src/harness/history/history.ts";
import { type NetworkObserver } from "../../src/harness/run/network.ts";
import { type TestOptions } from "../../src/harness/workloads/test-options.ts";
import { simulate, type SimulationResult } from "../../src/harness/simulate.ts";

/** Runs a test in virtual time, with an oracle as every node. */
export function simulateOracle(
  options: Partial<TestOptions>,
  network?: NetworkObserver,
): Promise<SimulationResult> {
  const nodes: OracleNode[] = [];
  const pending = new Set<string>();
  const makeNode = (host: Host): Node => {
    const node = new OracleNode(host);
    nodes.push(node);
    return node.node;
  };
  // The nemesis writes two history entries for each change to the network. The second entry means
  // that the change has taken effect.
  const operation = ({ process, f }: Operation): void => {
    if (process !== "nemesis") return;
    if (pending.delete(f)) for (const node of nodes) node.resendAll();
    else pending.add(f);
  };
  return simulate(options, makeNode, { observer: { operation, ...(network && { network }) } });
}

class OracleNode {
  readonly node: Node;
  readonly #values = new Set<unknown>();

  constructor(host: Host) {
    this.node = new Node(host);
    const { node } = this;
    node.on("topology", (message) => node.reply(message, { type: "topology_ok" }));
    node.on("read", (message) =>
      node.reply(message, { type: "read_ok", messages: [...this.#values] }),
    );
    node.on("broadcast", (message) => {
      this.#learn([message.body["message"]]);
      node.reply(message, { type: "broadcast_ok" });
    });
    node.on("gossip", ({ body }) => {
      if (Array.isArray(body["values"])) this.#learn(body["values"]);
    });
  }

  resendAll(): void {
    if (this.#values.size > 0) this.#sendToPeers([...this.#values]);
  }

  #learn(values: readonly unknown[]): void {
    const unseen = values.filter((value) => !this.#values.has(value));
    for (const value of unseen) this.#values.add(value);
    if (unseen.length > 0) this.#sendToPeers(unseen);
  }

  #sendToPeers(values: readonly unknown[]): void {
    const { node } = this;
    if (!node.isUp) return;
    node.send(
      node.nodeIds.filter((name) => name !== node.id),
      { type: "gossip", values },
    );
  }
}
