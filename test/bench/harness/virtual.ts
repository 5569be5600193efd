/**
 * `bun test/bench/harness/virtual.ts` runs the same nodes in real time and, under the ptrace tracer, in
 * virtual time. The script takes about five minutes, and measures:
 *
 * - how much faster a test runs with `--virtual`
 * - how closely the metrics of the two modes agree on challenge 3d
 * - how many more runs `eddy fuzz` completes with `--virtual`, given the same time budget
 */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkTracing } from "../../../src/harness/clusters/traced/support.ts";
import { runCommand } from "../../support/process.ts";
import { runTest, type TestRun } from "../../harness/clusters/traced/run.ts";
import { RUNTIMES } from "../../harness/clusters/traced/runtimes.ts";

const CASES = [
  ...["Go", "Rust", "Python", "Node.js"].map((runtime) => ({ challenge: "3c", runtime })),
  { challenge: "3d", runtime: "Go" },
];

const VIRTUAL_ROUNDS = 7;
const FUZZ_SECONDS = 20;

interface Results {
  readonly net: { readonly servers: { readonly "msgs-per-op": number } };
  readonly workload: { readonly "stable-latencies": { readonly "0.5": number } };
}

function formatMetrics(run: TestRun): string {
  const { net, workload }: Results = JSON.parse(run.results);
  const messages = net.servers["msgs-per-op"].toFixed(2);
  return `${messages} messages per operation, p50 ${workload["stable-latencies"]["0.5"]} ms`;
}

async function countRuns(...args: readonly string[]): Promise<number> {
  const search = ["--json", "--challenge", "3c", "--seed", "1", "--time", `${FUZZ_SECONDS}`];
  const { output } = await runCommand("fuzz", "--no-save", ...search, ...args);
  const result: { readonly fuzz: { readonly "run-count": number } } = JSON.parse(output);
  return result.fuzz["run-count"];
}

// Every time Node.js starts, it parses the certificate file named by this variable. The parsing can
// take longer than the rest of start-up, and would distort the measurement.
delete process.env["NODE_EXTRA_CA_CERTS"];

const problem = await checkTracing();
if (problem !== undefined) throw new Error(`Cannot measure: ${problem}`);
using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-bench-"));

for (const { challenge, runtime: name } of CASES) {
  const runtime = RUNTIMES.find((each) => each.name === name)!;
  const label = `${challenge}, ${name}`.padEnd(12);
  if (Bun.which(runtime.tool) === null) {
    console.log(`${label} skipped: ${runtime.tool} is not installed`);
    continue;
  }
  const args = ["--challenge", challenge, "--seed", "1", ...runtime.prepare(directory.path)];
  const real = await runTest(...args);
  const rounds: TestRun[] = [];
  while (rounds.length < VIRTUAL_ROUNDS) rounds.push(await runTest("--virtual", ...args));
  const median = rounds.toSorted((a, b) => a.wallSeconds - b.wallSeconds)[VIRTUAL_ROUNDS >> 1]!;
  const ratio = (real.wallSeconds / median.wallSeconds).toFixed(1);
  const times = `${real.wallSeconds.toFixed(1)} s real, ${median.wallSeconds.toFixed(2)} s virtual`;
  console.log(`${label} ${ratio.padStart(5)}×  (${times})`);
  if (challenge !== "3d") continue;
  console.log(`  real time:    ${formatMetrics(real)}\n  virtual time: ${formatMetrics(median)}`);
}

const go = RUNTIMES.find(({ name }) => name === "Go")!;
if (Bun.which(go.tool) !== null) {
  const args = ["--store", directory.path, ...go.prepare(directory.path)];
  const real = await countRuns("--real-time", ...args);
  const virtual = await countRuns("--virtual", ...args);
  const ratio = (virtual / real).toFixed(1).padStart(5);
  console.log(
    `fuzz, Go     ${ratio}×  (${real} real and ${virtual} virtual runs in ${FUZZ_SECONDS} s)`,
  );
}
