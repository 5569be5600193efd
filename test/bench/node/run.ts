/**
 * `make bench`: compares eddy's CPU time, latency and memory with those of four other nodes that
 * implement the `relay` strategy: a bare Bun loop (the floor), a reference in C, and idiomatic
 * baselines for Bun and Node.js. Absolute times on a shared machine mean little, so the programs
 * take turns, and each result is also shown as a multiple of the floor's result.
 *
 *     bun test/bench/node/run.ts [--full] [--against EDDY] [--rows REGEXP] [--rounds N]
 *
 * The default run takes about two minutes. `--full` runs more rounds, and also runs the idiomatic
 * baselines on the largest inputs. In addition, `--full` measures the cost of the test harness,
 * eddy's memory after millions of messages, and the CPU time of the `tree` strategy at the root and
 * at a leaf.
 * `--against` adds columns for another eddy executable, for paired comparisons. `--rows` selects
 * rows of the main table by title.
 */

import { parseArgs } from "node:util";
import { executable } from "../../support/executable.ts";
import { printHarnessCosts } from "../harness/costs.ts";
import { broadcastLine, writeInput } from "./input.ts";
import {
  burstMicros,
  type Measurement,
  readMillis,
  residentMibAfter,
  roundTripMicros,
  startupMillis,
} from "./measurements.ts";
import {
  compileBaseline,
  compileReference,
  measureUsage,
  eddyRunners,
  idiomaticRunners,
  removeTempDir,
  type Runner,
} from "./runners.ts";
import { printTreeCosts } from "./tree.ts";
import { rowPrinter } from "../table.ts";

const printLine = rowPrinter(42, 16);
const MIB = 1024 * 1024;

const { values: options } = parseArgs({
  options: {
    full: { type: "boolean", default: false },
    against: { type: "string" },
    rows: { type: "string", default: "" },
    rounds: { type: "string" },
  },
});
const rounds = Number(options.rounds ?? (options.full ? 5 : 3));
if (!Number.isInteger(rounds) || rounds < 1) throw new Error("--rounds must be a positive integer");
const selectedRows = new RegExp(options.rows, "u");

async function printComparison(): Promise<void> {
  const floor = compileBaseline("floor");
  const reference = compileReference();
  const fast = [
    ...eddyRunners("eddy", executable()),
    ...(options.against === undefined ? [] : eddyRunners("other", options.against)),
    floor,
    ...(reference === undefined ? [] : [reference]),
  ];
  const all = [...fast, ...idiomaticRunners()];
  // The idiomatic baselines would take minutes on the largest inputs, so they skip those inputs
  // unless `--full` is given.
  const large = options.full ? all : fast;

  async function printRow(
    title: string,
    runners: readonly Runner[],
    measure: Measurement,
    measureOverhead?: Measurement,
  ): Promise<void> {
    if (!selectedRows.test(title)) return;
    const results = await measureInterleaved(runners, measure, measureOverhead);
    const baseline = results.get(floor);
    const cells = Array.from(results.values(), (result) => formatResult(result, baseline));
    printLine(title, ...cells);
  }

  console.log(`Best of ${rounds} rounds. ×N is a multiple of the floor; lower is better.\n`);
  const names = all.map(({ name }) => name);
  printLine("", ...names);
  await printRow("broadcast, burst of 20,000 (µs CPU)", all, burstMicros(20_000));
  await printRow("broadcast, burst of 100,000 (µs CPU)", all, burstMicros(100_000));
  await printRow("broadcast, burst of 1,000,000 (µs CPU)", large, burstMicros(1_000_000));
  await printRow("read of 10,000 values (ms CPU)", all, ...readMillis(10_000));
  await printRow("read of 100,000 values (ms CPU)", large, ...readMillis(100_000));
  await printRow("request round trip, p50 (µs)", all, roundTripMicros);
  await printRow("spawn to init_ok, p50 (ms)", all, startupMillis);
  await printRow(
    "  smallest possible Bun executable (ms)",
    [compileBaseline("smallest")],
    startupMillis,
  );
  await printRow("resident, idle (MiB)", all, residentMibAfter(0));
  await printRow("resident, after 100,000 broadcasts (MiB)", all, residentMibAfter(100_000));
}

/**
 * Runs the programs in turn and keeps each one's lowest result, because noise can only increase a
 * result. `measureOverhead` measures the cost to exclude, such as filling a node with values before
 * timing its reads. The lowest overhead is found separately and then subtracted. Subtracting within
 * each round and keeping the lowest difference would favour a round in which noise inflated the
 * overhead.
 */
async function measureInterleaved(
  runners: readonly Runner[],
  measure: Measurement,
  measureOverhead: Measurement = () => Promise.resolve(0),
): Promise<Map<Runner, number>> {
  const bests = runners.map((runner) => ({ runner, total: Infinity, overhead: Infinity }));
  for (let round = 0; round < rounds; round++) {
    for (const best of bests) {
      best.total = Math.min(best.total, await measure(best.runner));
      best.overhead = Math.min(best.overhead, await measureOverhead(best.runner));
    }
  }
  return new Map(bests.map(({ runner, total, overhead }) => [runner, total - overhead]));
}

function formatResult(result: number, baseline: number | undefined): string {
  const ratio = baseline === undefined ? "" : ` ×${(result / baseline).toFixed(2)}`;
  return `${Number(result.toPrecision(3))}${ratio}`;
}

/** Shows that memory does not grow with the number of messages when no value is new. */
async function printLongRunMemory(): Promise<void> {
  console.log("\nPeak memory when the same 1,000 values are broadcast repeatedly:");
  for (const count of [1_000_000, 8_000_000]) {
    const input = writeInput("repeated", count, {
      line: (index) => broadcastLine(index % 1000, index),
    });
    const cells: string[] = [];
    for (const runner of eddyRunners("eddy", executable())) {
      cells.push(((await measureUsage(runner, input)).bytes / MIB).toFixed(0));
    }
    printLine(`after ${count.toLocaleString("en")} messages (MiB)`, ...cells);
  }
}

try {
  await printComparison();
  if (options.full) {
    await printLongRunMemory();
    await printTreeCosts(options.against === undefined ? [] : [options.against]);
    await printHarnessCosts();
  }
} finally {
  removeTempDir();
}
