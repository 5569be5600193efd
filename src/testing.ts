/**
 * The `eddy/testing` entry point: tools for testing your own node.
 *
 * `MemoryHost` lets a unit test send input to a node, advance the clock and inspect the output:
 *
 *     const host = new MemoryHost();
 *     const node = makeNode(host);
 *     node.receive(init);
 *     host.pass(1000, node);
 *     expect(host.take()).toEqual([initOk]);
 *
 * `simulate` runs a complete Maelstrom test in virtual time, with clients, network faults and a
 * checker. It is deterministic: the same options and seed produce the same run.
 *
 *     const { problems, p99 } = await simulate(
 *       { nodes: nodeNames(25), latencyMs: 100, rate: 100, faults: ["partition"], seed: 7 },
 *       (host) => makeNode(host),
 *     );
 *     expect(problems).toEqual([]);
 *
 * `defineWorkload` describes a workload of your own, for `eddy test -w FILE`.
 *
 * `MemoryHost` and `simulate` both require Bun. See src/docs/library.md for complete examples.
 */

export { type NodeFactory } from "./harness/clusters/in-process/cluster.ts";
export { simulate, type SimulationResult } from "./harness/simulate.ts";
export { DEFAULT_OPTIONS, nodeNames, type TestOptions } from "./harness/workloads/test-options.ts";
export { MemoryHost } from "./testing/memory-host.ts";
export {
  type ClientOperation,
  defineWorkload,
  type WorkloadDefinition,
} from "./testing/workload.ts";

// Aliases, kept for compatibility with earlier releases.
export { type NodeFactory as MakeGuest } from "./harness/clusters/in-process/cluster.ts";
export { type SimulationResult as Figures } from "./harness/simulate.ts";

// eddy's sources use these methods, but TypeScript 5.9 has no types for them. A project that
// imports this module also type-checks eddy's sources, and would get errors without these
// declarations.
declare global {
  interface Map<K, V> {
    getOrInsert(key: K, value: V): V;
    getOrInsertComputed(key: K, make: (key: K) => V): V;
  }
}
