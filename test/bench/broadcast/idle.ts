/**
 * Measures the cost of an idle 25-node cluster. Run with `bun test/bench/broadcast/idle.ts` (about two
 * minutes). Both measurements start one minute after the last broadcast. Server messages are
 * counted over ten minutes of virtual time. CPU time (user and system, all threads) is measured
 * over one real minute for 25 dist/eddy processes. The script reads CPU time from /proc/PID/stat,
 * so it works only on Linux.
 */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { completeOptions, nodeNames } from "../../../src/harness/workloads/test-options.ts";
import { type RunObserver } from "../../../src/harness/run/observer.ts";
import { processBackend } from "../../../src/harness/clusters/process/backend.ts";
import { simulate } from "../../../src/harness/simulate.ts";
import { makeNode } from "../../../src/broadcast/make-node.ts";
import { isClient } from "../../../src/node/message.ts";
import { executable } from "../../support/executable.ts";
import { fixedLaunch } from "../../support/launch.ts";
import { cpuSeconds } from "../../support/process.ts";
import { rowPrinter } from "../table.ts";

const NODES = 25;

/** The wait after the last broadcast, which lets outstanding acknowledgements and syncs finish. */
const SETTLING_SECONDS = 60;

const LOAD = { rate: 100, timeLimitSeconds: 5, seed: 1 };
const VIRTUAL_SECONDS = 600;
const REAL_SECONDS = 60;

/**
 * The cluster is idle during a test's recovery period, which lies between the last broadcast and
 * the final reads. This margin keeps the final reads out of the measured minute.
 */
const SPARE_SECONDS = 5;

/** Counts the server messages that each node sends while idle, in virtual time. */
async function countMessages(): Promise<readonly number[]> {
  let fromMs = Infinity;
  const nodes = nodeNames(NODES);
  const counts = new Map(nodes.map((name) => [name, 0]));
  const observer: RunObserver = {
    phase(phase, timeMs) {
      if (phase === "recover") fromMs = timeMs + SETTLING_SECONDS * 1000;
    },
    network(event, { src, dest }, timeMs) {
      if (event !== "send" || timeMs < fromMs || isClient(dest)) return;
      const count = counts.get(src);
      if (count !== undefined) counts.set(src, count + 1);
    },
  };
  const recoverySeconds = SETTLING_SECONDS + VIRTUAL_SECONDS;
  const options = { ...LOAD, nodes, latencyMs: 100, recoverySeconds };
  await simulate(options, (host) => makeNode(host, { strategy: "tree" }), { observer });
  return [...counts.values()];
}

/** Measures each node's CPU seconds over one idle minute. */
async function measureProcesses(): Promise<readonly number[]> {
  const directory = mkdtempSync(join(tmpdir(), "eddy-idle-"));
  const measured = Promise.withResolvers<readonly number[]>();
  const options = completeOptions({
    ...LOAD,
    nodes: nodeNames(NODES),
    latencyMs: 100,
    recoverySeconds: SETTLING_SECONDS + REAL_SECONDS + SPARE_SECONDS,
  });
  try {
    const observer: RunObserver = {
      phase(phase) {
        if (phase === "recover") measured.resolve(measureChildren());
      },
    };
    const launch = fixedLaunch({ command: [executable()], logDir: directory });
    const outcome = await processBackend(launch).run(options, { observer });
    if (outcome.end !== "complete") throw new Error(outcome.violations[0]?.message);
    return await measured.promise;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function measureChildren(): Promise<readonly number[]> {
  await Bun.sleep(SETTLING_SECONDS * 1000);
  const before = nodeTimes();
  await Bun.sleep(REAL_SECONDS * 1000);
  const after = nodeTimes();
  if (before.size !== NODES) throw new Error(`Expected ${NODES} processes, found ${before.size}`);
  return [...before].map(([pid, seconds]) => (after.get(pid) ?? NaN) - seconds);
}

/** Returns the CPU seconds used so far by each child node process, by PID. */
function nodeTimes(): ReadonlyMap<number, number> {
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, "utf8")
    .trim()
    .split(" ");
  const nodes = children.map(Number).filter((pid) => {
    return readFileSync(`/proc/${pid}/comm`, "utf8") === "eddy\n";
  });
  return new Map(nodes.map((pid) => [pid, cpuSeconds(pid) ?? NaN]));
}

function percent(seconds: number): string {
  return ((100 * seconds) / REAL_SECONDS).toFixed(3);
}

const printRow = rowPrinter(46, 10);

const messages = await countMessages();
printRow(`idle, ${NODES} nodes, per node`, "mean", "max", "target");
const perSecond = messages.map((count) => count / VIRTUAL_SECONDS);
const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;
printRow(
  "server messages per second (virtual)",
  mean(perSecond).toFixed(3),
  Math.max(...perSecond).toFixed(3),
  "0.1",
);
const seconds = await measureProcesses();
printRow(
  "CPU time, % of a core (processes)",
  percent(mean(seconds)),
  percent(Math.max(...seconds)),
  "0.2",
);
