/**
 * Runs five nodes for up to an hour of virtual time, at 100 operations per second and with every
 * fault enabled. Replies to reads omit the broadcast values, because sending every value in every
 * reply would dominate the measurement.
 */

import { heapStats } from "bun:jsc";
import { completeOptions } from "../../../../src/harness/workloads/test-options.ts";
import { runVirtual } from "../../../support/runs.ts";
import { BroadcastServer } from "../../../../src/broadcast/server.ts";
import { tree } from "../../../../src/broadcast/strategies/tree.ts";
import { type NodeProgram, type Host, type AppendRecord } from "../../../../src/node/host.ts";
import { isClient } from "../../../../src/node/message.ts";
import { Node } from "../../../../src/node/node.ts";

/**
 * The length of each run. Comparing the runs shows that memory use depends only on the number of
 * values.
 */
const MINUTES = [10, 30, 60];
/** Messages between nodes are counted in windows of this length. */
const WINDOW_MS = 10 * 60_000;
const NOTHING = new Uint8Array();

interface Incarnation {
  readonly detach: () => void;
  readonly node: Node;
  readonly server: BroadcastServer;
}

export async function measureHour(): Promise<void> {
  for (const minutes of MINUTES) await measure(minutes);
}

async function measure(minutes: number): Promise<void> {
  /** The latest incarnation of each node. */
  const incarnations = new Map<string, Incarnation>();
  const windows: { messages: number; bytes: number }[] = [];
  const makeProgram = (host: Host): NodeProgram => {
    const { wrapper, detach } = detachableHost(host);
    const node = new Node(wrapper);
    const server = new BroadcastServer(node, (context) => tree(context));
    node.onInit(() => incarnations.set(node.id, { detach, node, server }));
    return node;
  };
  const options = completeOptions({
    rate: 100,
    latencyMs: 10,
    concurrency: 20,
    timeLimitSeconds: minutes * 60,
    recoverySeconds: 60,
    faults: ["partition", "kill", "pause", "loss", "duplicate", "one-way"],
    seed: 1,
  });
  const { history } = await runVirtual(options, makeProgram, {
    hasDisks: true,
    observer: {
      network: (event, { src, dest, body }, timeMs) => {
        if (event !== "send" || isClient(src) || isClient(dest)) return;
        const index = Math.floor(timeMs / WINDOW_MS);
        const window = (windows[index] ??= { messages: 0, bytes: 0 });
        window.messages++;
        window.bytes += body.length;
      },
    },
  });
  const operations = history.filter(
    ({ type, process }) => type === "invoke" && process !== "nemesis",
  );
  const sizes = new Set([...incarnations.values()].map(({ server }) => server.values.size));
  const [size = 0] = sizes;
  for (const { detach } of incarnations.values()) detach();
  const withNodes = await heapBytes();
  incarnations.clear();
  const bytes = (withNodes - (await heapBytes())) / options.nodes.length;
  console.log(
    `${minutes} virtual minutes: ${operations.length} operations, ${[...sizes].join(" or ")} values at each ` +
      `node, ${(bytes / 2 ** 20).toFixed(1)} MiB per node, ${(bytes / size).toFixed(0)} bytes per value`,
  );
  for (const [index, { messages, bytes }] of windows.slice(0, minutes / 10).entries()) {
    const perMessage = (bytes / messages).toFixed(0);
    console.log(
      `  minutes ${10 * index} to ${10 * index + 10}: ${messages} messages, ${perMessage} bytes each`,
    );
  }
}

/**
 * Wraps a host so that replies to reads omit their values. After `detach`, the node no longer
 * references the harness, so the node's heap usage can be measured apart from the harness's.
 */
function detachableHost(host: Host): { readonly wrapper: Host; readonly detach: () => void } {
  let inner: Host | undefined = host;
  let persist: AppendRecord | undefined;
  const wrapper: Host = Object.create(host);
  wrapper.writeAround = (head, _bytes, tail) => inner?.writeAround(head, NOTHING, tail);
  wrapper.openDisk = (...args) => {
    persist = inner?.openDisk?.(...args);
    return (record) => persist?.(record);
  };
  const detach = (): void => {
    inner = undefined;
    persist = undefined;
    Object.setPrototypeOf(wrapper, null);
  };
  return { wrapper, detach };
}

async function heapBytes(): Promise<number> {
  for (let count = 0; count < 3; count++) {
    await Bun.sleep(10);
    Bun.gc(true);
  }
  return heapStats().heapSize;
}
