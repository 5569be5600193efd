/**
 * `bun test/harness/clusters/traced/soak.ts [RUNTIME...]` checks that runs under the ptrace tracer are
 * deterministic. For every language runtime that is installed, the script runs challenge 3c twice
 * with each of 20 seeds, and compares the two runs' journals, which list every message. Without
 * arguments, the script also checks that a thousand traced runs leak no file descriptor.
 */

import { mkdtempDisposableSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkTracing } from "../../../../src/harness/clusters/traced/support.ts";
import { tracedBackend } from "../../../../src/harness/clusters/traced/backend.ts";
import { completeOptions } from "../../../../src/harness/workloads/test-options.ts";
import { fixedLaunch } from "../../../support/launch.ts";
import { runTest } from "./run.ts";
import { RUNTIMES, type Runtime } from "./runtimes.ts";

const SEED_COUNT = 20;
const LEAK_RUN_COUNT = 1000;

/**
 * To keep the runs quick, these options use fewer nodes and a shorter time limit than the real
 * challenge. Most of a run's time goes into starting the runtime on each node.
 */
const OPTIONS =
  "--virtual --challenge 3c --node-count 3 --time-limit 8 --nemesis-interval 2 --recovery 3";

async function checkRepeatability({ name, prepare }: Runtime, directory: string): Promise<boolean> {
  const args = [...OPTIONS.split(" "), ...prepare(directory)];
  const failedSeeds: number[] = [];
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const first = await runTest("--seed", `${seed}`, ...args);
    const second = await runTest("--seed", `${seed}`, ...args);
    if (first.exitCode !== 0 || first.journal !== second.journal) failedSeeds.push(seed);
  }
  const failures = failedSeeds.length === 0 ? "" : `; failed: ${failedSeeds.join(", ")}`;
  console.log(
    `${name}: ${SEED_COUNT - failedSeeds.length} of ${SEED_COUNT} seeds repeat${failures}`,
  );
  return failedSeeds.length === 0;
}

function countDescriptors(): number {
  return readdirSync("/proc/self/fd").length;
}

async function checkDescriptors(logDir: string): Promise<boolean> {
  const options = completeOptions({ nodes: ["n0", "n1"] });
  // Each node starts a child process and never replies to init, so the harness has to kill both the
  // node and its child.
  const backend = tracedBackend(
    fixedLaunch({ command: ["/bin/sh", "-c", "sleep 100 & cat >/dev/null"], logDir }),
  );
  const run = (): Promise<unknown> => backend.run(options, {});
  await run();
  const before = countDescriptors();
  for (let count = 0; count < LEAK_RUN_COUNT; count++) await run();
  const leaked = countDescriptors() - before;
  console.log(`${LEAK_RUN_COUNT} runs leaked ${leaked} descriptors`);
  return leaked <= 0;
}

const problem = await checkTracing();
if (problem !== undefined) {
  console.log(`Skipped: ${problem}.`);
} else {
  using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-soak-"));
  const names = process.argv.slice(2);
  const results = names.length === 0 ? [await checkDescriptors(directory.path)] : [];
  for (const runtime of RUNTIMES) {
    if (names.length > 0 && !names.includes(runtime.name)) continue;
    if (Bun.which(runtime.tool) === null) console.log(`${runtime.name}: not installed`);
    else results.push(await checkRepeatability(runtime, directory.path));
  }
  process.exitCode = results.every(Boolean) ? 0 : 1;
}
