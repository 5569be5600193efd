/**
 * Measures the CPU time of every workload's checker on two histories, one ten times as long as the
 * other. If the ratio of the two times is near 10, the checker is linear. If it is near 100, the
 * checker is quadratic.
 *
 *     bun test/bench/harness/checkers.ts [WORKLOAD...]
 */

import { formatResults } from "../../../src/harness/store/results.ts";
import { summarizeVerdict } from "../../../src/harness/verdict/summary.ts";
import { checkHistory } from "../../../src/harness/verdict/verdict.ts";
import { WORKLOAD_NAMES, type WorkloadName } from "../../../src/harness/workloads/index.ts";
import { CONCURRENCY, generateHistory, INDETERMINATE_FRACTION, NODES } from "./histories.ts";
import { rowPrinter } from "../table.ts";

const SMALL = 2000;
const LARGE = 10 * SMALL;
const ROUNDS = 3;

/**
 * Measures the CPU time needed to check a history and format the results, and returns the lowest
 * time of several rounds. Throws if the history does not pass the check.
 */
function measureMs(workload: WorkloadName, operationCount: number): number {
  const history = generateHistory(workload, operationCount);
  const options = { workload, nodes: NODES, concurrency: CONCURRENCY, isDurable: false };
  let bestMs = Infinity;
  for (let round = 0; round < ROUNDS; round++) {
    const before = process.cpuUsage();
    const verdict = checkHistory(history, options);
    const { headline } = summarizeVerdict(verdict);
    formatResults(verdict);
    const { user, system } = process.cpuUsage(before);
    if (verdict.validity !== true)
      throw new Error(`Expected a valid ${workload} history: ${headline}`);
    bestMs = Math.min(bestMs, (user + system) / 1000);
  }
  return bestMs;
}

const printRow = rowPrinter(16, 12);

const requested = process.argv.slice(2);
const unknown = requested.find((name) => !WORKLOAD_NAMES.some((known) => known === name));
if (unknown !== undefined) {
  console.error(`Unknown workload ${unknown}. Choose from: ${WORKLOAD_NAMES.join(", ")}`);
  process.exit(64);
}

console.log(
  `CPU time to check a history in which ${INDETERMINATE_FRACTION * 100}% of the operations are indeterminate, best of ${ROUNDS}:`,
);
printRow("workload", `${SMALL} ops`, `${LARGE} ops`, "ratio");
for (const workload of WORKLOAD_NAMES) {
  if (requested.length > 0 && !requested.includes(workload)) continue;
  // The large history comes first, so that the JIT is warm for the small one.
  const largeMs = measureMs(workload, LARGE);
  const smallMs = measureMs(workload, SMALL);
  printRow(
    workload,
    `${smallMs.toFixed(1)} ms`,
    `${largeMs.toFixed(1)} ms`,
    (largeMs / smallMs).toFixed(1),
  );
}
