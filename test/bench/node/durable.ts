/**
 * Compares a node with and without `--data-dir`. Measures the CPU time for a burst of broadcasts,
 * and the `broadcast_ok` latency at low and high concurrency. Run with
 * `bun test/bench/node/durable.ts`. The node writes to the system's temporary directory, so the
 * results depend on the disk that holds that directory.
 */

import { mkdtempSync } from "node:fs";
import { broadcastLine, SETUP_LINES, writeInput } from "./input.ts";
import { measureUsage, TEMP_DIR, removeTempDir } from "./runners.ts";
import { executable } from "../../support/executable.ts";

const ROUNDS = 5;
const BURST = 1_000_000;

/**
 * The first load sends fewer requests in total, because it is much slower. With only one request in
 * flight, each request waits several milliseconds for its own fsync.
 */
const LOADS = [
  { inFlight: 1, total: 1000 },
  { inFlight: 1000, total: 100_000 },
];

/**
 * Added to a broadcast's value to form its `msg_id`, so that no broadcast has the same ID as a
 * setup message.
 */
const MSG_ID_OFFSET = 10;

const STRATEGIES = ["relay", "tree"];

function command(strategy: string, isDurable: boolean): string[] {
  const base = [executable(), "--strategy", strategy];
  if (!isDurable) return base;
  return [...base, "--data-dir", mkdtempSync(`${TEMP_DIR}/data-`), "--run-id", "1"];
}

/** Measures CPU microseconds per broadcast, taking the best of several rounds. */
async function measureBurst(strategy: string): Promise<string> {
  const input = writeInput("burst", BURST, { line: (index) => broadcastLine(index, index) });
  const best = [Infinity, Infinity];
  for (let round = 0; round < ROUNDS; round++) {
    for (const [index, isDurable] of [false, true].entries()) {
      const runner = { name: strategy, command: command(strategy, isDurable) };
      const { seconds } = await measureUsage(runner, input);
      best[index] = Math.min(best[index] ?? Infinity, (seconds * 1e6) / BURST);
    }
  }
  const [inMemory = NaN, durable = NaN] = best;
  const ratio = (durable / inMemory).toFixed(2);
  return `${inMemory.toFixed(2)} µs in memory, ${durable.toFixed(2)} µs on disk (${ratio}×)`;
}

/** Measures throughput and latency while keeping `inFlight` requests outstanding. */
async function measureLatency(
  strategy: string,
  isDurable: boolean,
  { inFlight, total }: (typeof LOADS)[number],
): Promise<string> {
  const child = Bun.spawn(command(strategy, isDurable), {
    stdin: "pipe",
    stdout: "pipe",
    stderr: "inherit",
  });
  const sentAt = new Float64Array(total);
  const latenciesMs: number[] = [];
  let sent = 0;
  const sendUpTo = (count: number): void => {
    let text = "";
    for (; sent < Math.min(count, total); sent++) {
      sentAt[sent] = performance.now();
      text += broadcastLine(sent, sent + MSG_ID_OFFSET);
    }
    if (text === "") return;
    child.stdin.write(text);
    child.stdin.flush();
  };
  child.stdin.write(SETUP_LINES);
  const startMs = performance.now();
  sendUpTo(inFlight);
  let rest = "";
  for await (const chunk of child.stdout.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    const now = performance.now();
    for (const line of lines) {
      const id = /broadcast_ok","in_reply_to":(\d+)/u.exec(line)?.[1];
      if (id !== undefined) latenciesMs.push(now - (sentAt[Number(id) - MSG_ID_OFFSET] ?? NaN));
    }
    if (latenciesMs.length === total) break;
    sendUpTo(latenciesMs.length + inFlight);
  }
  const seconds = (performance.now() - startMs) / 1e3;
  await child.stdin.end();
  await child.exited;
  latenciesMs.sort((a, b) => a - b);
  const at = (quantile: number): string =>
    (latenciesMs[Math.floor(quantile * (total - 1))] ?? NaN).toPrecision(3);
  return `${Math.round(total / seconds)}/s, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`;
}

try {
  for (const strategy of STRATEGIES) {
    console.log(`${strategy}, burst of ${BURST}: ${await measureBurst(strategy)}`);
    for (const load of LOADS) {
      for (const isDurable of [false, true]) {
        const where = isDurable ? "on disk" : "in memory";
        const result = await measureLatency(strategy, isDurable, load);
        console.log(`${strategy}, ${load.inFlight} in flight, ${where}: ${result}`);
      }
    }
  }
} finally {
  removeTempDir();
}
