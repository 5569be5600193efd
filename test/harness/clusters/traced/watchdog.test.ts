/**
 * Tests the watchdog, which detects a traced node that is stuck. The tests feed the watchdog the
 * samples that the tracer would take at each heartbeat. The heartbeat is a periodic signal. A stop
 * is a ptrace stop, which occurs, for example, when the tracer intercepts a system call.
 */

import { describe, expect, test } from "bun:test";
import type { Sample, Watchdog } from "../../../../src/harness/clusters/traced/watchdog.ts";
import { canTrace } from "../../../support/tracing.ts";

const HEARTBEAT_MS = 10;
const MINUTE_MS = 60_000;

interface Behaviour {
  readonly activity?: Sample["activity"];
  /** The virtual time that passes per heartbeat. */
  readonly virtualMs?: number;
  /** Simulates what the node does between two heartbeats. */
  readonly between?: (watchdog: Watchdog) => void;
}

/**
 * Returns how much real time passes before the watchdog reports the node as stuck. Returns Infinity
 * if the watchdog reports nothing within a minute.
 */
async function timeUntilReportMs({
  activity = "running",
  virtualMs = 0,
  between,
}: Behaviour): Promise<number> {
  // The module is imported here because it fails to load on systems other than Linux, where these
  // tests are skipped.
  const module = await import("../../../../src/harness/clusters/traced/watchdog.ts");
  const watchdog = new module.Watchdog();
  for (let beat = 0; beat * HEARTBEAT_MS < MINUTE_MS; beat++) {
    const cpuMs = activity === "running" ? beat * HEARTBEAT_MS : 0;
    try {
      watchdog.check({ tid: process.pid, cpuMs, activity, drainMs: 0, nowMs: beat * virtualMs });
    } catch {
      return beat * HEARTBEAT_MS;
    }
    between?.(watchdog);
  }
  return Infinity;
}

function stopDuringStartup(watchdog: Watchdog): void {
  watchdog.onStop();
}

/** A node's start-up ends with its first output, so this simulates output and then a stop. */
function stopAfterStartup(watchdog: Watchdog): void {
  watchdog.onOutput();
  watchdog.onStop();
}

function goIdle(watchdog: Watchdog): void {
  stopAfterStartup(watchdog);
  watchdog.onIdle();
}

describe.if(canTrace)("the watchdog", () => {
  test.each<[string, Behaviour, number]>([
    ["a thread that spins", {}, 4000],
    ["a thread that prints forever", { activity: "writing" }, 2990],
    ["a busy loop with frequent ptrace stops", { between: stopAfterStartup }, 4010],
    ["a busy loop whose clock advances slowly", { between: stopAfterStartup, virtualMs: 2 }, 5010],
    ["a node that is still starting up after 30 s", { between: stopDuringStartup }, 30_000],
  ])("gives up on %s", async (_, behaviour, expectedMs) => {
    expect(await timeUntilReportMs(behaviour)).toBe(expectedMs);
  });

  test.each<[string, Behaviour]>([
    [
      "is always busy, but whose clock keeps up with real time",
      { between: stopAfterStartup, virtualMs: HEARTBEAT_MS },
    ],
    ["is slow, but goes idle", { between: goIdle }],
    ["prints a lot between ptrace stops", { activity: "writing", between: stopDuringStartup }],
  ])("tolerates a node that %s", async (_, behaviour) => {
    expect(await timeUntilReportMs(behaviour)).toBe(Infinity);
  });
});
