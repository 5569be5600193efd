/**
 * Feeds the watchdog the samples that the tracer would take at each heartbeat. The heartbeat is a
 * periodic signal. A stop is a ptrace stop, such as a system call that the tracer intercepts.
 */

import { describe, expect, test } from "bun:test";
import type { Sample, Watchdog } from "../../../../../src/tester/run/nodes/traced/watchdog.ts";
import { canTrace } from "../../../../support/tracing.ts";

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
 * Returns the real time after which the watchdog reports the node as stuck, or Infinity if it does
 * not do so within a minute.
 */
async function timeToLimit({
  activity = "running",
  virtualMs = 0,
  between,
}: Behaviour): Promise<number> {
  // The module is imported here because it fails to load on systems other than Linux, where these
  // tests are skipped.
  const module = await import("../../../../../src/tester/run/nodes/traced/watchdog.ts");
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

function stop(watchdog: Watchdog): void {
  watchdog.onStop();
}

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
    ["a node that is still starting up after 30 s", { between: stop }, 30_000],
  ])("gives up on %s", async (_, behaviour, expectedMs) => {
    expect(await timeToLimit(behaviour)).toBe(expectedMs);
  });

  test.each<[string, Behaviour]>([
    ["keeps up with real time", { between: stopAfterStartup, virtualMs: HEARTBEAT_MS }],
    ["is slow, but goes idle", { between: goIdle }],
    ["prints a lot between stops", { activity: "writing", between: stop }],
  ])("tolerates a node that %s", async (_, behaviour) => {
    expect(await timeToLimit(behaviour)).toBe(Infinity);
  });
});
