/**
 * Benchmarks the `tree` and `direct` strategies in virtual time, on all cores, and prints a
 * Markdown table:
 *
 *     bun test/bench/broadcast/tree.ts                            all rows (takes a few minutes)
 *     bun test/bench/broadcast/tree.ts --rows "^tree$|partition"  only rows whose names match
 *     bun test/bench/broadcast/tree.ts --strategy tree,direct     every row with each of these strategies
 *     bun test/bench/broadcast/tree.ts --seeds 50 --seed 1        the median of 50 seeds instead of 5
 *     bun test/bench/broadcast/tree.ts --of ../earlier            the nodes from another checkout
 *     bun test/bench/broadcast/tree.ts --real --rows "^tree"      real processes, one run at a time
 *
 * Times are in ms, and latencies are listed as p50, p95, p99 and max. The columns are:
 *
 * - msgs/op: server messages per operation. The load has as many reads as broadcasts, so this is
 *   half the number of messages per broadcast. In a row without reads, the two numbers are equal.
 * - spread: the time from when the first node receives a value until the last node receives it.
 * - stable latency: the time until a value appears in every read, as reported in the verdict.
 * - convergence: the time from a heal until every node has all the values that any node had at the
 *   heal. A heal is a point at which all faults have ended. The median and max are taken over the
 *   heals of all seeds together.
 * - lost: the number of lost values, summed over all seeds.
 */

import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { isStrategyName, type StrategyName } from "../../../src/broadcast/strategies/index.ts";
import { quantile } from "../../../src/harness/checkers/sets/set-full.ts";
import { simulate } from "../../../src/harness/simulate.ts";
import { isParentProcess, onAllCores } from "../../support/cores.ts";
import { watchHeals } from "../../support/heals.ts";
import { watchSpread } from "../../support/spread.ts";
import { type Row, ROWS } from "./rows.ts";
import { median } from "../median.ts";
import { medianRun, realRun, type Result } from "../runs.ts";

interface Job {
  readonly row: Row;
  readonly strategy: StrategyName;
  readonly seed: number;
}

/** A printed line of the table: one row measured with one strategy. It has one run per seed. */
interface Line {
  readonly name: string;
  readonly row: Row;
  readonly strategy: StrategyName;
  readonly runs: Run[];
}

interface Run extends Result {
  /** The time that each value took to reach every node, in ascending order. */
  readonly spreadsMs: readonly number[];
  /** The time that the cluster took to converge after each heal. */
  readonly healsMs: readonly number[];
}

const WIDTHS = [32, 8, 22, 22, 20, 4];

async function measure({ row, strategy, seed }: Job): Promise<Run> {
  const { options, flushMs, isPartitioned } = row;
  if (flags.real) {
    const nodeArgs = flushMs === undefined ? [] : ["--flush-ms", `${flushMs}`];
    const run = await realRun({ ...options, seed }, ["--strategy", strategy, ...nodeArgs]);
    return { ...run, spreadsMs: [], healsMs: [] };
  }
  const path = resolve(flags.of, "test/support/nodes.ts");
  const { inspectableNodes }: typeof import("../../support/nodes.ts") = await import(path);
  const nodes = inspectableNodes({ strategy, flushMs });
  const spread = watchSpread(nodes, { ...options, isPartitioned });
  const heals = watchHeals(nodes.servers);
  const { perBroadcast, p50, p95, p99, max, lost } = await simulate(
    { ...options, seed },
    spread.makeProgram,
    {
      observer: {
        ...heals.observer,
        operation(...event) {
          heals.observer.operation?.(...event);
          spread.observer.operation?.(...event);
        },
      },
    },
  );
  const { healsMs } = heals;
  return { perBroadcast, p50, p95, p99, max, lost, healsMs, spreadsMs: spread.spreadsMs() };
}

function print({ name, row, runs }: Line): void {
  const { perBroadcast, p50, p95, p99, max } = medianRun(runs);
  const spread = [0.5, 0.95, 0.99, 1].map((fraction) =>
    Math.round(median(runs.map(({ spreadsMs }) => quantile(spreadsMs, fraction)))),
  );
  const heals = runs.flatMap(({ healsMs }) => healsMs).map(Math.round);
  const healed = heals.length === 0 ? "" : `${median(heals)}, ${Math.max(...heals)}`;
  const lost = runs.reduce((sum, run) => sum + run.lost, 0);
  const operationsPerBroadcast = row.options.rate === 0 ? 1 : 2;
  const messages = (perBroadcast / operationsPerBroadcast).toFixed(2);
  printCells(
    name,
    messages,
    spread.join(", "),
    `${p50}, ${p95}, ${p99}, ${max}`,
    healed,
    `${lost}`,
  );
}

function printCells(...cells: readonly string[]): void {
  const padded = cells.map((cell, column) => cell.padEnd(WIDTHS[column] ?? 0));
  console.log(`| ${padded.join(" | ")} |`);
}

const { values: flags } = parseArgs({
  options: {
    rows: { type: "string", default: "" },
    strategy: { type: "string" },
    seeds: { type: "string", default: "5" },
    seed: { type: "string", default: "1" },
    of: { type: "string", default: join(import.meta.dir, "../../..") },
    real: { type: "boolean", default: false },
  },
});
const strategies = flags.strategy?.split(",").map((name) => {
  if (!isStrategyName(name)) throw new Error(`Unknown strategy: ${name}`);
  return name;
});
const pattern = new RegExp(flags.rows);
const seeds = Array.from({ length: Number(flags.seeds) }, (_, index) => Number(flags.seed) + index);
const lines: readonly Line[] = ROWS.filter(({ name }) => pattern.test(name)).flatMap((row) =>
  (strategies ?? [row.strategy ?? "tree"]).map((strategy) => {
    const name = strategies === undefined ? row.name : `${row.name} (${strategy})`;
    return { name, row, strategy, runs: [] };
  }),
);

let printed = 0;
if (isParentProcess) {
  printCells("", "msgs/op", "spread", "stable latency", "convergence p50, max", "lost");
  printCells("---", "---", "---", "---", "---", "---");
}
await onAllCores({
  jobs: lines.flatMap(({ row, strategy }, index) =>
    seeds.map((seed) => ({ index, row, strategy, seed })),
  ),
  run: measure,
  done({ index }, run) {
    lines[index]?.runs.push(run);
    for (let line = lines[printed]; line?.runs.length === seeds.length; line = lines[++printed]) {
      print(line);
    }
  },
  ...(flags.real && { cores: 1 }),
});
