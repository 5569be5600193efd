/**
 * Measures how the size and CPU time of gossip depend on the number of earlier restarts. Run with
 * `bun test/bench/broadcast/restarts.ts` (under a minute). Five nodes run in this process, on a manual
 * clock and a network without latency. Before each restart, the node accepted one value.
 */

import { type Gossip } from "../../../src/broadcast/gossip/gossip.ts";
import { BroadcastServer } from "../../../src/broadcast/server.ts";
import { direct } from "../../../src/broadcast/strategies/direct.ts";
import { tree } from "../../../src/broadcast/strategies/tree.ts";
import { type StrategyContext } from "../../../src/broadcast/strategy.ts";
import { Node } from "../../../src/node/node.ts";
import { MemoryHost } from "../../../src/testing/memory-host.ts";
import { init, line, topology } from "../../support/messages.ts";
import { median } from "../median.ts";
import { rowPrinter } from "../table.ts";

const RESTARTS = [0, 100, 1000];
const NODE_IDS = ["n0", "n1", "n2", "n3", "n4"];
const ROUNDS = 7;

/** Per round. They arrive 1 ms apart, so that the periodic syncs of `direct` add little. */
const BROADCASTS = 5000;
const SYNCS = 50;

/** Long enough for every node to receive the old logs. */
const SETTLING_MS = 20_000;

type GossipStrategy = (context: StrategyContext) => Gossip;

interface Member {
  readonly host: MemoryHost;
  readonly node: Node;
  readonly gossip: Gossip;
}

interface Cost {
  /** The median size of the pushes that an action caused. */
  readonly bytes: number;
  /** The CPU time per action, over all nodes. */
  readonly micros: number;
}

class Cluster {
  readonly #members = new Map<string, Member>();
  #pushSizes: number[] = [];
  #nextValue = 0;

  constructor(strategy: GossipStrategy, restarts: number) {
    // The incarnations share a host, and with it a disk and a sequence of random numbers.
    const restarting = new MemoryHost();
    restarting.disk = [];
    for (let count = 0; count < restarts; count++) {
      this.#sendValue(startMember("n0", restarting, strategy).node);
      restarting.lines.length = 0;
    }
    for (const id of NODE_IDS) {
      this.#members.set(id, startMember(id, id === "n0" ? restarting : new MemoryHost(), strategy));
    }
    for (const { node } of this.#members.values()) node.receive(topology([], node.id));
    for (const id of NODE_IDS.slice(1)) this.sync(id);
    for (let ms = 0; ms < SETTLING_MS; ms += 100) this.#advance(100);
  }

  /** Broadcasts a value at each node in turn. */
  broadcast(): void {
    this.#sendValue(this.#member(`n${this.#nextValue % NODE_IDS.length}`).node);
    this.#advance(1);
  }

  /** Makes a node sync with n0. */
  sync(id: string): void {
    const { gossip } = this.#member(id);
    gossip.requestSync(gossip.peer("n0"));
    this.#deliverAll();
  }

  measure(count: number, action: () => void): Cost {
    this.#pushSizes = [];
    const before = process.cpuUsage();
    for (let done = 0; done < count; done++) action();
    const { user, system } = process.cpuUsage(before);
    return { bytes: median(this.#pushSizes), micros: (user + system) / count };
  }

  #sendValue(node: Node): void {
    node.receive(line("c1", { type: "broadcast", message: this.#nextValue++ }, node.id));
  }

  #advance(durationMs: number): void {
    for (const { host, node } of this.#members.values()) {
      host.nowMs += durationMs;
      if (host.wakeMs <= host.nowMs) node.wake();
    }
    this.#deliverAll();
  }

  #deliverAll(): void {
    for (const { host } of this.#members.values()) {
      for (const text of host.lines.splice(0)) {
        const [, dest] = /"dest":"(n\d)"/u.exec(text) ?? [];
        if (dest === undefined) continue;
        this.#pushSizes.push(text.length);
        this.#member(dest).node.receive(text);
        this.#deliverAll();
      }
    }
  }

  #member(id: string): Member {
    const member = this.#members.get(id);
    if (member === undefined) throw new Error(`No node is called ${id}`);
    return member;
  }
}

function startMember(id: string, host: MemoryHost, strategy: GossipStrategy): Member {
  const node = new Node(host);
  const started: Gossip[] = [];
  new BroadcastServer(node, (context) => started.push(strategy(context)));
  node.receive(init(NODE_IDS, id));
  const [gossip] = started;
  if (gossip === undefined) throw new Error("The strategy did not start");
  return { host, node, gossip };
}

/** The median size, and the lowest CPU time, because noise can only add to it. */
function summarize(costs: readonly Cost[]): number[] {
  const micros = Math.min(...costs.map((cost) => cost.micros));
  return [Math.round(median(costs.map((cost) => cost.bytes))), Math.round(micros)];
}

const printRow = rowPrinter(10, 18);

printRow("strategy", "restarts", "delta, bytes", "broadcast, µs", "sync push, bytes", "sync, µs");
for (const strategy of [tree, direct]) {
  const rows = RESTARTS.map((restarts) => {
    const broadcasts: Cost[] = [];
    const syncs: Cost[] = [];
    return { restarts, cluster: new Cluster(strategy, restarts), broadcasts, syncs };
  });
  for (let round = 0; round < ROUNDS; round++) {
    for (const { cluster, broadcasts, syncs } of rows) {
      broadcasts.push(cluster.measure(BROADCASTS, () => cluster.broadcast()));
      syncs.push(cluster.measure(SYNCS, () => cluster.sync("n1")));
    }
  }
  for (const { restarts, broadcasts, syncs } of rows) {
    printRow(strategy.name, restarts, ...summarize(broadcasts), ...summarize(syncs));
  }
}
