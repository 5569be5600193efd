/** Measures the cost of the test harness itself. Part of the full benchmark. */

import { join } from "node:path";
import { executable } from "../../support/executable.ts";
import { cpuSeconds } from "../../support/process.ts";
import { TEMP_DIR } from "../node/runners.ts";

/** The sampling interval for CPU time. Work done after the last sample is not counted. */
const SAMPLE_MS = 20;

interface Benchmark {
  readonly title: string;
  readonly args: readonly string[];
  readonly budget: string;
}

const STORE = ["--store", join(TEMP_DIR, "store")];
const THOUSAND_NODES =
  "--node-count 1000 --topology tree4 --latency 10 --rate 10 --time-limit 20".split(" ");

/**
 * Prints the harness's wall time, CPU time and memory in each benchmark, next to the budget for
 * that benchmark. CPU time and memory exclude the node processes.
 */
export async function printHarnessCosts(): Promise<void> {
  const history = join(TEMP_DIR, "history.edn");
  await Bun.write(history, broadcastHistory());
  const benchmarks: readonly Benchmark[] = [
    {
      title: "3d in real time (20 + 10 s)",
      args: ["test", "--challenge", "3d", ...STORE],
      budget: "31 s wall, 3 s CPU, 200 MiB",
    },
    {
      title: "3d in virtual time",
      args: ["test", "--virtual", "--seed", "1", "--challenge", "3d", ...STORE],
      budget: "1.5 s wall",
    },
    {
      title: "1,000 nodes, tree4, retry, about 100 broadcasts",
      args: [
        "test",
        "--virtual",
        "--seed",
        "1",
        ...THOUSAND_NODES,
        ...STORE,
        "--",
        "--strategy",
        "retry",
      ],
      budget: "20 s wall, 2048 MiB",
    },
    { title: "check of a 20 MB history", args: ["check", history], budget: "2 s wall" },
  ];
  console.log(
    `\n${"test harness".padEnd(50)} ${"wall s".padStart(8)} ${"CPU s".padStart(8)} ${"MiB".padStart(6)}  budget`,
  );
  for (const { title, args, budget } of benchmarks) {
    const startMs = performance.now();
    const child = Bun.spawn([executable(), ...args], { stdout: "ignore", stderr: "inherit" });
    let cpu = Number.NaN;
    const sampler = setInterval(() => (cpu = cpuSeconds(child.pid) ?? cpu), SAMPLE_MS);
    const exitCode = await child.exited;
    clearInterval(sampler);
    const wall = (performance.now() - startMs) / 1e3;
    const mebibytes = (child.resourceUsage()?.maxRSS ?? 0) / 1024 / 1024;
    const cells = [
      wall.toFixed(2).padStart(8),
      cpu.toFixed(2).padStart(8),
      mebibytes.toFixed(0).padStart(6),
    ];
    // Exit codes 0 to 2 are verdicts: valid, invalid and unknown.
    const note = exitCode > 2 ? `, failed with exit code ${exitCode}` : "";
    console.log(title.padEnd(50), ...cells, ` ${budget}${note}`);
  }
}

/**
 * Generates a history of 3,000 broadcasts and 3,000 reads, where each read returns all but the ten
 * newest values. The history is about 20 MB, which is as large as histories get in practice.
 */
function broadcastHistory(): string {
  const lines: string[] = [];
  const visible: number[] = [];
  const addEvent = (type: string, process: number, f: string, value: string): void => {
    const index = lines.length;
    lines.push(
      `{:index ${index}, :time ${index * 5_000_000}, :type :${type}, :process ${process}, :f :${f}, :value ${value}}\n`,
    );
  };
  for (let value = 0; value < 3000; value++) {
    const process = value % 25;
    addEvent("invoke", process, "broadcast", `${value}`);
    addEvent("ok", process, "broadcast", `${value}`);
    if (value >= 10) visible.push(value - 10);
    addEvent("invoke", process, "read", "nil");
    addEvent("ok", process, "read", `[${visible.join(" ")}]`);
  }
  return lines.join("");
}
