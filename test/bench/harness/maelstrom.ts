/**
 * Compares the relay strategy's latencies under eddy's harness with its latencies under Maelstrom.
 * eddy's harness is measured in both virtual and real time. The reference numbers come from one run
 * of each setting on Maelstrom 0.2.5-SNAPSHOT.
 *
 * Maelstrom's message counts are omitted, because Maelstrom counts messages per operation and this
 * table counts them per broadcast. The count per broadcast depends only on the topology anyway.
 */

import { type TopologyName } from "../../../src/harness/run/options.ts";
import { nodeNames } from "../../../src/harness/workloads/test-options.ts";
import { type LatencyDistribution } from "../../../src/harness/run/network.ts";
import { simulate } from "../../../src/harness/simulate.ts";
import { makeNode } from "../../../src/broadcast/make-node.ts";
import { medianRun, realRun, type Result } from "../runs.ts";

interface Setting {
  readonly title: string;
  readonly nodeCount: number;
  readonly topology: TopologyName;
  readonly latencyMs: number;
  readonly latencyDistribution?: LatencyDistribution;
  readonly rate: number;
  /** The p50, p95, p99 and max latency measured with Maelstrom, in ms. */
  readonly reference: readonly [number, number, number, number];
}

const LARGE = { nodeCount: 25, latencyMs: 100, rate: 100 } as const;

const SETTINGS: readonly Setting[] = [
  { ...LARGE, title: "tree4", topology: "tree4", reference: [361, 484, 503, 523] },
  { ...LARGE, title: "grid", topology: "grid", reference: [455, 688, 778, 863] },
  {
    ...LARGE,
    title: "grid, exponential",
    topology: "grid",
    latencyDistribution: "exponential",
    reference: [224, 453, 536, 799],
  },
  { ...LARGE, title: "total", topology: "total", reference: [70, 93, 96, 98] },
  {
    ...LARGE,
    title: "line, latency 10",
    topology: "line",
    latencyMs: 10,
    reference: [107, 187, 218, 238],
  },
  {
    title: "5 nodes, grid, no latency",
    nodeCount: 5,
    topology: "grid",
    latencyMs: 0,
    rate: 10,
    reference: [0, 0, 0, 53],
  },
];

const SEEDS = [1, 2, 3, 4, 5];

async function compare(setting: Setting, includeRealTime: boolean): Promise<void> {
  const { title, nodeCount, reference, ...rest } = setting;
  const nodes = nodeCount === 5 ? ["n1", "n2", "n3", "n4", "n5"] : nodeNames(nodeCount);
  const options = { ...rest, nodes, concurrency: nodeCount, timeLimitSeconds: 20 };
  console.log(`${title.padEnd(28)} Maelstrom ${"".padStart(7)} ${reference.map(cell).join("")}`);
  const virtual: Result[] = [];
  for (const seed of SEEDS) {
    virtual.push(
      await simulate({ ...options, seed }, (host) => makeNode(host, { strategy: "relay" })),
    );
  }
  print("virtual", virtual);
  if (!includeRealTime) return;
  const processes: Result[] = [];
  for (const seed of SEEDS) {
    processes.push(await realRun({ ...options, seed }, ["--strategy", "relay"]));
  }
  print("real", processes);
}

function print(name: string, runs: readonly Result[]): void {
  const { perBroadcast, p50, p95, p99, max } = medianRun(runs);
  const cells = [p50, p95, p99, max].map(cell).join("");
  console.log(`${"".padEnd(28)} ${name.padEnd(9)} ${perBroadcast.toFixed(2).padStart(7)} ${cells}`);
}

function cell(value: number): string {
  return String(value).padStart(7);
}

const includeRealTime = !process.argv.includes("--virtual");
console.log(`relay, 20 s; median of ${SEEDS.length} seeds; latencies in ms\n`);
console.log(`${"".padEnd(38)} msgs/bcast    p50    p95    p99    max`);
for (const setting of SETTINGS) await compare(setting, includeRealTime);
