/**
 * Generates `.github/strategies/NAME.svg` for the manual. Each file is a diagram of one broadcast
 * under the strategy NAME. Run with `make pictures`. The output is deterministic.
 */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type StrategyName } from "../../../src/broadcast/strategies/index.ts";
import { messagesSvg } from "../../../src/view/pictures/messages.ts";
import { recordRun } from "../../support/view-run.ts";
import { findValue } from "../../../src/view/run/carried-values.ts";

/**
 * The run to draw. Its topology is a grid with n1, n2 and n3 in the top row, and n4 and n5 below
 * them. This seed generates a single broadcast, at n2, and a few reads.
 */
const TEST_OPTIONS = {
  nodes: ["n1", "n2", "n3", "n4", "n5"],
  topology: "grid",
  latencyMs: 100,
  rate: 4,
  timeLimitSeconds: 1,
  seed: 15,
} as const;

export const PICTURED_STRATEGIES: readonly StrategyName[] = [
  "local",
  "storm",
  "flood",
  "relay",
  "retry",
  "direct",
  "tree",
];

/** The `storm` strategy never stops sending messages, so its diagram is cut off at this time. */
const STORM_END_MS = 615;

/** The other diagrams end at this time, after which `direct` sends only periodic syncs. */
const END_MS = 3000;

export async function renderPicture(strategy: StrategyName): Promise<string> {
  const isStorm = strategy === "storm";
  // The recovery period is the wait before the final reads. `storm` gets none, because its message
  // queues would keep growing until memory ran out.
  const recoverySeconds = isStorm ? 0 : 10;
  const { run } = await recordRun({ ...TEST_OPTIONS, recoverySeconds }, strategy);
  return messagesSvg(run, {
    value: findValue(run, "0"),
    toMs: isStorm ? STORM_END_MS : END_MS,
  });
}

if (import.meta.main) {
  const directory = join(import.meta.dir, "../../../.github/strategies");
  mkdirSync(directory, { recursive: true });
  for (const strategy of PICTURED_STRATEGIES) {
    const path = join(directory, `${strategy}.svg`);
    writeFileSync(path, await renderPicture(strategy));
    console.log(path);
  }
}
