/**
 * Floods one node of a five-node cluster with broadcasts. This script passes the messages between
 * the node processes itself, without the test harness.
 */

import { quantile } from "../../../../src/harness/checkers/sets/set-full.ts";
import { FIVE_NODES, init, line } from "../../../support/messages.ts";
import { Process, residentMib } from "../../../support/process.ts";

/** Broadcasts per second. */
const RATE = Number(process.env["RATE"] ?? 50_000);
const SECONDS = 60;
const REPORT_SECONDS = 10;
const STEP_MS = 10;

/** Latency is measured for one in every SAMPLE_INTERVAL broadcasts. */
const SAMPLE_INTERVAL = 100;

/**
 * Routes messages between five node processes. Messages addressed to a client are passed to
 * `onReply`.
 */
class Cluster {
  /** The number of messages routed from one node to another. */
  messages = 0;
  readonly #nodes: ReadonlyMap<string, Process>;

  constructor(onReply: (text: string) => void) {
    const route = (text: string): void => {
      const node = this.#nodes.get(/"dest":"([^"]+)"/u.exec(text)?.[1] ?? "");
      if (node === undefined) return onReply(text);
      this.messages++;
      node.write(text);
    };
    this.#nodes = new Map(FIVE_NODES.map((name) => [name, new Process([], route)]));
  }

  write(name: string, ...lines: readonly string[]): void {
    this.#nodes.get(name)?.write(...lines);
  }

  get memory(): string {
    return [...this.#nodes.values()].map(({ pid }) => residentMib(pid)).join(", ");
  }

  async close(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.close()));
  }
}

export async function measureFlood(): Promise<void> {
  const sentAtMs: number[] = [];
  let latenciesMs: number[] = [];
  let acknowledged = 0;
  let resolveReply: ((text: string) => void) | undefined;
  const cluster = new Cluster((text) => {
    if (!text.includes('"broadcast_ok"')) return resolveReply?.(text);
    acknowledged++;
    const id = Number(/"in_reply_to":(\d+)/u.exec(text)?.[1]);
    if (id % SAMPLE_INTERVAL === 0)
      latenciesMs.push(performance.now() - (sentAtMs[id / SAMPLE_INTERVAL] ?? NaN));
  });
  const request = (name: string, text: string): Promise<string> =>
    new Promise((resolve) => {
      resolveReply = resolve;
      cluster.write(name, text);
    });
  for (const name of FIVE_NODES) await request(name, init(FIVE_NODES, name));
  for (const name of FIVE_NODES) {
    await request(name, line("c1", { type: "topology", topology: {}, msg_id: 1 }, name));
  }
  let value = 0;
  const startMs = performance.now();
  const seconds = (): string => ((performance.now() - startMs) / 1000).toFixed(1);
  let reportMs = REPORT_SECONDS * 1000;
  for (;;) {
    const elapsedMs = performance.now() - startMs;
    const due = Math.min(RATE * SECONDS, Math.floor((RATE * elapsedMs) / 1000));
    const lines: string[] = [];
    for (; value < due; value++) {
      if (value % SAMPLE_INTERVAL === 0) sentAtMs[value / SAMPLE_INTERVAL] = performance.now();
      lines.push(line("c1", { type: "broadcast", message: value, msg_id: value }));
    }
    if (lines.length > 0) cluster.write("n1", ...lines);
    if (elapsedMs >= reportMs) {
      reportMs += REPORT_SECONDS * 1000;
      latenciesMs.sort((a, b) => a - b);
      console.log(
        `${seconds()} s: ${value} sent, ${acknowledged} acknowledged, broadcast_ok ` +
          `p50 ${quantile(latenciesMs, 0.5).toFixed(0)} ms, p99 ${quantile(latenciesMs, 0.99).toFixed(0)} ms, ` +
          `${cluster.messages} server messages so far, RSS ${cluster.memory} MiB`,
      );
      latenciesMs = [];
    }
    if (acknowledged === RATE * SECONDS) break;
    await Bun.sleep(STEP_MS);
  }
  console.log(`all acknowledged after ${seconds()} s`);
  for (const name of FIVE_NODES) {
    const read = line("c1", { type: "read", msg_id: 2 }, name);
    // Wait until the node has every value. A reply with n values has n + 3 commas, so the values
    // can be counted without parsing the reply.
    while (((await request(name, read)).match(/,/gu)?.length ?? 0) - 3 < value)
      await Bun.sleep(100);
  }
  console.log(`all five nodes have ${value} values after ${seconds()} s`);
  await cluster.close();
}
