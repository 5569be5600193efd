/**
 * Runs `eddy test` for half an hour of real time, at 100 operations per second. The cluster has
 * five node processes, each with a disk. Every fault is enabled, including kills of the whole
 * cluster. Set `MINUTES=2` for a shorter run.
 */

import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { executable } from "../../../support/executable.ts";
import { residentMib } from "../../../support/process.ts";

const MINUTES = Number(process.env["MINUTES"] ?? 30);
const REPORT_MINUTES = Math.min(5, MINUTES / 2);

// A client worker whose node is down waits up to 5 s before its request times out. Sustaining 100
// operations per second while all nodes are down therefore takes 500 workers.
const LOAD = "--node-count 5 --rate 100 --latency 10 --concurrency 500 --recovery 60 --seed 1";
const FAULTS = "--durable --nemesis partition,kill,pause,loss,duplicate,one-way";

export async function measureHalfHour(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "eddy-half-hour-"));
  const report = setInterval(() => {
    const memory = pidsWith(directory).map(residentMib).join(", ");
    console.log(`RSS (harness first, then nodes): ${memory} MiB`);
  }, REPORT_MINUTES * 60_000);
  try {
    const args = `${LOAD} ${FAULTS} --time-limit ${60 * MINUTES} --history compact`.split(" ");
    const command = [executable(), "test", ...args, "--store", directory];
    await Bun.spawn(command, { stdout: "inherit", stderr: "ignore" }).exited;
  } finally {
    clearInterval(report);
    rmSync(directory, { recursive: true });
  }
}

/** Finds the processes whose command line contains `word`. */
function pidsWith(word: string): number[] {
  const pids = readdirSync("/proc").filter((name) => /^\d+$/u.test(name));
  return pids.map(Number).filter((pid) => readCommandLine(pid).includes(word));
}

/** Returns a process's command line, or an empty string if the process has already exited. */
function readCommandLine(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8");
  } catch {
    return "";
  }
}
